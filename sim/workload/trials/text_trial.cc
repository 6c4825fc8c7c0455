#include <cmath>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/base/utf8.h"
#include "core/graph/text/analyzer.h"
#include "core/graph/text/language_cases.h"
#include "core/graph/text/max_score.h"
#include "core/graph/text/ranking.h"
#include "sim/workload/trials/trials.h"

namespace graphdb::sim {
namespace {

// The matches among the documents of MatchesOfQuery, by id; "!" for a malformed query.
struct QueryCase {
  const char* query;
  const char* matches;
};

constexpr QueryCase kQueryCases[] = {
    {"boat bridge", "1 2 3"},
    {"boat AND bridge", "2"},
    {"boat && bridge", "2"},
    {"sail || stone", "1 3"},
    {"sail OR stone", "1 3"},
    {"boat -storm", "1"},
    {"boat !storm", "1"},
    {"boat NOT storm", "1"},
    {"boat AND NOT storm", "1"},
    {"-storm AND boat", "1"},
    {"-storm", ""},
    {"+boat stone", "1 2"},
    {"sail - stone", "1 3"},
    {"sail + stone", "1 3"},
    {"sail\u3000AND\u3000boat", "1"},
    {"ANDES ORE NOTE stone", "3"},
    {"(sail OR stone) AND bridge", "3"},
    {"sail-stone", "1 3"},
    {"title:sea", "4"},
    {"body:sea", "1"},
    {"*:sea", "1 4"},
    {"t?tle:sea", ""},
    {"other:sea", ""},
    {"body:(sea title:stone)", "1 3"},
    {R"("small boat")", "1"},
    {R"("sail boat")", ""},
    {R"("sail boat"~1)", "1"},
    {R"("boat small"~1)", ""},
    {R"("boat small"~2)", "1"},
    {R"("sea sea")", "4"},
    {R"("boat boat"~5)", ""},
    {R"("red green")", "3"},
    {R"("green blue")", ""},
    {R"("" stone)", "3"},
    {"sto*", "2 3"},
    {"st*e", "3"},
    {"*orm", "2"},
    {"b?at", "1 2"},
    {"b?t", ""},
    {"B*T*", "1 2"},
    {R"(sto\*)", ""},
    {R"(\u0073tone)", "3"},
    {R"(\stone)", "3"},
    {"brige~", "2 3"},
    {"brge~", "2 3"},
    {"brge~1", ""},
    {"birdge~1", "2 3"},
    {"brge~9", "2 3"},
    {"bdg~9", ""},
    {"stone~0", "3"},
    {"stome~0", ""},
    {"stome~0.7", "3"},
    {"stome~0.9", ""},
    {"stome^2~1", "3"},
    {"/b[or].*/", "1 2 3"},
    {"/ST.NE/", "3"},
    {R"(/s\wil/)", "1"},
    {"/oat/", ""},
    {"// stone", "3"},
    {"title:[stone TO storm]", "2 3"},
    {"title:{stone TO storm]", "2"},
    {"title:[stone TO storm}", "3"},
    {"title:{stone TO storm}", ""},
    {R"(title:["STORM" TO *])", "2"},
    {"title:[* TO boat]", "1 2"},
    {"title:[*a TO boat]", "1 2"},
    {R"(\uzzzz \ud83d\u0073 stone)", "3"},
    {"7", ""},
    {"", "!"},
    {"(boat", "!"},
    {"boat)", "!"},
    {"()", "!"},
    {"AND boat", "!"},
    {"&& boat", "!"},
    {"|| boat", "!"},
    {"boat AND", "!"},
    {"boat OR OR sea", "!"},
    {"NOT NOT boat", "!"},
    {"+-boat", "!"},
    {"title:", "!"},
    {"boat^", "!"},
    {"boat\\", "!"},
    {"\"boat", "!"},
    {"/boat", "!"},
    {"/(/", "!"},
    {"[a b]", "!"},
    {"[a TO ]", "!"},
    {"[a TO b", "!"},
    {"bo\xff", "!"},
};

absl::StatusOr<std::vector<text::Hit>> MatchesOfQuery(absl::string_view words,
                                                      uint64_t steps_max = 1'000'000) {
  using graph::Value;
  const graph::PropertyMap documents[] = {
      {{"title", Value::String("Sail small boat")}, {"body", Value::String("sea")}},
      {{"title", Value::String("boat, bridge, storm")}, {"body", Value::Integer(7)}},
      {{"title", Value::String("Stone bridge")},
       {"body",
        Value::List({Value::String("red green"), Value::Integer(7), Value::String("blue")})}},
      {{"title", Value::String("sea sea")}}};
  graph::IndexDefinition index{"pages", "Page", {"title", "body"}};
  index.analyzer = text::kDefaultAnalyzer;
  const absl::StatusOr<text::Query> query = text::ParseQuery(words, index);
  if (!query.ok()) return query.status();
  const absl::StatusOr<text::TermSelector> selector = text::TermSelector::Of(query->patterns);
  if (!selector.ok()) return selector.status();
  text::Analyzer analyzer(index.analyzer, index.analyzer_version);
  std::vector<text::Postings> parts(2);
  uint64_t id = 0;
  for (const graph::PropertyMap& document : documents) {
    ++id;
    parts[id % 2].Add(id, text::DocumentOf(analyzer, index.properties, document), *selector);
  }
  return text::Rank(*query, parts, steps_max);
}

void CheckQueryCase(const QueryCase& one, TrialReport& report) {
  report.BeginCase(absl::StrCat("the full-text query ", absl::CHexEscape(one.query)));
  const absl::StatusOr<std::vector<text::Hit>> hits = MatchesOfQuery(one.query);
  std::set<uint64_t> ids;
  for (const text::Hit& hit : hits.value_or(std::vector<text::Hit>())) ids.insert(hit.id);
  report.ExpectEqual("its matches", one.matches, hits.ok() ? absl::StrJoin(ids, " ") : "!");
}

double BestScoreOf(absl::string_view query) {
  const absl::StatusOr<std::vector<text::Hit>> hits = MatchesOfQuery(query);
  return hits.ok() && !hits->empty() ? hits->front().score : -1;
}

void CheckScores(Random& rng, TrialReport& report) {
  // One of four titles has the word, and has two words where the mean is 2.5.
  const double stone = std::log(1 + 3.5 / 1.5) / (1 + 1.2 * (0.25 + 0.75 * 2 / 2.5));
  const std::pair<const char*, double> cases[] = {{"stone", stone},
                                                  {"stone^2", 2 * stone},
                                                  {"(stone^2)^1.5", 3 * stone},
                                                  {"stone~0^2", 2 * stone},
                                                  {"boat^0 stone", stone},
                                                  {"+stone stone", 2 * stone},
                                                  {"ston*", 1},
                                                  {"title:s* body:s*^2", 3},
                                                  {"[stone TO stone] stone", 1 + stone}};
  const auto& [query, score] = OneOf(rng, cases);
  report.BeginCase(absl::StrCat("the full-text query ", query));
  report.ExpectEqual("its best score", score, BestScoreOf(query));
}

std::string RepeatedText(absl::string_view part, size_t times) {
  return absl::StrJoin(std::vector<absl::string_view>(times, part), "");
}

// docs/limits.md.
void CheckQueryLimit(Random& rng, TrialReport& report) {
  const size_t excess = rng.Below(2);
  const std::pair<const char*, std::string> cases[] = {
      {"query_bytes_max", "a" + std::string(65'535 + excess, ' ')},
      {"query_terms_max", RepeatedText("a ", 1'024 + excess)},
      {"query_patterns_max", RepeatedText("a* ", 128 + excess)},
      {"query_depth_max", std::string(32 + excess, '(') + "a" + std::string(32 + excess, ')')}};
  const auto& [limit, query] = OneOf(rng, cases);
  report.BeginCase(absl::StrCat("fulltext.", limit, excess == 0 ? " is reached" : " is exceeded"));
  const absl::Status status = MatchesOfQuery(query).status();
  report.Expect(excess == 0 ? status.ok() : absl::StrContains(status.message(), limit),
                status.ToString());
  report.BeginCase("fulltext.steps_max is exceeded");
  const char* const costly = OneOf(rng, {"boat bridge", "b*", "\"small boat\""});
  report.Expect(absl::IsResourceExhausted(MatchesOfQuery(costly, 1).status()), costly);
}

void CheckLanguageCase(const text::LanguageCase& one, uint32_t version, TrialReport& report) {
  report.BeginCase(absl::StrCat("version ", version, " of the analyzer ", one.analyzer));
  for (const char* const words : one.finding) {
    report.Expect(text::Finds(one, version, words), absl::StrCat(words, " misses ", one.text));
  }
  for (const char* const words : one.missing) {
    report.Expect(!text::Finds(one, version, words), absl::StrCat(words, " finds ", one.text));
  }
}

// What holds for the terms of every analyzer.
void CheckTermsOfAnalyzer(Random& rng, TrialReport& report) {
  const uint32_t version = OneOf(rng, {1u, 2u});
  const std::vector<text::AnalyzerInfo> analyzers = text::Analyzers(version);
  const absl::string_view name = OneOf(rng, analyzers).name;
  const std::vector<text::LanguageCase> languages = text::CasesOfVersion2();
  const std::string prefix = RepeatedText(OneOf(rng, {"x", "é"}), 300);
  const std::string sample =
      absl::StrCat(OneOf(rng, languages).text, " a", std::string(1, '\0'), "b");
  report.BeginCase(absl::StrCat("the terms of version ", version, " of the analyzer ", name));
  text::Analyzer analyzer(name, version);
  std::vector<std::string> all;
  for (const std::string& input : {sample, prefix + "q", prefix + "k"}) {
    std::string& terms = all.emplace_back();
    uint32_t least_end = 0;
    const uint32_t end = analyzer.Analyze(input, [&](const std::string& term, uint32_t position) {
      report.Expect(term.size() <= 255 && !absl::StrContains(term, '\0') &&
                        !FirstInvalidUtf8(term).has_value(),
                    "a term is malformed");
      report.Expect(position + 1 >= least_end, "the positions fall");
      least_end = position + 1;
      terms += term;
    });
    report.Expect(end >= least_end, "a term lies beyond the end of the text");
  }
  report.Expect(all[1].empty() || all[1] != all[2], "two long words have one term");
}

std::string HitsText(const std::vector<text::Hit>& hits) {
  return absl::StrJoin(hits, " ", [](std::string* out, const text::Hit& hit) {
    absl::StrAppendFormat(out, "%d:%a", hit.id, hit.score);
  });
}

// The ranker that skips finds what the one that scores every match does (rule X9).
void CheckSkipping(Random& rng, TrialReport& report) {
  const std::string terms[] = {"b", "c", "d", "e", "f"};
  std::string words;
  for (uint64_t left = 1 + rng.Below(5); left > 0; --left) {
    const char* const sign = OneOf(rng, {"", "", "", "", "", "", "+", "-"});
    const std::string& term = OneOf(rng, terms);
    absl::StrAppend(&words, sign, term, rng.Chance(1, 5) ? "^2.5 " : " ");
  }
  report.BeginCase(absl::StrCat("the best matches of ", words));
  graph::IndexDefinition index{"pages", "Page", {"body"}};
  index.analyzer = text::kDefaultAnalyzer;
  const text::Query query = text::ParseQuery(words, index).value();
  const int64_t elements = rng.Between(1, 400);
  text::Postings postings{"", {elements, 20 * elements}};
  std::map<std::string, text::PackedList::Ref> packed;
  for (const std::string& term : terms) {
    const uint64_t rarity = uint64_t{1} << rng.Below(5);
    std::vector<text::Frequency> found;
    for (uint64_t id = 1; id <= static_cast<uint64_t>(elements); ++id) {
      if (!rng.Chance(1, rarity)) continue;
      found.push_back({id, rng.Chance(1, 100) ? 4u : 1u, static_cast<uint32_t>(16 + id % 9)});
    }
    packed[text::TermKey(0, term)] =
        text::PackedList::Change(std::make_shared<text::PackedList>(), {}, found).value();
  }
  text::CountedLists lists;
  for (const auto& [key, list] : packed) {
    list->AddTo(key, &postings);
    lists[key] = {list, list->size()};
  }
  const size_t best = 1 + rng.Below(3);
  const auto skipping = text::BestOfLists(query, lists, postings.totals, best, UINT64_MAX);
  report.ExpectEqual("its matches",
                     HitsText(text::RankPart(query, postings, {}, best, UINT64_MAX).value()),
                     HitsText(skipping.value_or(std::vector<text::Hit>())));
}

}  // namespace

void TryTexts(Random& rng, TrialReport& report) {
  for (int i = 0; i < 12; ++i) CheckQueryCase(OneOf(rng, kQueryCases), report);
  CheckScores(rng, report);
  CheckQueryLimit(rng, report);
  const std::vector<text::LanguageCase> newest = text::CasesOfVersion2();
  for (int i = 0; i < 3; ++i) CheckLanguageCase(OneOf(rng, newest), 2, report);
  const std::vector<text::LanguageCase> common = text::CasesOfAllVersions();
  const uint32_t version = OneOf(rng, {1u, 2u});
  CheckLanguageCase(OneOf(rng, common), version, report);
  CheckTermsOfAnalyzer(rng, report);
  CheckSkipping(rng, report);
}

}  // namespace graphdb::sim
