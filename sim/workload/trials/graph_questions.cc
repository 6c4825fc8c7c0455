#include "sim/workload/trials/graph_questions.h"

#include <algorithm>
#include <cmath>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
#include "core/graph/text/analyzer.h"
#include "core/graph/text/query.h"
#include "core/graph/text/ranking.h"
#include "sim/workload/trials/report.h"

namespace graphdb::sim {
namespace {

using AsyncText = txn::AsyncOr<std::string>;
using ElementTest = std::function<bool(const graph::Node&)>;

constexpr uint64_t kSearchedNumbers = 8;
constexpr const char* kSearchedWords[] = {"abcd", "bcde", "abde", "cab", "bcdabc"};

const graph::Value& PropertyOrNull(const graph::Node& element, absl::string_view name) {
  static const graph::Value* const kNull = new graph::Value();
  const auto found = element.properties.find(name);
  return found == element.properties.end() ? *kNull : found->second;
}

graph::Node WithTypeAsLabel(const graph::Relationship& relationship) {
  return {ElementId(relationship.id.value()), {relationship.type}, relationship.properties};
}

// Those with one of the labels. The empty label stands for all.
std::vector<graph::Node> ElementsWith(const PlainGraph& model, bool relationships,
                                      const std::vector<std::string>& labels) {
  std::vector<graph::Node> elements;
  if (relationships) {
    for (const auto& [id, one] : model.relationships) elements.push_back(WithTypeAsLabel(one));
  } else {
    for (const auto& [id, one] : model.nodes) elements.push_back(one);
  }
  std::erase_if(elements, [&labels](const graph::Node& element) {
    return absl::c_none_of(labels, [&element](const std::string& label) {
      return label.empty() || absl::c_linear_search(element.labels, label);
    });
  });
  return elements;
}

std::string ElementLine(const graph::Node& element) {
  return absl::StrCat(element.id.value(), ":", absl::StrJoin(element.labels, ":"),
                      graph::Value::Map(element.properties).ToString());
}

std::string SortedLines(std::vector<std::string> lines) {
  absl::c_sort(lines);
  return absl::StrJoin(lines, " ");
}

std::string LinesOfPassing(const std::vector<graph::Node>& elements, const ElementTest& passes) {
  std::vector<std::string> lines;
  for (const graph::Node& element : elements) {
    if (passes(element)) lines.push_back(ElementLine(element));
  }
  return SortedLines(std::move(lines));
}

// ---- nodes and counts ----

AsyncText AskForNode(const Asking& asking, ElementId id) {
  std::vector<ElementId> ids(1, id);
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto nodes, co_await asking.transaction.GetNodes(ids));
  const std::optional<graph::Node>& node = nodes[0];
  co_return node.has_value() ? ElementLine(*node) : "";
}

// A count need not be available.
AsyncText AskForCount(const Asking& asking, txn::CountSpec spec) {
  const size_t right = ElementsWith(asking.model, spec.relationships, {spec.name}).size();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto count, co_await asking.transaction.Count(spec));
  co_return count.value_or(right) == right ? "" : absl::StrCat(*count, " instead of ", right);
}

GraphQuestion DrawCountQuestion(Random& rng) {
  txn::CountSpec spec;
  spec.relationships = rng.Below(2) == 0;
  if (rng.Below(3) != 0) spec.name = spec.relationships ? "R" : "A";
  return {absl::StrCat("the count of '", spec.name, "'"), [](const PlainGraph&) { return ""; },
          [spec](const Asking& asking) { return AskForCount(asking, spec); }};
}

// ---- searches by value ----

// A search may return further elements, so both sides apply the test.
AsyncText AskForElements(const Asking& asking, txn::ElementSearch search, ElementTest passes) {
  std::vector<graph::Node> found;
  std::optional<std::string> cursor;
  do {
    GRAPHDB_CO_ASSIGN_OR_RETURN(txn::ElementPage page,
                                co_await asking.transaction.FindElements(search, cursor));
    absl::c_move(page.nodes, std::back_inserter(found));
    for (const auto& one : page.relationships) found.push_back(WithTypeAsLabel(one));
    cursor = std::move(page.next);
    if (cursor.has_value()) co_await asking.between_pages();
  } while (cursor.has_value());
  const auto by_number = [](const graph::Node& a, const graph::Node& b) {
    return PropertyOrNull(a, "n").integer() < PropertyOrNull(b, "n").integer();
  };
  if (search.descending) absl::c_reverse(found);
  if (search.ordered && !absl::c_is_sorted(found, by_number)) co_return "a wrong order";
  co_return LinesOfPassing(found, passes);
}

