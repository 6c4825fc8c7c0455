// What the analyzers of version 2 find. Unless a case says otherwise, Lucene 8 finds the same.
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/hash128.h"
#include "core/graph/text/ranking.h"
#include "gtest/gtest.h"

namespace graphdb::text {
namespace {

struct LanguageCase {
  const char* analyzer;
  const char* text;
  std::vector<const char*> finding;
  std::vector<const char*> missing = {};
};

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

void ExpectCases(const std::vector<LanguageCase>& cases, uint32_t version) {
  for (const LanguageCase& one : cases) {
    SCOPED_TRACE(absl::StrCat(one.analyzer, " ", version, ": ", one.text));
    for (const char* words : one.finding) EXPECT_TRUE(Finds(one, version, words)) << words;
    for (const char* words : one.missing) EXPECT_FALSE(Finds(one, version, words)) << words;
  }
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

TEST(LanguagesTest, Version2FindsOtherSpellingsAndForms) { ExpectCases(CasesOfVersion2(), 2); }

TEST(LanguagesTest, QueriesAreReadAlikeInBothVersions) {
  const std::vector<LanguageCase> cases = {
      {"keyword",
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
  for (const uint32_t version : {1u, 2u}) ExpectCases(cases, version);
}

TEST(LanguagesTest, Version1KeepsItsTerms) {
  ExpectCases({{"german", "Müller", {"Muller"}, {"Mueller"}}, {"standard", "😀", {}, {"😀"}}}, 1);
  EXPECT_FALSE(IsAnalyzer("czech", 1));
  EXPECT_FALSE(IsAnalyzer("german", kAnalyzerVersion + 1));
  EXPECT_EQ(VersionWithAnalyzer("czech", 1), 2u);
  EXPECT_EQ(VersionWithAnalyzer("german", 1), 1u);
}

// If this fails, replicas would store different entries. See kAnalyzerVersion.
TEST(LanguagesTest, TermsAreThoseOfVersion2) {
  std::string sample =
      "internationalization possibly aufeinanderfolgenden caminábamos книгами talossamme 3,5 ﬁ ǅ "
      "Łódź ħ orașele ❤\ufe0f 1\ufe0f\u20e3 👩\u200d🔬 k:a x_y 192.168.0.1 www.my-site.de/a "
      "東京タワー 한국어";
  for (const LanguageCase& one : CasesOfVersion2()) absl::StrAppend(&sample, " ", one.text);
  std::string all;
  for (const AnalyzerInfo& one : Analyzers(2)) {
    absl::StrAppend(&all, one.name);
    Analyzer(one.name, 2).Analyze(sample, [&](const std::string& term, uint32_t position) {
      absl::StrAppend(&all, "|", position, term);
    });
  }
  EXPECT_EQ(kAnalyzerVersion, 2u);
  EXPECT_EQ(KeyedHash128(Hash128(), all).ToHex(), "93eb2d3855e71a1fdb5d55ce97d7f57a");
}

}  // namespace
}  // namespace graphdb::text
