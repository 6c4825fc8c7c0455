// Statements on a graph with very unequal degrees. An open pattern has at most two hops, because
// the reference model lists every match.
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/statements/statement_draw.h"
#include "sim/statements/statement_parts.h"

namespace graphdb::sim {

using Kind = NaiveClause::Kind;
using Aggregate = NaiveItem::Aggregate;

Statement StatementDraw::CreateHub() {
  constexpr int64_t kLinked = 8;  // the first nodes also have relationships among themselves
  NaiveClause create = ClauseOf(Kind::kCreate);
  const auto link = [&](int64_t from, Hop hop, int64_t to) {
    hop.properties["e"] = NaiveValue::Of(NextE());
    create.patterns.push_back(
        Between(Named(absl::StrCat("g", from)), std::move(hop), Named(absl::StrCat("g", to))));
  };
  Hop spoke = NewHop();
  spoke.properties.clear();
  const int64_t nodes = rng_.Chance(1, 3) ? rng_.Between(38, 42) : rng_.Between(kLinked, 14);
  for (int64_t i = 0; i < nodes; ++i) {
    const Expression k = draw_.Value(NaiveValue::Of(NextK()));
    const std::string name = absl::StrCat("g", i);
    NaivePlace place = i < kLinked ? NewPlace(name, k) : PlaceAt(name, k);
    if (i >= kLinked) place.properties.emplace_back("a", draw_.Value(NaiveValue::Of(i % 6)));
    create.patterns.push_back(Alone(std::move(place)));
    if (i > 0 || rng_.Chance(1, 2)) link(0, spoke, i);
  }
  for (int64_t left = rng_.Between(3, 6); left > 0; --left) {
    const int64_t from = rng_.Between(0, kLinked - 1);
    const int64_t to = rng_.Between(1, kLinked - 1);
    const Hop hop = NewHop();
    link(from, hop, to);
    if (rng_.Chance(1, 2)) link(from, hop, to);
  }
  s_.writes = true;
  Finish({std::move(create)});
  return std::move(s_);
}

// Few hops have a type or a direction, so that most cycles have matches.
NaiveClause StatementDraw::MatchAroundHub(uint64_t hops, bool closes) {
  NaiveClause match = ClauseOf(Kind::kMatch, Alone(Place("n0", true)));
  NaivePattern& chain = match.patterns[0];
  for (uint64_t i = 1; i <= hops; ++i) {
    Hop& hop = chain.hops.emplace_back(draw_.DrawHop());
    if (rng_.Chance(2, 3)) hop.types.clear();
    if (closes && rng_.Chance(1, 2)) hop.direction = Hop::Direction::kBoth;
    if (rng_.Chance(1, 8)) hop.name = absl::StrCat("r", i);
    chain.places.push_back(Named(absl::StrCat("n", closes && i == hops ? 0 : i)));
  }
  Bind(match);
  if (rng_.Chance(1, 4)) match.where = Simple();
  return match;
}

// Some tasks and shards see only integers, some also floats, and some no value.
NaiveClause StatementDraw::ReturnMixedAggregates() {
  const std::string node = Names(NaiveType::kNode).back();
  const auto of = [&node](const char* name) { return ExpressionDraw::Property(node, name); };
  const Expression mixed = ExpressionDraw::Call("coalesce($0, $1)", Both(of("f"), of("a")));
  std::vector<NaiveItem> items = {CountRows()};
  if (rng_.Chance(1, 2)) items.push_back(Column(of(rng_.Chance(1, 2) ? "b" : "t")));
  for (const Aggregate aggregate :
       {Aggregate::kCount, Aggregate::kSum, Aggregate::kAvg, Aggregate::kMin, Aggregate::kMax,
        Aggregate::kStdev, Aggregate::kBetween}) {
    // Only the first five can be computed in parts.
    if (!rng_.Chance(1, aggregate <= Aggregate::kMax ? 2 : 12)) continue;
    items.push_back(Column(rng_.Chance(1, 4) ? of("a") : mixed, aggregate));
    items.back().distinct = rng_.Chance(1, 12);
  }
  return Projection(Kind::kReturn, std::move(items));
}

Statement StatementDraw::ReadHub() {
  const uint64_t dice = rng_.Below(16);
  if (dice < 4) {
    Finish(dice < 2 ? ShortestPaths() : dice == 2 ? Reachable() : TrailTo());
  } else if (dice < 9) {
    Finish({MatchAroundHub(dice == 4 ? 1 + rng_.Below(2) : 3, /*closes=*/true),
            rng_.Chance(1, 4) ? Return() : ReturnCounts()});
  } else if (dice < 11) {
    Finish({dice == 9 ? MatchByValue() : MatchAroundHub(2, /*closes=*/false), ReturnCounts()});
  } else {
    Finish({MatchAroundHub(rng_.Below(2), /*closes=*/false),
            dice == 11 ? Return() : ReturnMixedAggregates()});
  }
  return std::move(s_);
}

// Half of the changes move nodes to another set of labels, often a new one, and remove properties.
Statement StatementDraw::ChangeHub() {
  static constexpr const char* kLabels[] = {"X", "Y", "Z1", "Z2", "Z3"};
  stretched_ = true;
  if (rng_.Chance(1, 2)) return Write();
  const auto relabel = [this] {
    NaiveSet set = Assignment("n0", "", {});
    set.kind = NaiveSet::Kind::kLabel;
    set.labels = {kLabels[rng_.Below(std::size(kLabels))]};
    return set;
  };
  NaiveClause match = ClauseOf(Kind::kMatch, Alone(Place("n0", true)));
  Bind(match);
  match.where = Simple();
  NaiveClause remove = ClauseOf(Kind::kRemove);
  remove.sets = {relabel(), Assignment("n0", kProperties[rng_.Below(4)].name, {})};
  s_.writes = true;
  Finish({std::move(match), std::move(remove), SetClause({relabel()})});
  return std::move(s_);
}

}  // namespace graphdb::sim