// Restricts the search to some values of `n`.
ElementTest DrawNumbers(Random& rng, txn::ElementSearch* search) {
  const bool exact = !search->ordered && rng.Below(2) == 0;
  std::set<int64_t> wanted;
  std::vector<graph::ExactValue> values;
  for (uint64_t left = 1 + rng.Below(3); left > 0; --left) {
    const auto low = static_cast<int64_t>(rng.Below(kSearchedNumbers));
    const int64_t high = exact ? low : low + static_cast<int64_t>(rng.Below(kSearchedNumbers));
    for (int64_t number = low; number <= high; ++number) wanted.insert(number);
    values.push_back(graph::ExactValueOf({graph::Value::Integer(low)}));
    search->ranges.push_back(graph::BoundedRange({}, graph::IndexBound{graph::Value::Integer(low)},
                                                 graph::IndexBound{graph::Value::Integer(high)}));
  }
  search->properties = {"n"};
  if (exact) {
    search->ranges.clear();
    txn::SetValues(std::move(values), search);
  }
  return [wanted](const graph::Node& element) {
    const graph::Value& number = PropertyOrNull(element, "n");
    return number.is_integer() && wanted.contains(number.integer());
  };
}

ElementTest DrawSubstring(Random& rng, txn::ElementSearch* search) {
  search->properties = {"s"};
  search->ranges = {graph::PrefixRange({}, "")};
  search->substring = OneOf(rng, {"bc", "bcd", "abcd", "cde ab", "bcdabc", "d abde c"});
  return [part = search->substring](const graph::Node& element) {
    const graph::Value& text = PropertyOrNull(element, "s");
    return text.is_string() && absl::StrContains(text.string(), part);
  };
}

GraphQuestion DrawSearchQuestion(Random& rng, bool may_order) {
  txn::ElementSearch search;
  search.ordered = may_order && rng.Below(3) == 0;
  search.descending = search.ordered && rng.Below(3) != 0;
  search.relationships = !search.ordered && rng.Below(3) == 0;
  search.label =
      search.relationships ? OneOf(rng, {"R", "R", "S"}) : OneOf(rng, {"A", "A", "A", "B", ""});
  if (search.ordered) search.label = "A";
  ElementTest passes = [](const graph::Node&) { return true; };
  const uint64_t kind = search.ordered ? 0 : rng.Below(6);
  if (kind < 2) {
    passes = DrawNumbers(rng, &search);
  } else if (kind < 4) {
    passes = DrawSubstring(rng, &search);
  } else if (kind == 4 && !search.relationships) {
    search.lacking = "n";
    passes = [](const graph::Node& node) { return !node.properties.contains("n"); };
  }
  return {
      absl::StrCat("a search of '", search.label, "' by '", absl::StrJoin(search.properties, ""),
                   "'", search.ordered ? " in order" : ""),
      [search, passes](const PlainGraph& model) {
        return LinesOfPassing(ElementsWith(model, search.relationships, {search.label}), passes);
      },
      [search, passes](const Asking& asking) { return AskForElements(asking, search, passes); }};
}

// ---- full-text searches ----

