#include <cmath>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/hash128.h"
#include "core/graph/text/ranking.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace graphdb::text {
namespace {

using graph::Value;
using testing::HasSubstr;

std::string Terms(absl::string_view analyzer, absl::string_view text, uint32_t version = 1) {
  std::vector<std::string> terms;
  Analyzer(analyzer, version).Analyze(text, [&](const std::string& term, uint32_t) {
    terms.push_back(term);
  });
  return absl::StrJoin(terms, "|");
}

TEST(AnalyzerTest, DividesAndNormalizes) {
  EXPECT_EQ(Terms(kDefaultAnalyzer, "The QUICK-brown fox's 3.14, ada@example.org ÉTÉ"),
            "the|quick|brown|fox's|3.14|ada|example.org|été");
  EXPECT_EQ(Terms("standard", "The fox and the dog"), "fox|dog");
  EXPECT_EQ(Terms("standard-folding", "Crème Straße Łódź"), "creme|strasse|lodz");
  EXPECT_EQ(Terms("english", "The running dogs’ owner’s"), "run|dog|owner");
  EXPECT_EQ(Terms("german", "Häuser"), "haus");
  EXPECT_EQ(Terms("french", "l'avion"), Terms("french", "avions"));
  EXPECT_EQ(Terms("simple", "R2-D2 Unit"), "r|d|unit");
  EXPECT_EQ(Terms("whitespace", " R2-D2\tUnit "), "R2-D2|Unit");
  EXPECT_EQ(Terms("keyword", "New York"), "New York");
  EXPECT_EQ(Terms(kDefaultAnalyzer, "東京タワーabc"), "東|京|タワー|abc");
  EXPECT_EQ(Terms("cjk", "東京都 本"), "東京|京都|本");
}

TEST(AnalyzerTest, ALongTermIsShortenedAndStaysDistinct) {
  const std::string word(300, 'x');
  EXPECT_EQ(Terms("keyword", word).size(), kTermBytesMax);
  EXPECT_NE(Terms("keyword", word + "a"), Terms("keyword", word + "b"));
}

// If this fails, replicas would store different entries. See kAnalyzerVersion.
TEST(AnalyzerTest, TermsAreThoseOfVersion1) {
  constexpr char kSample[] =
      "Generously running internationalization; l'été généreusement Häusern aufeinanderfolgenden "
      "caminábamos книгами κόσμος İstanbul'da talossamme 3,5 don't ﬁ ǅ ภาษาไทย 東京タワー 한국어 "
      "الكتاب किताबें";
  std::string all;
  for (const AnalyzerInfo& one : Analyzers(1))
    absl::StrAppend(&all, one.name, Terms(one.name, kSample));
  EXPECT_EQ(KeyedHash128(Hash128(), all).ToHex(), "8e4775d8fb368f14f4e406179863a65c");
}

class QueryTest : public testing::Test {
 protected:
  QueryTest() { index_.analyzer = "standard"; }

  // Each document is a part of its own, in descending order.
  absl::StatusOr<std::vector<Hit>> Search(absl::string_view text, uint64_t steps = kRankingStepsMax,
                                          const CountSteps& count = nullptr) {
    const absl::StatusOr<Query> query = ParseQuery(text, index_);
    if (!query.ok()) return query.status();
    Analyzer analyzer(index_.analyzer, index_.analyzer_version);
    std::vector<Postings> parts;
    for (size_t id = documents_.size(); id > 0; --id) {
      parts.emplace_back().Add(id, DocumentOf(analyzer, index_.properties, documents_[id - 1]),
                               *TermSelector::Of(query->patterns));
    }
    return Rank(*query, parts, steps, count);
  }

  std::string Found(absl::string_view text) {
    const auto hits = Search(text);
    if (!hits.ok()) return std::string(hits.status().message());
    std::string ids;
    for (const Hit& hit : *hits) absl::StrAppend(&ids, hit.id);
    std::sort(ids.begin(), ids.end());
    return ids;
  }

