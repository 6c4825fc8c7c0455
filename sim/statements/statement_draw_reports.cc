// Reports: joins over the whole region whose rows are only counted or grouped. On the read cache
// they get multiplicities, intersections, hash joins and parallel tasks.
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/statements/statement_draw.h"

namespace graphdb::sim {

// A chain, which may close a cycle or fork. Most of its relationships have no variable.
NaiveClause StatementDraw::MatchJoin() {
  NaiveClause match;
  NaivePattern& chain = match.patterns.emplace_back();
  chain.places.push_back(Place("n0", true));
  const uint64_t hops = 1 + rng_.Below(3);
  const bool closes = hops > 1 && rng_.Chance(1, 2);
  for (uint64_t i = 1; i <= hops; ++i) {
    chain.hops.push_back(draw_.DrawHop());
    if (rng_.Chance(1, 8)) chain.hops.back().name = absl::StrCat("r", i);
    NaivePlace& place = chain.places.emplace_back();
    place.name = closes && i == hops ? "n0" : absl::StrCat("n", i);
    if (rng_.Chance(1, 6)) place.tests.push_back(LabelTest());
    if (rng_.Chance(1, 6)) place.labels.push_back(rng_.Chance(1, 2) ? "X" : "Y");
  }
  if (hops < 3 && rng_.Chance(1, 4)) AddFork(&match);
  Bind(match);
  if (rng_.Chance(1, 2)) return match;
  const std::vector<std::string> nodes = Names(NaiveType::kNode);
  match.where = rng_.Chance(1, 2) ? draw_.DrawPattern(nodes[rng_.Below(nodes.size())]) : Simple();
  return match;
}

// One clause for each hop. They may share relationships, so each hop can be counted by itself.
StatementDraw::Clauses StatementDraw::MatchInSteps() {
  Clauses clauses(2 + rng_.Below(3));
  const bool is_chain = rng_.Chance(1, 2);
  for (size_t i = 0; i < clauses.size(); ++i) {
    NaivePattern& step = clauses[i].patterns.emplace_back();
    step.places.resize(2);
    step.places[0].name = absl::StrCat("n", is_chain ? i : rng_.Below(i + 1));
    step.places[1].name = absl::StrCat("n", i + 1);
    if (i == 0) step.places[0].labels.push_back(place_.label);
    Hop& hop = step.hops.emplace_back(draw_.DrawHop());
    if (rng_.Chance(1, 2)) hop.types.clear();
    Bind(clauses[i]);
  }
  return clauses;
}

// Two parts that only equal values connect.
NaiveClause StatementDraw::MatchByValue() {
  NaiveClause match;
  for (const char* name : {"n0", "z"}) {
    match.patterns.emplace_back().places.push_back(Place(name, true));
  }
  if (rng_.Chance(1, 2)) {
    match.patterns[0].hops.push_back(draw_.DrawHop());
    match.patterns[0].places.emplace_back().name = "n1";
  }
  Bind(match);
  static constexpr const char* kKeys[] = {"a", "b", "f", "x"};
  const char* left = kKeys[rng_.Below(std::size(kKeys))];
  const char* right = rng_.Chance(1, 2) ? left : kKeys[rng_.Below(std::size(kKeys))];
  match.where = ExpressionDraw::Call("($0 = $1)", Both(ExpressionDraw::Property("n0", left),
                                                       ExpressionDraw::Property("z", right)));
  return match;
}

NaiveClause StatementDraw::ReturnCounts() {
  NaiveClause clause;
  clause.kind = NaiveClause::Kind::kReturn;
  const std::vector<std::string> nodes = Names(NaiveType::kNode);
  const auto property = [&] {
    const std::string& node = nodes[rng_.Below(nodes.size())];
    return ExpressionDraw::Property(node, rng_.Chance(1, 2) ? "a" : "k");
  };
  if (rng_.Chance(1, 2)) clause.items.push_back(Item(property()));
  const uint64_t dice = rng_.Below(6);
  if (dice != 0) clause.items.emplace_back().aggregate = NaiveItem::Aggregate::kRows;
  if (dice < 3) {
    clause.items.push_back(Item(property()));
    clause.items.back().aggregate =
        rng_.Chance(1, 2) ? NaiveItem::Aggregate::kCount : NaiveItem::Aggregate::kSum;
    clause.items.back().distinct = dice == 0 || rng_.Chance(1, 2);
  }
  for (size_t i = 0; i < clause.items.size(); ++i) clause.items[i].name = absl::StrCat("c", i);
  if (rng_.Chance(1, 4)) {
    SortGroups(&clause);
    s_.in_order = true;
    clause.limit = 1 + rng_.Below(4);
  }
  return clause;
}

Statement StatementDraw::Report() {
  const uint64_t dice = rng_.Below(8);
  Clauses clauses = dice < 3 ? MatchInSteps() : Clauses{dice == 3 ? MatchByValue() : MatchJoin()};
  stretched_ = true;  // the number of rows stays small enough for the reference model
  if (dice >= 3 && rng_.Chance(1, 4)) clauses.push_back(MatchMore());
  clauses.push_back(dice >= 3 && rng_.Chance(1, 4) ? Return() : ReturnCounts());
  Finish(std::move(clauses));
  return std::move(s_);
}

}  // namespace graphdb::sim