// BM25 as in docs/developing/search.md.
std::map<uint64_t, double> ScoresOfWord(const PlainGraph& model,
                                        const graph::IndexDefinition& index,
                                        const std::string& word) {
  double texts = 0;
  double all_words = 0;
  std::map<uint64_t, std::pair<double, double>> matches;  // frequency and length
  for (const graph::Node& element : ElementsWith(model, index.relationships, index.labels())) {
    const graph::Value& text = PropertyOrNull(element, "s");
    if (!text.is_string()) continue;
    const std::vector<absl::string_view> words = absl::StrSplit(text.string(), ' ');
    const auto length = static_cast<double>(words.size());
    const auto frequency = static_cast<double>(absl::c_count(words, word));
    texts += 1;
    all_words += length;
    if (frequency > 0) matches[element.id.value()] = {frequency, length};
  }
  const auto found = static_cast<double>(matches.size());
  const double rarity = std::log(1 + (texts - found + 0.5) / (found + 0.5));
  std::map<uint64_t, double> scores;
  for (const auto& [id, match] : matches) {
    const auto [frequency, length] = match;
    scores[id] =
        rarity * frequency / (frequency + 1.2 * (0.25 + 0.75 * length * texts / all_words));
  }
  return scores;
}

std::string BestScores(const std::map<uint64_t, double>& scores, size_t best) {
  std::vector<double> sorted;
  sorted.reserve(scores.size());
  for (const auto& [id, score] : scores) sorted.push_back(score);
  absl::c_sort(sorted, std::greater<>());
  sorted.resize(std::min(best, sorted.size()));
  return absl::StrJoin(sorted, " ");
}

// With `best` at 0, it asks for all matches.
AsyncText AskForWord(const Asking& asking, graph::IndexDefinition index, std::string word,
                     uint32_t best) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const text::Query query, text::ParseQuery(word, index));
  txn::TermSearch search{index, query.patterns};
  if (best > 0) search.ranking = {word, index.analyzer, index.analyzer_version, best};
  std::vector<text::Postings> parts;
  std::optional<std::vector<text::Hit>> hits;
  std::optional<std::string> cursor;
  do {
    GRAPHDB_CO_ASSIGN_OR_RETURN(txn::PostingsPage page,
                                co_await asking.transaction.FindPostings(search, cursor));
    absl::c_move(page.parts, std::back_inserter(parts));
    hits = std::move(page.best);
    cursor = std::move(page.next);
    if (cursor.has_value()) co_await asking.between_pages();
  } while (cursor.has_value());
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::vector<text::Hit> ranked, text::Rank(query, parts));
  std::map<uint64_t, double> right = ScoresOfWord(asking.model, index, word);
  std::map<uint64_t, double> found;
  for (const text::Hit& hit : hits.value_or(ranked)) {
    if (!(std::abs(hit.score - right[hit.id]) < 1e-9)) {
      co_return absl::StrCat("the score ", hit.score, " for element ", hit.id);
    }
    found[hit.id] = right[hit.id];
  }
  co_return BestScores(found, best > 0 ? best : SIZE_MAX);
}

GraphQuestion DrawWordQuestion(Random& rng, const graph::IndexDefinition& index) {
  const std::string word = OneOf(rng, kSearchedWords);
  const uint32_t best = OneOf(rng, {0u, 1u, 3u});
  return {absl::StrCat("the best ", best, " matches of '", word, "' in ", index.name),
          [=](const PlainGraph& model) {
            return BestScores(ScoresOfWord(model, index, word), best > 0 ? best : SIZE_MAX);
          },
          [=](const Asking& asking) { return AskForWord(asking, index, word, best); }};
}

// ---- vector searches ----

std::map<uint64_t, double> ScoresOfVector(const PlainGraph& model,
                                          const txn::VectorSearch& search) {
  std::map<uint64_t, double> scores;
  const graph::IndexDefinition& index = search.index;
  for (const graph::Node& element : ElementsWith(model, index.relationships, index.labels())) {
    const graph::Value& vector = PropertyOrNull(element, "v");
    if (!vector.is_list() || vector.list().size() != 2) continue;
    const auto x = static_cast<double>(vector.list()[0].integer());
    const auto y = static_cast<double>(vector.list()[1].integer());
    const double distance = std::hypot(x - search.query[0], y - search.query[1]);
    const double lengths = std::hypot(x, y) * std::hypot(search.query[0], search.query[1]);
    if (index.euclidean) {
      scores[element.id.value()] = 1 / (1 + distance * distance);
    } else if (lengths > 0) {
      scores[element.id.value()] = (1 + (x * search.query[0] + y * search.query[1]) / lengths) / 2;
    }
  }
  return scores;
}

