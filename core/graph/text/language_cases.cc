#include "core/graph/text/language_cases.h"

#include "core/graph/text/analyzer.h"
#include "core/graph/text/ranking.h"

namespace graphdb::text {

bool Finds(const LanguageCase& one, uint32_t version, const char* words) {
  graph::IndexDefinition index{"words", "Page", {"body"}};
  index.analyzer = one.analyzer;
  index.analyzer_version = version;
  const Query query = ParseQuery(words, index).value();
  Analyzer analyzer(one.analyzer, version);
  std::vector<Postings> parts(1);
  parts[0].Add(1, DocumentOf(analyzer, {"body"}, {{"body", graph::Value::String(one.text)}}),
               TermSelector::Of(query.patterns).value());
  return !Rank(query, parts).value().empty();
}

std::vector<LanguageCase> CasesOfVersion2() {
  return {
      {"arabic", "والكِتاب أحمد مدرسة ١٢٣", {"كتاب", "احمد", "مدرسه", "123"}, {"مكتب"}},
      {"brazilian", "informações falando", {"informação", "falar"}, {"menino"}},
      {"bulgarian", "градовете книгата", {"градът", "книги"}, {"село"}},
      {"cjk", "ａｂｃ１２３ ﾃｽﾄ ｶﾞｲﾄﾞ the", {"abc123", "テスト", "ガイド", "ａｂ*"}, {"the"}},
      {"classic",
       "I.B.M. AT&T O'Reilly's john@example.com AB-123-x wi-fi",
       {"ibm", "at&t", "o'reilly", "john@example.com", "ab-123-x", "fi"},
       {"john", "123"}},
      {"czech", "hradech ženami Praze domu", {"hrad", "žena", "Praha", "dům"}, {"město"}},
      {"dutch", "fietsen kinderen", {"fiets"}, {"boek"}},
      {"english", "the DOG'S generously news", {"dogs", "generate", "new"}, {"the"}},
      {"french",
       "L’ÉCOLE élèves châteaux chantées",
       {"ecole", "eleve", "chateau", "chanter", "eco*"},
       {"cheval"}},
      {"galician", "cancións nenos animais", {"canción", "nena", "animal"}, {"falar"}},
      {"german",
       "Müller Größe Übungen Feuer",
       {"Mueller", "Muller", "Groesse", "Uebung", "Mue*", "F?u"},
       {"für"}},
      {"greek", "ΟΔΟΣ προϊόν", {"οδός", "προιον"}, {"δρόμος"}},
      {"hindi", "हिन्दी ज़रूर १२३ किताबें", {"हिंदी", "जरूर", "123", "किताब"}, {"लड़का"}},
      {"irish", "nAthair b'fhearr d'ól", {"athair", "fearr", "ól"}, {"uisce"}},
      {"italian", "dell'isola università amiche", {"isola", "universita"}, {"ragazzo"}},
      {"latvian", "tēviem lāča brāļa", {"tēvs", "lācis", "brālis"}, {"māsa"}},
      {"persian", "کتاب\u200cها علی ۱۲۳", {"كتاب", "علي", "123"}, {"خانه"}},
      {"portuguese", "corações papéis homens", {"coracao", "papel", "homem"}, {"menino"}},
      {"sorani", "پیاوەکان كوردي", {"پیاوێک", "کوردی"}, {"ژن"}},
      {"spanish", "canciones árbol luces año", {"cancion", "arboles", "luz"}, {"ano"}},
      {kDefaultAnalyzer, "a😀b 👍🏽 🇩🇪🇫🇷", {"😀", "\\ud83d\\ude00", "👍🏽", "🇫🇷"}, {"👍", "🇮🇹"}},
      {"thai", "๑๒๓ แมวกินปลา", {"123", "ปลา"}},
      {"turkish", "IŞIK İstanbul'da", {"ışık", "istanbul", "İST*", "IŞ*"}, {"da", "IST*"}},
      {"url_or_email",
       "see https://Example.org/a?x=1 or John.Doe@example.com now",
       {"\"https://example.org/a?x=1\"", "john.doe@example.com", "see"},
       {"https", "john.doe"}}};
}

std::vector<LanguageCase> CasesOfAllVersions() {
  return {{"keyword",
           "New York",
           {"New York", " New  York ", "body:(New York)", "+New\\ York a b", "New York -a",
            "New York a^2", "New York a OR b", "New York NOT a", "a* New York"},
           {"New", "New OR York", "New York City", "body:New York", "New York~", "a AND New York"}},
          {"keyword", "York", {"New OR York", "body:New York"}, {"New York"}},
          // Lucene refuses the escapes that are incomplete.
          {kDefaultAnalyzer,
           "café users",
           {"caf\\u00e9", "\"caf\\u00E9\"", "c\\u0061*", "\\users"},
           {"caf\\u002a", "\\ud83d"}},
          {"german",
           "Größe Übung",
           {"Üb*", "Grö*", "Gr?ß", "Übunk~1", "[Üa TO Üc]", "/grö.+/"},
           {"Öb*"}},
          // Lucene does not spell the next two kinds of patterns like its terms.
          {"spanish", "árboles", {"árb*"}, {"érb*"}},
          {"french", "l'école", {"l’éc*", "éc*"}, {"l'*"}},
          {"greek", "δρόμοι", {"ΔΡΌ*"}},
          {"russian", "ёлками", {"Ёл*"}}};
}

}  // namespace graphdb::text
