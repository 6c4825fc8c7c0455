// What the analyzers of version 2 find. Unless a case says otherwise, Lucene 8 finds the same.
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/hash128.h"
#include "core/graph/text/analyzer.h"
#include "core/graph/text/language_cases.h"
#include "gtest/gtest.h"

namespace graphdb::text {
namespace {

void ExpectCases(const std::vector<LanguageCase>& cases, uint32_t version) {
  for (const LanguageCase& one : cases) {
    SCOPED_TRACE(absl::StrCat(one.analyzer, " ", version, ": ", one.text));
    for (const char* words : one.finding) EXPECT_TRUE(Finds(one, version, words)) << words;
    for (const char* words : one.missing) EXPECT_FALSE(Finds(one, version, words)) << words;
  }
}

TEST(LanguagesTest, Version2FindsOtherSpellingsAndForms) { ExpectCases(CasesOfVersion2(), 2); }

TEST(LanguagesTest, QueriesAreReadAlikeInBothVersions) {
  for (const uint32_t version : {1u, 2u}) ExpectCases(CasesOfAllVersions(), version);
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
