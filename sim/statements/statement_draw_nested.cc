// Statements with CALL { }, FOREACH, shortest paths and searches for reachable nodes.
#include <iterator>
#include <utility>

#include "sim/statements/statement_draw.h"
#include "sim/statements/statement_parts.h"

namespace graphdb::sim {
namespace {

using Kind = NaiveClause::Kind;
using Aggregate = NaiveItem::Aggregate;

constexpr uint64_t kStepsMax = 4;  // of a path whose trails the reference model lists

Expression NumberOf(const char* node) { return ExpressionDraw::Property(node, "k"); }

NaiveClause Nested(Kind kind, std::vector<NaiveClause> body) {
  NaiveClause clause = ClauseOf(kind);
  clause.body.parts.push_back(std::move(body));
  return clause;
}

// Moves the MERGE of n0 that follows an UNWIND of u into a subquery. Each run of that must find the
// node that an earlier one has created, and see what that has set.
std::vector<NaiveClause> MergeInSubquery(std::vector<NaiveClause> clauses) {
  std::vector<NaiveClause> body = {clauses[1]};
  if (clauses.size() > 2) body.emplace_back(WithOnly("n0")).kind = Kind::kReturn;
  clauses[1] = Nested(Kind::kCall, std::move(body));
  clauses[1].imports = {"u"};
  return clauses;
}

NaiveClause Foreach(std::string item, Expression list, std::vector<NaiveClause> body) {
  NaiveClause loop = Nested(Kind::kForeach, std::move(body));
  loop.name = std::move(item);
  loop.list = std::move(list);
  return loop;
}

// The result depends on the order of the items, and on whether each sees the write before it.
NaiveClause Accumulate(const char* node, const char* item) {
  Expression rest = ExpressionDraw::Call("($0 % 3)", {ExpressionDraw::Property(node, "a")});
  return SetClause({Assignment(
      node, "a",
      ExpressionDraw::Call("($0 - $1)", Both(std::move(rest), ExpressionDraw::Variable(item))))});
}

}  // namespace

NaiveClause StatementDraw::MatchSome(const char* name) {
  NaivePlace place = rng_.Chance(1, 3) ? PlaceAt(name, SomeK()) : Place(name, true);
  NaiveClause match = ClauseOf(Kind::kMatch, Alone(std::move(place)));
  const bool filters = match.patterns[0].places[0].properties.empty() && rng_.Chance(2, 3);
  Bind(match);
  if (filters) match.where = Simple();
  return match;
}

// ---- paths

Expression StatementDraw::PathCondition() {
  static constexpr const char* kOperators[] = {"($0 < $1)", "($0 <= $1)", "($0 > $1)", "($0 >= $1)",
                                               "($0 = $1)"};
  const Expression path = ExpressionDraw::Variable("p");
  const char* const comparison = kOperators[rng_.Below(std::size(kOperators))];
  if (rng_.Chance(1, 3)) {
    Expression length = ExpressionDraw::Call("length($0)", {path});
    Expression bound = draw_.Value(NaiveValue::Of(rng_.Between(1, 3)));
    return ExpressionDraw::Call(comparison, Both(std::move(length), std::move(bound)));
  }
  const bool of_nodes = rng_.Chance(1, 2);
  Expression list;
  list.kind = Expression::Kind::kCall;
  list.function = of_nodes ? &NaiveNodesOfPath() : &NaiveEdgesOfPath();
  list.args = {path};
  Expression each;
  each.kind = Expression::Kind::kEach;
  each.each = static_cast<Expression::Each>(rng_.Between(
      static_cast<int>(Expression::Each::kAll), static_cast<int>(Expression::Each::kNone)));
  each.name = "step";
  // Most elements pass, so that paths remain.
  Expression number = ExpressionDraw::Property("step", of_nodes ? "k" : "e");
  if (rng_.Chance(1, 6)) number.name = "a";
  Expression rest = ExpressionDraw::Call("($0 % -4)", {std::move(number)});
  Expression excluded = draw_.Value(NaiveValue::Of(rng_.Between(0, 3)));
  const char* const test = each.each == Expression::Each::kAll ? "($0 <> $1)" : "($0 = $1)";
  each.args = {list, ExpressionDraw::Call(test, Both(std::move(rest), std::move(excluded)))};
  return each;
}

Hop StatementDraw::LongHop() {
  Hop hop = draw_.DrawHop();
  if (rng_.Chance(1, 2)) hop.types.clear();
  if (rng_.Chance(1, 3)) hop.direction = Hop::Direction::kBoth;
  if (rng_.Chance(1, 12)) hop.properties["a"] = draw_.DrawValue(NaiveType::kInteger);
  hop.stretched = true;
  hop.least = rng_.Chance(1, 4) ? 0 : 1;
  hop.most = rng_.Chance(1, 3) ? Hop::kEndless : 1 + rng_.Below(kStepsMax);
  // A plain plan would list every trail.
  s_.needs_optimizer = hop.most == Hop::kEndless;
  return hop;
}

StatementDraw::Clauses StatementDraw::ShortestPaths() {
  // The first nodes of a graph have the most relationships.
  const int64_t k = rng_.Chance(1, 2) ? rng_.Between(1, 10) : AnyK();
  NaivePlace from = PlaceAt("n0", draw_.Value(NaiveValue::Of(k)));
  NaivePlace to = Place("n1", true);
  if (rng_.Chance(1, 2)) std::swap(from, to);
  Clauses clauses;
  const bool bound_before = rng_.Chance(1, 2);
  if (bound_before) {
    clauses.push_back(ClauseOf(Kind::kMatch, Alone(std::exchange(from, Named(from.name)))));
    clauses[0].patterns.push_back(Alone(std::exchange(to, Named(to.name))));
  }
  const Kind kind = bound_before && rng_.Chance(1, 3) ? Kind::kOptionalMatch : Kind::kMatch;
  NaiveClause match = ClauseOf(kind, Between(std::move(from), LongHop(), std::move(to)));
  NaivePattern& pattern = match.patterns[0];
  const bool all = rng_.Chance(1, 2);
  pattern.shortest = all ? NaivePattern::Shortest::kAll : NaivePattern::Shortest::kOne;
  pattern.path = "p";
  if (!s_.needs_optimizer && rng_.Chance(2, 3)) match.where = PathCondition();
  const Expression path = ExpressionDraw::Variable("p");
  std::vector<NaiveItem> items = {Column(NumberOf("n0")), Column(NumberOf("n1")),
                                  Column(ExpressionDraw::Call("length($0)", {path}))};
  const uint64_t shown = rng_.Below(4);
  if (shown == 0) items.pop_back();
  if (all && shown == 1) items.push_back(Column(path));
  if (all && shown == 2) {
    pattern.hops[0].name = "r0";
    items.push_back(Column(ExpressionDraw::Variable("r0")));
  }
  clauses.push_back(std::move(match));
  clauses.push_back(Projection(Kind::kReturn, std::move(items)));
  return clauses;
}

// Only the distinct ends matter, so the engine visits each node once.
StatementDraw::Clauses StatementDraw::Reachable() {
  Clauses clauses = {MatchSome("n0")};
  Hop hop = LongHop();
  hop.ends_only = s_.needs_optimizer;
  const uint64_t dice = rng_.Below(6);
  const char* const end = dice == 0 ? "n0" : "n1";
  if (dice == 1) clauses.push_back(ClauseOf(Kind::kMatch, Alone(PlaceAt("n1", SomeK()))));
  clauses.push_back(ClauseOf(Kind::kMatch, Between(Named("n0"), std::move(hop), Named(end))));
  NaiveClause result = Projection(Kind::kReturn, {Column(NumberOf("n0")), Column(NumberOf(end))});
  if (rng_.Chance(1, 3)) result.items[1].aggregate = Aggregate::kCount;
  result.items[1].distinct = result.items[1].aggregate == Aggregate::kCount;
  result.distinct = !result.items[1].distinct;
  clauses.push_back(std::move(result));
  return clauses;
}

// ---- CALL

// A query with one integer column, d0. If it is correlated, it begins at the node n0.
StatementDraw::Clauses StatementDraw::SubqueryPart(bool correlated) {
  ExpressionDraw::Scope outer = std::exchange(scope_, {{"o1", NaiveType::kNode}});
  NaiveClause match = ClauseOf(Kind::kMatch, Alone(Place("o1", true)));
  if (correlated && rng_.Chance(2, 3)) {
    match.patterns = {Between(Named("n0"), draw_.DrawHop(), Named("o1"))};
  } else if (correlated) {
    match.patterns[0].places[0].properties = {{"a", ExpressionDraw::Property("n0", "a")}};
  }
  if (!correlated || rng_.Chance(1, 3)) match.where = Simple();
  const uint64_t dice = rng_.Below(correlated ? 6 : 4);
  NaiveItem item = Column(rng_.Chance(1, 2) ? NumberOf("o1") : ExpressionDraw::Property("o1", "a"));
  if (dice == 0) item = CountRows();
  if (dice == 1) item.aggregate = Aggregate::kMax;
  NaiveClause result = Projection(Kind::kReturn, {std::move(item)}, "d");
  if (dice == 2 || dice == 3) {
    result.order.emplace_back(ExpressionDraw::Variable("d0"), dice == 2);
    result.limit = 1 + rng_.Below(2);
  }
  result.distinct = dice > 1 && rng_.Chance(1, 3);
  scope_ = std::move(outer);
  return {std::move(match), std::move(result)};
}

StatementDraw::Clauses StatementDraw::CallReading() {
  Clauses clauses = {MatchSome("n0")};
  const bool correlated = rng_.Chance(3, 4);
  const Kind kind = rng_.Chance(1, 3) ? Kind::kOptionalCall : Kind::kCall;
  NaiveClause call = Nested(kind, SubqueryPart(correlated));
  if (correlated) call.imports = {"n0"};
  if (rng_.Chance(1, 3)) {
    call.body.parts.push_back(SubqueryPart(correlated));
    call.body.union_all = rng_.Chance(1, 2);
  }
  clauses.push_back(std::move(call));
  scope_.emplace_back("d0", NaiveType::kInteger);
  const uint64_t dice = rng_.Below(4);
  std::vector<NaiveItem> items = {Column(NumberOf("n0")), Column(ExpressionDraw::Variable("d0"))};
  if (dice == 0) {
    clauses.emplace_back(WithOnly("d0")).limit = FewRows();
    items = {CountRows()};
  }
  clauses.push_back(dice == 1 ? Return() : Projection(Kind::kReturn, std::move(items)));
  return clauses;
}

// Each run creates a node, and counts it together with those of the runs before it.
StatementDraw::Clauses StatementDraw::CallCreating() {
  NaivePlace made = PlaceAt("g", ExpressionDraw::Variable("u"));
  made.properties.emplace_back("a", draw_.Value(draw_.DrawValue(NaiveType::kInteger)));
  NaivePlace alike = Place("o1", true);
  alike.properties = {{"a", ExpressionDraw::Property("g", "a")}};
  NaiveClause call = Nested(Kind::kCall, {ClauseOf(Kind::kCreate, Alone(std::move(made))),
                                          WithOnly("g"), ClauseOf(Kind::kMatch, Alone(alike)),
                                          Projection(Kind::kReturn, {CountRows()}, "d")});
  call.imports = {"u"};
  return {UnwindAs(NewNumbers(), "u"), std::move(call),
          Projection(Kind::kReturn, {Column(ExpressionDraw::Variable("u")),
                                     Column(ExpressionDraw::Variable("d0"))})};
}

// A subquery without columns keeps each row, however many rows its body has.
StatementDraw::Clauses StatementDraw::CallUnit() {
  if (rng_.Chance(1, 3)) return MergeInSubquery(MergeNode());
  Clauses clauses = {MatchSome("n0")};
  Clauses body;
  const bool of_neighbors = rng_.Chance(1, 2);
  if (of_neighbors)
    body.push_back(ClauseOf(Kind::kMatch, Between(Named("n0"), draw_.DrawHop(), Named("o1"))));
  body.push_back(SetClause(Sets(of_neighbors ? "o1" : "n0", false, false)));
  clauses.emplace_back(Nested(Kind::kCall, std::move(body))).imports = {"n0"};
  AddTail(true, &clauses);
  return clauses;
}

// ---- FOREACH

Expression StatementDraw::NewNumbers() {
  NaiveList numbers;
  for (uint64_t left = 1 + rng_.Below(3); left > 0; --left) {
    numbers.push_back(NaiveValue::Of(NextK()));
  }
  return draw_.Value(NaiveValue::List(std::move(numbers)));
}

StatementDraw::Clauses StatementDraw::ForeachWriting() {
  const uint64_t dice = rng_.Below(5);
  Clauses clauses;
  if (dice == 0) {
    const Kind kind = rng_.Chance(1, 2) ? Kind::kCreate : Kind::kMerge;
    Clauses body = {ClauseOf(kind, Alone(PlaceAt("g", ExpressionDraw::Variable("u")))),
                    SetClause(Sets("g", false, false))};
    clauses.push_back(Foreach("u", NewNumbers(), std::move(body)));
  } else if (dice == 1) {
    clauses.push_back(MatchSome("n0"));
    clauses.push_back(Projection(
        Kind::kWith, {Column(ExpressionDraw::Variable("n0"), Aggregate::kCollect)}, "found"));
    clauses.push_back(
        Foreach("g", ExpressionDraw::Variable("found0"), {SetClause(Sets("g", false, false))}));
  } else {
    clauses.push_back(MatchSome("n0"));
    Clauses body = {Accumulate("n0", "u")};
    if (dice == 2) {
      const Expression inner = draw_.Value(draw_.DrawValue(NaiveType::kIntegers));
      body.push_back(Foreach("u1", inner, {Accumulate("n0", "u1")}));
    }
    const Expression list = dice == 3 ? ExpressionDraw::Property("n0", "l")
                                      : draw_.Value(draw_.DrawValue(NaiveType::kIntegers));
    clauses.push_back(Foreach("u", list, std::move(body)));
  }
  AddTail(dice > 1, &clauses);
  return clauses;
}

Statement StatementDraw::ReadNested() {
  const uint64_t dice = rng_.Below(12);
  if (dice < 8) {
    Finish(dice < 3 ? ShortestPaths() : dice < 5 ? Reachable() : CallReading());
    return std::move(s_);
  }
  // The shards compute what directly follows a scan, unless it contains a pattern.
  NaiveClause scan = ClauseOf(Kind::kMatch, Alone(Place("n0", true)));
  Bind(scan);
  if (rng_.Chance(2, 3)) scan.where = Where(false);
  Finish({std::move(scan), Return()});
  return std::move(s_);
}

Statement StatementDraw::WriteNested() {
  s_.writes = true;
  const uint64_t dice = rng_.Below(6);
  Finish(dice == 0 ? CallCreating() : dice < 3 ? CallUnit() : ForeachWriting());
  return std::move(s_);
}

}  // namespace graphdb::sim