  graph::IndexDefinition index_{"words", "Page", {"title", "body"}};
  std::vector<graph::PropertyMap> documents_ = {
      {{"title", Value::String("Quick fox")},
       {"body", Value::String("the fox jumps over the dog")}},
      {{"title", Value::String("Lazy dog")}, {"body", Value::String("dog dog sleeps")}},
      {{"body", Value::List({Value::String("quick"), Value::String("fox box")})}},
      {{"title", Value::Integer(7)}, {"other", Value::String("fox")}}};
};

TEST_F(QueryTest, Matches) {
  const std::pair<const char*, const char*> cases[] = {{"fox", "13"},
                                                       {"FOX sleeps", "123"},
                                                       {"fox AND dog", "1"},
                                                       {"fox && dog || sleeps", "1"},
                                                       {"+dog fox", "12"},
                                                       {"dog -fox", "2"},
                                                       {"dog NOT fox", "2"},
                                                       {"dog AND NOT fox", "2"},
                                                       {"dog !fox", "2"},
                                                       {"NOT fox", ""},
                                                       {"dog - fox", "123"},
                                                       {"*:* -fox", "2"},
                                                       {"(lazy OR quick) AND dog", "12"},
                                                       {"title:fox", "1"},
                                                       {"title : (fox lazy)", "12"},
                                                       {"other:fox", ""},
                                                       {"7", ""},
                                                       {"the", ""},
                                                       {"the AND box", "3"},
                                                       {"\"quick fox\"", "1"},
                                                       {"\"fox quick\"", ""},
                                                       {"\"fox quick\"~2", "1"},
                                                       {"\"over the dog\"", "1"},
                                                       {"\"over dog\"", ""},
                                                       {"\"dog dog\"", "2"},
                                                       {"\"dog dog\"~9", "2"},
                                                       {"sle*", "2"},
                                                       {"*OX", "13"},
                                                       {"l?zy", "2"},
                                                       {"la\\*", ""},
                                                       {"/[bc]o./", "3"},
                                                       {"fxo~1", "13"},
                                                       {"fxo~0", ""},
                                                       {"slipps~1", ""},
                                                       {"slipps~", "2"},
                                                       {"sleepz~0.8", "2"},
                                                       {"body:[box TO dog}", "3"},
                                                       {"body:{box TO dog]", "12"},
                                                       {"body:[r TO *]", "2"},
                                                       {"lazy\\-box", "23"}};
  for (const auto& [query, ids] : cases) EXPECT_EQ(Found(query), ids) << query;
}

// Three bodies have 4, 3 and 3 terms, and two of them have the word.
TEST_F(QueryTest, ScoresAreThoseOfBm25) {
  const double rarity = std::log(1 + (3 - 2 + 0.5) / (2 + 0.5));
  const std::vector<Hit> hits = *Search("body:dog^2");
  ASSERT_EQ(hits.size(), 2u);
  EXPECT_EQ(hits[0].id, 2u);
  EXPECT_DOUBLE_EQ(hits[0].score, 2 * rarity * 2 / (2 + 1.2 * (0.25 + 0.75 * 3 / (10.0 / 3))));
  EXPECT_DOUBLE_EQ(hits[1].score, 2 * rarity * 1 / (1 + 1.2 * (0.25 + 0.75 * 4 / (10.0 / 3))));
  EXPECT_EQ(Search("box~1")->front().id, 3u);
  EXPECT_EQ(Search("sle*^3")->front().score, 3);
}

TEST_F(QueryTest, AnErrorNamesItsPosition) {
  const std::pair<const char*, const char*> cases[] = {
      {"", "character 1: expected a term, but the query ends"},
      {"été AND", "character 8: expected a term"},
      {"AND a", "character 1: expected a term, but found an operator"},
      {"(a b", "character 5: expected ')'"},
      {"a) b", "character 2: expected a term, but found ')'"},
      {"\"a", "expected '\"'"},
      {"a/b", "the '/' that ends"},
      {"/(/", "missing )"},
      {"a^b", "expected a number"},
      {"[a b]", "expected TO"},
      {"a:b:c", "character 4"},
      {"a\\", "expected a character"}};
  for (const auto& [query, error] : cases) EXPECT_THAT(Found(query), HasSubstr(error)) << query;
}

TEST_F(QueryTest, Limits) {
  const auto repeated = [](size_t count, const std::string& text) {
    return absl::StrJoin(std::vector<std::string>(count, text), "");
  };
  EXPECT_EQ(Found("box" + std::string(kQueryBytesMax - 3, ' ')), "3");
  EXPECT_THAT(Found(std::string(kQueryBytesMax + 1, ' ')), HasSubstr("query_bytes_max"));
  EXPECT_EQ(Found(repeated(kQueryTermsMax, "box ")), "3");
  EXPECT_THAT(Found(repeated(kQueryTermsMax + 1, "box ")), HasSubstr("query_terms_max"));
  EXPECT_THAT(Found("\"" + repeated(kQueryTermsMax + 1, "box ") + "\""),
              HasSubstr("query_terms_max"));
  EXPECT_EQ(Found(repeated(kQueryPatternsMax, "b?x ")), "3");
  EXPECT_THAT(Found(repeated(kQueryPatternsMax + 1, "b?x ")), HasSubstr("query_patterns_max"));
  EXPECT_EQ(Found(repeated(kQueryDepthMax, "(") + "box" + repeated(kQueryDepthMax, ")")), "3");
  EXPECT_THAT(Found(repeated(kQueryDepthMax + 1, "(")), HasSubstr("query_depth_max"));
  EXPECT_THAT(Search("fox dog", 5).status().ToString(), HasSubstr("steps_max"));
  uint64_t counted = 0;
  const auto stops = [&counted](uint64_t steps) {
    return (counted += steps) > 200 ? absl::CancelledError("stopped") : absl::OkStatus();
  };
  EXPECT_EQ(Search(repeated(kQueryTermsMax, "box "), kRankingStepsMax, stops).status().message(),
            "stopped");
  EXPECT_LT(counted, 300u);
}

}  // namespace
}  // namespace graphdb::text
