// The statements of the workload `ties`. A rewrite that relies on the order of an index goes wrong
// only where many nodes have equal keys, and where a statement nearly fits the index.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/statements/statement_parts.h"
#include "sim/workload/search_draw.h"

namespace graphdb::sim {
namespace {

constexpr char kTiedNode[] = "n0";
constexpr size_t kTiedNodesMin = 20;

Expression TiedProperty(const std::string& name) {
  return ExpressionDraw::Property(kTiedNode, name);
}

// One to three of the properties that most nodes have, in any order.
std::vector<std::string> DrawTiedProperties(Random& rng) {
  std::vector<std::string> names = {"v", "z", "a"};
  std::swap(names[0], names[rng.Below(3)]);
  std::swap(names[1], names[1 + rng.Below(2)]);
  names.resize(rng.Chance(1, 5) ? 1 : 2 + rng.Below(2));
  return names;
}

}  // namespace

// The equal numbers 1 and 1.0 are neighbors in an index, but do not have equal keys.
NaiveValue SearchDraw::Tied(const std::string& property) {
  const int64_t whole = rng_.Between(0, property == "v" ? 1 : property == "z" ? 3 : 6);
  const bool as_float = property != "a" && rng_.Chance(1, 6);
  return as_float ? NaiveValue::Float(static_cast<double>(whole)) : NaiveValue::Of(whole);
}

// The conditions leave most nodes. Sometimes one is missing, so that the index lacks some of those.
NaiveClause SearchDraw::WideSearch() {
  NaiveClause match = ClauseOf(NaiveClause::Kind::kMatch, Alone(Labelled(kTiedNode)));
  for (size_t i = 0; i < properties_.size(); ++i) {
    if (rng_.Chance(1, 10)) continue;
    const Expression of = TiedProperty(properties_[i]);
    const uint64_t dice = rng_.Below(i == 0 ? 6 : 12);
    Expression term = dice == 0   ? Condition(kTiedNode, properties_[i], /*equal=*/true)
                      : dice == 1 ? Comparison(kTiedNode, properties_[i], rng_.Chance(1, 2))
                                  : ExpressionDraw::Call("($0 IS NOT NULL)", {of});
    if (match.where) term = ExpressionDraw::Call("($0 AND $1)", {*match.where, term});
    match.where = std::move(term);
  }
  return match;
}

// The order of the index, or one that differs from it in a single respect.
NaiveClause SearchDraw::ReturnNearlyInOrder() {
  Properties keys = properties_;
  const uint64_t change = rng_.Below(9);
  if (change == 0 && keys.size() > 1) keys.erase(keys.begin());
  if (change == 1 && keys.size() > 1) keys.pop_back();
  if (change == 2) std::swap(keys.front(), keys.back());
  if (change == 3) keys.emplace_back("k");
  if (change == 4 && keys.size() > 2) keys.erase(keys.begin() + 1);
  const size_t reversed = change == 5 || change == 6 ? rng_.Below(keys.size()) : keys.size();
  const bool descending = rng_.Chance(1, 2);
  std::vector<NaiveItem> items;
  items.reserve(keys.size());
  for (const std::string& key : keys) items.push_back(Column(TiedProperty(key)));
  NaiveClause result = Projection(NaiveClause::Kind::kReturn, std::move(items));
  for (size_t i = 0; i < keys.size(); ++i) {
    result.order.emplace_back(ExpressionDraw::Variable(result.items[i].name),
                              descending != (i == reversed));
  }
  result.distinct = rng_.Chance(1, 5);
  if (rng_.Chance(1, 4)) result.skip = rng_.Below(6);
  result.limit = 1 + rng_.Below(4);
  result.window_by_parameter = rng_.Chance(1, 3);
  s_.in_order = true;
  return result;
}

// An end of the index decides the minimum or maximum of its first free property only.
NaiveClause SearchDraw::ReturnNearlyExtremes() {
  using Aggregate = NaiveItem::Aggregate;
  std::vector<NaiveItem> items;
  if (rng_.Chance(1, 8)) items.push_back(Column(TiedProperty(properties_[0])));
  for (uint64_t left = 1 + rng_.Below(2); left > 0; --left) {
    const Expression of = TiedProperty(properties_[rng_.Below(properties_.size())]);
    items.push_back(Column(of, rng_.Chance(1, 2) ? Aggregate::kMin : Aggregate::kMax));
  }
  if (rng_.Chance(1, 8)) items.push_back(CountRows());
  return Projection(NaiveClause::Kind::kReturn, std::move(items));
}

Statement SearchDraw::ReadNearIndex() {
  ChooseProperties();
  s_.loose = true;
  NaiveClause match = WideSearch();
  return Finish(
      {std::move(match), rng_.Chance(3, 4) ? ReturnNearlyInOrder() : ReturnNearlyExtremes()});
}

Statement DrawTiedStatement(const KnownState& known, bool only_reads, Random& rng) {
  if (only_reads) return SearchDraw(known, rng).ReadNearIndex();
  if (known.graph.nodes().size() < kTiedNodesMin && known.place.settled) {
    return SearchDraw(known, rng).Populate();
  }
  if (known.schema.names_used() == 0 || (known.schema.names_used() < 3 && rng.Chance(1, 4))) {
    Statement statement;
    statement.writes = true;
    NaiveIndex& index = statement.command.emplace().index;
    index.name = absl::StrCat(known.place.label, "_", known.schema.names_used());
    index.label = known.place.label;
    index.properties = DrawTiedProperties(rng);
    if (!known.schema.MayCover(index)) return statement;
  }
  SearchDraw draw(known, rng);
  const uint64_t dice = rng.Below(8);
  return dice == 0 ? draw.Write() : dice == 1 ? draw.Read() : draw.ReadNearIndex();
}

}  // namespace graphdb::sim