AsyncText AskForVector(const Asking& asking, txn::VectorSearch search) {
  std::map<uint64_t, double> bounds;
  double others = -1;
  std::optional<std::string> cursor;
  do {
    GRAPHDB_CO_ASSIGN_OR_RETURN(txn::CandidatePage page,
                                co_await asking.transaction.FindCandidates(search, cursor));
    for (const auto& [id, bound] : page.candidates) bounds[id] = std::max(bounds[id], bound);
    others = std::max(others, page.others_bound);
    cursor = std::move(page.next);
    if (cursor.has_value()) co_await asking.between_pages();
  } while (cursor.has_value());
  const std::map<uint64_t, double> scores = ScoresOfVector(asking.model, search);
  for (const auto& [id, score] : scores) {
    if (score <= std::max(bounds[id], others) + 1e-9) continue;
    co_return absl::StrCat("no bound for element ", id, " with the score ", score);
  }
  co_return BestScores(scores, SIZE_MAX);
}

GraphQuestion DrawVectorQuestion(Random& rng, const graph::IndexDefinition& index) {
  txn::VectorSearch search{index, {OneOf(rng, {1.0, -2.0}), OneOf(rng, {0.0, 1.0, -3.0})}};
  search.candidates = OneOf(rng, {1u, 100u});
  return {absl::StrCat("the neighbors in ", index.name),
          [search](const PlainGraph& model) {
            return BestScores(ScoresOfVector(model, search), SIZE_MAX);
          },
          [search](const Asking& asking) { return AskForVector(asking, search); }};
}

// ---- expansions ----

// Empty if it does not lead to the node that the spec names.
std::string StepLine(const txn::ExpandSpec& spec, size_t place, graph::Relationship one) {
  const ElementId other = one.start == spec.from[place] ? one.end : one.start;
  if (!spec.to.empty() && other != spec.to[place]) return "";
  if (!spec.properties) one.properties.clear();
  return absl::StrCat(place, ":", one.start.value(), ">", one.end.value(), ":",
                      ElementLine(WithTypeAsLabel(one)));
}

std::vector<std::string> StepsOf(const PlainGraph& model, const txn::ExpandSpec& spec) {
  std::vector<std::string> lines;
  for (size_t place = 0; place < spec.from.size(); ++place) {
    for (const auto& [id, one] : model.relationships) {
      const bool out =
          spec.direction != graph::Direction::kIncoming && one.start == spec.from[place];
      const bool in = spec.direction != graph::Direction::kOutgoing && one.end == spec.from[place];
      const bool typed = spec.types.empty() || absl::c_linear_search(spec.types, one.type);
      if ((out || in) && typed) lines.push_back(StepLine(spec, place, one));
    }
  }
  std::erase(lines, "");
  absl::c_sort(lines);
  return lines;
}

// Any relationships will do if there are enough of them.
std::string AnswerOfSteps(const txn::ExpandSpec& spec, const std::vector<std::string>& lines) {
  return spec.cursor == nullptr && lines.size() >= spec.enough ? "enough"
                                                               : absl::StrJoin(lines, " ");
}

AsyncText AskForSteps(const Asking& asking, txn::ExpandSpec spec) {
  std::vector<std::string> lines;
  const txn::RelationshipSink sink = [&](size_t place, graph::Relationship one) {
    lines.push_back(StepLine(spec, place, std::move(one)));
    return absl::OkStatus();
  };
  do {
    GRAPHDB_CO_RETURN_IF_ERROR((co_await asking.transaction.Expand(spec, sink)).status());
  } while (spec.cursor != nullptr && spec.cursor->more);
  std::erase(lines, "");
  absl::c_sort(lines);
  const bool exist = absl::c_includes(StepsOf(asking.model, spec), lines);
  co_return exist ? AnswerOfSteps(spec, lines) : absl::StrJoin(lines, " ");
}

