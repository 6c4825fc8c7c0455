// Statements that read, from their first clause to their last.
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/statements/statement_draw.h"
#include "sim/statements/statement_parts.h"

namespace graphdb::sim {

using Kind = NaiveClause::Kind;
using Aggregate = NaiveItem::Aggregate;

// Two columns that take each other's name, or one that takes that of a part of itself.
void StatementDraw::AddRenamed(Clauses* clauses) {
  const auto sum = [] {
    return ExpressionDraw::Call(
        "($0 + $1)", Both(ExpressionDraw::Variable("w"), ExpressionDraw::Variable("w1")));
  };
  const bool adds = rng_.Chance(1, 2);
  for (const bool swapped : {false, true}) {
    NaiveClause with;
    with.kind = Kind::kWith;
    for (const bool first : {true, false}) {
      NaiveItem item = swapped ? Item(ExpressionDraw::Variable(first ? "w1" : "w"))
                               : Item(ExpressionDraw::Property("n0", first ? "a" : "k"));
      if (swapped && first && adds) item.of = sum();
      item.name = first ? "w" : "w1";
      with.items.push_back(std::move(item));
    }
    if (swapped) {
      Expression bound = draw_.Value(NaiveValue::Of(rng_.Between(0, adds ? 25 : 3)));
      // There the names mean the columns.
      Expression of = adds ? sum() : ExpressionDraw::Variable("w");
      with.where = ExpressionDraw::Call("($0 >= $1)", Both(std::move(of), std::move(bound)));
    }
    clauses->push_back(std::move(with));
  }
  scope_ = {{"w", NaiveType::kInteger}, {"w1", NaiveType::kInteger}};
  whole_.clear();
  trails_.clear();
}

void StatementDraw::AddWith(Clauses* clauses) {
  NaiveClause with;
  with.kind = Kind::kWith;
  const auto keep = [&with](Expression of, std::string name) {
    NaiveItem item;
    item.of = std::move(of);
    item.name = std::move(name);
    with.items.push_back(std::move(item));
  };
  const uint64_t dice = rng_.Below(5);
  const std::vector<std::string> nodes = Names(NaiveType::kNode);
  const std::string last = nodes[rng_.Below(nodes.size())];
  ExpressionDraw::Scope scope = {{"n0", NaiveType::kNode}};
  if (dice < 4) keep(ExpressionDraw::Variable("n0"), "n0");
  if (dice == 0) {
    keep(draw_.Draw(NaiveType::kInteger, 2, true), "w");
    scope.emplace_back("w", NaiveType::kInteger);
  } else if (dice == 1) {
    with.items.emplace_back().aggregate = Aggregate::kRows;
    with.items.back().name = "w";
    scope.emplace_back("w", NaiveType::kInteger);
  } else if (dice == 2) {
    with.distinct = true;
    if (last != "n0") {
      keep(ExpressionDraw::Variable(last), last);
      scope.emplace_back(last, NaiveType::kNode);
    }
  } else if (dice == 3) {
    const bool down = rng_.Chance(1, 2);
    const uint64_t which = rng_.Below(3);
    const char* by = which == 0 ? "f" : which == 1 ? "s" : "x";
    with.order.emplace_back(ExpressionDraw::Property("n0", by), down);
    with.order.emplace_back(ExpressionDraw::Property("n0", "k"), !down);
    with.skip = rng_.Below(2);
    with.limit = 1 + rng_.Below(6);
    with.window_by_parameter = rng_.Chance(1, 3);
  } else {
    keep(ExpressionDraw::Property("n0", "a"), "w");
    with.items.emplace_back().aggregate = Aggregate::kCollect;
    with.items.back().of = ExpressionDraw::Property(last, "k");
    with.items.back().name = kBag;
    scope = {{"w", NaiveType::kInteger}};
  }
  scope_ = std::move(scope);
  whole_ = Names(NaiveType::kNode);
  trails_.clear();
  if (dice == 4) whole_ = {kBag};
  if (rng_.Chance(1, 2)) {
    Expression bound = draw_.Value(NaiveValue::Of(rng_.Between(0, 3)));
    with.where = dice < 2 ? ExpressionDraw::Call(
                                "($0 >= $1)", Both(ExpressionDraw::Variable("w"), std::move(bound)))
                          : Where(false);
  }
  clauses->push_back(std::move(with));
  if (dice < 4) return;
  scope_.emplace_back("u", NaiveType::kInteger);
  clauses->push_back(UnwindAs(ExpressionDraw::Variable(kBag), "u"));
}

// Mostly fewer than a node has relationships.
uint64_t StatementDraw::FewRows() { return rng_.Chance(1, 2) ? 1 : rng_.Below(7); }

// How many rows a window leaves is the same in any order. Mostly nothing is asked of the last
// node, so that each relationship is a row and no more of them need be read; else some are
// passed over, and more of them are needed.
StatementDraw::Clauses StatementDraw::CountWindow() {
  NaiveClause match;
  NaivePattern& chain = match.patterns.emplace_back();
  chain.places.push_back(rng_.Chance(2, 3) ? PlaceAt("n0", SomeK()) : Place("n0", true));
  const uint64_t hops = 1 + rng_.Below(2);
  for (uint64_t i = 0; i < hops; ++i) {
    chain.hops.push_back(draw_.DrawHop());
    chain.places.emplace_back();
  }
  const uint64_t asked = rng_.Below(9);
  if (asked < 2) chain.places.back().name = "n0";
  if (asked == 2) chain.places.back().tests.push_back(LabelTest());
  if (asked == 3 || asked == 4) {
    chain.places.back().name = "n1";
    scope_ = {{"n1", NaiveType::kNode}};
    match.where = Simple();
  }
  NaiveClause with = WithOnly("n0");
  if (rng_.Chance(1, 2)) with.skip = rng_.Below(4);
  with.limit = FewRows();
  with.window_by_parameter = rng_.Chance(1, 3);
  return {std::move(match), std::move(with), Projection(Kind::kReturn, {CountRows()})};
}

StatementDraw::Clauses StatementDraw::ReadClauses() {
  Clauses clauses;
  const bool unwinds = rng_.Chance(1, 8);
  const bool more = rng_.Chance(1, 4);
  if (unwinds) {
    NaiveList list;
    const uint64_t items = 1 + rng_.Below(6);
    for (uint64_t i = 0; i < items; ++i) {
      list.push_back(rng_.Chance(1, 6) ? NaiveValue() : NaiveValue::Of(AnyK()));
    }
    clauses.push_back(UnwindAs(draw_.Value(NaiveValue::List(std::move(list))), "u"));
    scope_.emplace_back("u", NaiveType::kInteger);
  }
  NaiveClause match = MatchChain(rng_.Below(more ? 3 : 4));
  if (unwinds) match.patterns[0].places[0] = PlaceAt("n0", ExpressionDraw::Variable("u"));
  if (rng_.Chance(3, 4)) match.where = Where(true);
  clauses.push_back(std::move(match));
  if (rng_.Chance(1, 12)) {
    // Of those that have none there is no row.
    clauses.push_back(UnwindAs(ExpressionDraw::Property("n0", "l"), "u1"));
    scope_.emplace_back("u1", NaiveType::kInteger);
  }
  const bool with = rng_.Chance(1, 4);
  if (more && !with) clauses.push_back(MatchMore());
  if (with && rng_.Chance(1, 4)) {
    AddRenamed(&clauses);
  } else if (with) {
    AddWith(&clauses);
  }
  if (more && with && !Names(NaiveType::kNode).empty()) clauses.push_back(MatchMore());
  return clauses;
}

void StatementDraw::ReadUnion() {
  s_.query.union_all = rng_.Chance(1, 2);
  NaiveType type = AnyScalar();
  s_.loose = true;
  for (int part = 0; part < 2; ++part) {
    scope_.clear();
    Clauses clauses;
    clauses.push_back(MatchChain(rng_.Below(2)));
    clauses.back().where = Simple();
    NaiveClause all = Projection(Kind::kReturn, {Column(draw_.Draw(type, 2, false))});
    all.distinct = rng_.Chance(1, 2);
    clauses.push_back(std::move(all));
    s_.query.parts.push_back(std::move(clauses));
  }
  s_.columns = {"c0"};
}

// What leads to a node that is known: it is looked for from there, and told from its other end.
StatementDraw::Clauses StatementDraw::TrailTo() {
  NaiveClause match;
  NaivePattern& chain = match.patterns.emplace_back();
  chain.places.push_back(Place("n0", rng_.Chance(1, 2)));
  chain.places.push_back(PlaceAt("n1", SomeK()));
  Hop hop = draw_.DrawHop();
  hop.name = "r0";
  hop.stretched = stretched_ = true;
  hop.least = 1 + rng_.Below(2);
  hop.most = hop.least + 1;
  chain.hops.push_back(std::move(hop));
  if (rng_.Chance(1, 2)) chain.path = "p";
  Bind(match);
  return {std::move(match), ReturnAll()};
}

// How many rows it has does not depend on their order: a window needs none, and what is below
// it may end early.
void StatementDraw::AskHowMany() {
  const bool whether = s_.query.parts.size() > 1 || rng_.Chance(1, 3);
  s_.asks = whether ? Statement::Asks::kWhetherAny : Statement::Asks::kHowMany;
  s_.columns = {"c0"};
  s_.in_order = false;
  s_.bags.clear();
  NaiveClause& last = s_.query.parts.back().back();
  if (s_.query.parts.size() > 1 || rng_.Chance(1, 4)) return;
  last.order.clear();
  if (rng_.Chance(1, 2)) last.limit = FewRows();
}

Statement StatementDraw::Read() {
  const bool how_many = rng_.Chance(1, 10);
  DrawRead();
  if (how_many) AskHowMany();
  return std::move(s_);
}

void StatementDraw::DrawRead() {
  const uint64_t dice = rng_.Below(30);
  if (dice < 2) return ReadUnion();
  if (dice < 5) return Finish(dice == 4 ? TrailTo() : CountWindow());
  Clauses clauses = ReadClauses();
  clauses.push_back(Return());
  Finish(std::move(clauses));
}

namespace {

// Whatever it would do, nothing of it is there afterwards.
void AskForPlan(Statement* statement) {
  statement->explained = true;
  statement->writes = false;
  statement->nodes = statement->edges = 0;
  statement->columns = {"plan"};
}

}  // namespace

Statement DrawStatement(const StatementPlace& place, Random& rng) {
  const uint64_t dice = rng.Below(100);
  const uint64_t spelling = rng.Chance(1, 2) ? 1 + rng.Below(1u << 30) : 0;
  StatementDraw draw(place, rng);
  // Something has to be there first.
  const bool reads = place.next_k > 3 && dice < 55;
  Statement statement = !reads ? draw.Write() : dice < 3 ? draw.Refused() : draw.Read();
  if (statement.refused.empty() && rng.Chance(1, 50)) AskForPlan(&statement);
  statement.spelling = spelling;
  return statement;
}

Statement DrawQuestion(const StatementPlace& place, Random& rng) {
  const uint64_t spelling = rng.Chance(1, 2) ? 1 + rng.Below(1u << 30) : 0;
  Statement statement = StatementDraw(place, rng).Read();
  statement.spelling = spelling;
  return statement;
}

}  // namespace graphdb::sim