GraphQuestion DrawExpansionQuestion(Random& rng, const PlainGraph& model) {
  std::vector<ElementId> ids = {ElementId(UINT32_MAX)};
  for (const auto& [id, node] : model.nodes) ids.push_back(node.id);
  txn::ExpandSpec spec;
  const uint64_t kind = rng.Below(4);
  for (int left = OneOf(rng, {1, 3, 20}); left > 0; --left) {
    spec.from.push_back(OneOf(rng, ids));
    if (kind == 0) spec.to.push_back(OneOf(rng, ids));
  }
  if (kind == 1 || kind == 2) spec.enough = OneOf<size_t>(rng, {1, 3, 12});
  if (kind == 1) spec.cursor = std::make_shared<txn::ExpandCursor>();
  spec.direction = static_cast<graph::Direction>(rng.Below(3));
  spec.properties = rng.Below(2) == 0;
  for (uint64_t left = rng.Below(4); left > 0; --left) {
    spec.types.emplace_back(OneOf(rng, {"R", "S"}));
  }
  if (rng.Below(8) == 0) spec.types.emplace_back(70'000, 'A');
  return QuestionOfExpansion(std::move(spec));
}

}  // namespace

std::vector<graph::IndexDefinition> IndexesForQuestions() {
  using Kind = graph::IndexKind;
  const std::string analyzer = text::kDefaultAnalyzer;
  return {
      {"a_numbers", "A", {"n"}},
      {"a_texts", "A", {"s"}, false, Kind::kText},
      {"a_vectors", "A", {"v"}, false, Kind::kVector},
      {"a_words", "A", {"s"}, false, Kind::kFullText, false, {"B"}, analyzer},
      {"b_words", "B", {"s"}, false, Kind::kFullText, false, {}, analyzer},
      {"r_numbers", "R", {"n"}, false, Kind::kRange, true},
      {"r_texts", "R", {"s"}, false, Kind::kText, true},
      {"r_vectors", "R", {"v"}, false, Kind::kVector, true, {}, {}, 0, true},
      {"r_words", "R", {"s"}, false, Kind::kFullText, true, {"S"}, analyzer},
  };
}

graph::PropertyMap DrawSearchedProperties(Random& rng) {
  using graph::Value;
  graph::PropertyMap properties;
  if (rng.Below(5) != 0) {
    properties["n"] = Value::Integer(static_cast<int64_t>(rng.Below(kSearchedNumbers)));
  }
  std::vector<const char*> words(rng.Below(4));
  for (const char*& word : words) word = OneOf(rng, kSearchedWords);
  if (!words.empty()) properties["s"] = Value::String(absl::StrJoin(words, " "));
  if (rng.Below(10) == 0) properties["s"] = Value::Integer(1);
  graph::ValueList vector(OneOf<size_t>(rng, {0, 2, 2, 2, 2, 3}));
  for (Value& coordinate : vector) coordinate = Value::Integer(rng.Between(-3, 3));
  if (!vector.empty()) properties["v"] = Value::List(std::move(vector));
  return properties;
}

GraphQuestion QuestionOfNode(ElementId id) {
  return {absl::StrCat("node ", id.value()),
          [id](const PlainGraph& model) {
            const auto found = model.nodes.find(id.value());
            return found == model.nodes.end() ? "" : ElementLine(found->second);
          },
          [id](const Asking& asking) { return AskForNode(asking, id); }};
}

GraphQuestion QuestionOfExpansion(txn::ExpandSpec spec) {
  return {absl::StrCat("the relationships of ", spec.from.size(), " nodes"),
          [spec](const PlainGraph& model) { return AnswerOfSteps(spec, StepsOf(model, spec)); },
          [spec](const Asking& asking) { return AskForSteps(asking, spec); }};
}

GraphQuestion DrawGraphQuestion(Random& rng, const PlainGraph& model,
                                const graph::IndexDefinition& index, bool may_order) {
  if (rng.Below(3) != 0) {
    if (index.kind == graph::IndexKind::kFullText) return DrawWordQuestion(rng, index);
    if (index.kind == graph::IndexKind::kVector) return DrawVectorQuestion(rng, index);
  }
  const uint64_t kind = rng.Below(8);
  if (kind == 0) return DrawCountQuestion(rng);
  return kind < 3 ? DrawExpansionQuestion(rng, model) : DrawSearchQuestion(rng, may_order);
}

}  // namespace graphdb::sim
