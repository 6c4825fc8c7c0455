// Statements as they are drawn: patterns, conditions and projections.
#include "sim/statements/statement_draw.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"

namespace graphdb::sim {

using Kind = NaiveClause::Kind;
using Aggregate = NaiveItem::Aggregate;

namespace {

constexpr int64_t kValues = 6;

}  // namespace

std::vector<Expression> Both(Expression a, Expression b) {
  std::vector<Expression> both;
  both.push_back(std::move(a));
  both.push_back(std::move(b));
  return both;
}

// ---- patterns and conditions

int64_t StatementDraw::AnyK() { return rng_.Between(1, std::max<int64_t>(1, place_.next_k - 1)); }

Expression StatementDraw::SomeK() { return draw_.Value(NaiveValue::Of(AnyK())); }

NaivePlace StatementDraw::Place(std::string name, bool labelled) {
  NaivePlace place;
  place.name = std::move(name);
  if (labelled) place.labels.push_back(place_.label);
  if (rng_.Chance(1, 12)) place.labels.push_back("X");
  if (rng_.Chance(1, 8)) place.tests.push_back(LabelTest());
  const uint64_t dice = rng_.Below(16);
  if (dice == 0) place.properties.emplace_back("k", SomeK());
  if (dice == 1) {
    place.properties.emplace_back("a", draw_.Value(draw_.DrawValue(NaiveType::kInteger)));
  }
  // Nothing is equal to null, not even what isn't there.
  if (dice == 2 && rng_.Chance(1, 2)) {
    place.properties.emplace_back("x", draw_.Value(NaiveValue()));
  }
  return place;
}

NaiveLabelTest StatementDraw::LabelTest() {
  NaiveLabelTest test;
  test.none = rng_.Chance(2, 3);
  test.of = {rng_.Chance(1, 2) ? "X" : "Y"};
  if (!test.none || rng_.Chance(1, 3)) test.of = {"X", "Y"};
  return test;
}

NaivePlace StatementDraw::PlaceAt(std::string name, Expression k) {
  NaivePlace place;
  place.name = std::move(name);
  place.labels.push_back(place_.label);
  place.properties.emplace_back("k", std::move(k));
  return place;
}

// From none to three steps, or, along a track, to its end.
void StatementDraw::Stretch(Hop* hop) {
  hop->stretched = stretched_ = true;
  hop->least = rng_.Below(3);
  hop->most = hop->least + rng_.Below(2);
  if (!rng_.Chance(1, 3)) return;
  hop->types = {kTrack};
  hop->most = Hop::kEndless;
}

// n0 to n1 to n2 ..., by r0, r1, ...
NaiveClause StatementDraw::MatchChain(uint64_t hops) {
  NaiveClause match;
  NaivePattern& chain = match.patterns.emplace_back();
  chain.places.push_back(Place("n0", true));
  const uint64_t stretched = rng_.Chance(1, 3) ? rng_.Below(hops + 1) : hops;
  for (uint64_t i = 0; i < hops; ++i) {
    Hop hop = draw_.DrawHop();
    if (rng_.Chance(2, 3)) hop.name = absl::StrCat("r", i);
    if (i == stretched && !stretched_) Stretch(&hop);
    if (rng_.Chance(1, 10)) hop.properties["a"] = draw_.DrawValue(NaiveType::kInteger);
    chain.hops.push_back(std::move(hop));
    const bool circle = i > 0 && i + 1 == hops && rng_.Chance(1, 5);
    const bool labelled = rng_.Chance(1, 2);
    NaivePlace place = Place(absl::StrCat("n", i + 1), labelled);
    if (circle) place = NaivePlace();
    if (circle) place.name = "n0";
    // An end that is known: it is looked for from there, and a trail is found backwards.
    const bool known = i + 1 == hops && rng_.Chance(i == stretched ? 3 : 1, 8);
    if (!circle && known) place = PlaceAt(place.name, SomeK());
    chain.places.push_back(std::move(place));
  }
  if (hops > 0 && rng_.Chance(1, 5)) chain.path = "p";
  // One that writes may come later, when an id no longer belongs to the name.
  if (!s_.writes && !place_.ids.empty() && rng_.Chance(1, 6)) {
    const uint64_t count = 1 + rng_.Below(3);
    for (uint64_t i = 0; i < count; ++i) {
      auto known = place_.ids.begin();
      std::advance(known, static_cast<int64_t>(rng_.Below(place_.ids.size())));
      match.among.push_back(*known);
    }
  }
  if (rng_.Chance(1, 16)) match.patterns.emplace_back().places.push_back(PlaceAt("z", SomeK()));
  if ((hops == 1 || hops == 2) && !stretched_ && rng_.Chance(1, 8)) AddFork(&match);
  Bind(match);
  return match;
}

// Another way from a node of the first: no relationship is in both.
void StatementDraw::AddFork(NaiveClause* match) {
  const std::vector<NaivePlace>& places = match->patterns[0].places;
  NaivePattern fork;
  fork.places.resize(2);
  fork.places[0].name = places[rng_.Below(places.size())].name;
  fork.places[1].name = "z1";
  fork.hops.push_back(draw_.DrawHop());
  if (rng_.Chance(1, 2)) fork.hops[0].name = "q1";
  match->patterns.push_back(std::move(fork));
}

// The trail of an earlier clause once more, from any node that is bound.
bool StatementDraw::MatchAgain(NaivePattern* chain) {
  const std::vector<std::string> nodes = Names(NaiveType::kNode);
  if (trails_.empty() || !rng_.Chance(1, 3)) return false;
  Hop hop;
  hop.name = trails_.back();
  hop.direction = static_cast<Hop::Direction>(rng_.Below(3));
  hop.stretched = true;
  hop.least = rng_.Below(2);
  hop.most = 3;
  chain->places.resize(2);
  chain->places[0].name = nodes[rng_.Below(nodes.size())];
  chain->places[1].name = "o1";
  chain->hops.push_back(std::move(hop));
  return true;
}

// From a node that is bound, along another relationship or one that is bound as well.
NaiveClause StatementDraw::MatchMore() {
  NaiveClause match;
  match.kind = rng_.Chance(2, 3) ? Kind::kOptionalMatch : Kind::kMatch;
  NaivePattern& chain = match.patterns.emplace_back();
  if (MatchAgain(&chain)) {
    Bind(match);
    return match;
  }
  const std::vector<std::string> nodes = Names(NaiveType::kNode);
  const std::vector<std::string> edges = Names(NaiveType::kEdge);
  Hop hop = draw_.DrawHop();
  const bool again = !edges.empty() && rng_.Chance(1, 3);
  hop.name = again ? edges[rng_.Below(edges.size())] : "q";
  chain.places.emplace_back().name = nodes[rng_.Below(nodes.size())];
  if (again && rng_.Chance(2, 3)) chain.places[0].name = "o0";
  if (!again && !stretched_ && rng_.Chance(1, 4)) Stretch(&hop);
  chain.hops.push_back(std::move(hop));
  const bool to_bound = rng_.Chance(1, 6);
  // From a node to itself, by what is bound: only loops are.
  const bool loop = again && rng_.Chance(1, 4);
  const std::string begin = chain.places[0].name;
  chain.places.emplace_back().name = loop       ? begin
                                     : to_bound ? nodes[rng_.Below(nodes.size())]
                                                : "o1";
  // What is bound may as well stand at the end.
  if (rng_.Chance(1, 3)) std::swap(chain.places[0], chain.places[1]);
  // What is bound is one of those that don't come again in the clause.
  if (again && rng_.Chance(1, 2)) {
    chain.hops.push_back(draw_.DrawHop());
    chain.places.emplace_back().name = "o2";
  }
  Bind(match);
  if (rng_.Chance(1, 2)) match.where = Simple();
  return match;
}

void StatementDraw::Bind(const NaiveClause& match) {
  const auto bind = [&](const std::string& name, NaiveType type) {
    const auto known = [&name](const auto& entry) { return entry.first == name; };
    if (name.empty() || std::any_of(scope_.begin(), scope_.end(), known)) return;
    scope_.emplace_back(name, type);
    whole_.push_back(name);
  };
  for (const NaivePattern& pattern : match.patterns) {
    for (const NaivePlace& place : pattern.places) bind(place.name, NaiveType::kNode);
    for (const Hop& hop : pattern.hops) {
      if (!hop.stretched) bind(hop.name, NaiveType::kEdge);
      const bool trail = hop.stretched && !hop.name.empty();
      if (!trail || std::count(trails_.begin(), trails_.end(), hop.name) > 0) continue;
      whole_.push_back(hop.name);
      trails_.push_back(hop.name);
    }
    bind(pattern.path, NaiveType::kPath);
  }
}

std::vector<std::string> StatementDraw::Names(NaiveType type) const {
  std::vector<std::string> names;
  for (const auto& [name, its] : scope_) {
    if (its == type) names.push_back(name);
  }
  return names;
}

// A comparison that often holds.
Expression StatementDraw::Simple() {
  static constexpr const char* kOps[] = {"($0 = $1)", "($0 < $1)", "($0 >= $1)", "(NOT $0 = $1)"};
  const std::vector<std::string> nodes = Names(NaiveType::kNode);
  const std::vector<std::string> edges = Names(NaiveType::kEdge);
  if (nodes.empty() && edges.empty()) return draw_.Draw(NaiveType::kBoolean, 2, false);
  const bool of_edge = nodes.empty() || (!edges.empty() && rng_.Chance(1, 5));
  const std::vector<std::string>& of = of_edge ? edges : nodes;
  const std::string& name = of[rng_.Below(of.size())];
  const bool by_name = !of_edge && rng_.Chance(1, 4);
  const char* property = by_name ? "k" : rng_.Chance(1, 2) ? "a" : "b";
  const int64_t value = by_name ? AnyK() : rng_.Between(0, kValues - 1);
  const char* op = kOps[rng_.Below(std::size(kOps))];
  return ExpressionDraw::Call(
      op, Both(ExpressionDraw::Property(name, property), draw_.Value(NaiveValue::Of(value))));
}

Expression StatementDraw::Where(bool patterns) {
  const uint64_t dice = rng_.Below(12);
  const std::vector<std::string> nodes = Names(NaiveType::kNode);
  if (patterns && dice == 0 && !nodes.empty()) {
    return draw_.DrawPattern(nodes[rng_.Below(nodes.size())]);
  }
  if (dice < 4) return draw_.Draw(NaiveType::kBoolean, 3, patterns);
  if (dice < 7) return Simple();
  Expression first = Simple();
  Expression second = dice < 10 ? draw_.Draw(NaiveType::kBoolean, 2, patterns) : Simple();
  return ExpressionDraw::Call(rng_.Chance(2, 3) ? "($0 AND $1)" : "($0 OR $1)",
                              Both(std::move(first), std::move(second)));
}

// ---- projections

NaiveType StatementDraw::AnyScalar() {
  static constexpr NaiveType kScalars[] = {
      NaiveType::kInteger, NaiveType::kInteger,  NaiveType::kFloat, NaiveType::kText,
      NaiveType::kBoolean, NaiveType::kIntegers, NaiveType::kAny};
  return kScalars[rng_.Below(std::size(kScalars))];
}

NaiveItem StatementDraw::Item(Expression of) {
  NaiveItem item;
  item.of = std::move(of);
  return item;
}

NaiveItem StatementDraw::ScalarItem(bool patterns) {
  // Values of all kinds side by side: they have an order too.
  const std::vector<std::string> nodes = Names(NaiveType::kNode);
  if (!nodes.empty() && rng_.Chance(1, 5)) {
    s_.loose = true;
    return Item(ExpressionDraw::Property(nodes[rng_.Below(nodes.size())], "x"));
  }
  const NaiveType type = AnyScalar();
  if (type == NaiveType::kAny) s_.loose = true;
  return Item(draw_.Draw(type, 3, patterns));
}

NaiveItem StatementDraw::AggregateItem() {
  static constexpr double kFractions[] = {0, 0.1, 0.25, 0.5, 0.75, 1};
  NaiveItem item;
  item.aggregate = static_cast<Aggregate>(
      rng_.Between(static_cast<int>(Aggregate::kRows), static_cast<int>(Aggregate::kNearest)));
  if (item.aggregate == Aggregate::kRows) return item;
  const std::vector<std::string> paths = Names(NaiveType::kPath);
  if (!paths.empty() && rng_.Chance(1, 3)) {
    item.aggregate = Aggregate::kCount;
    item.distinct = rng_.Chance(2, 3);
    item.of = ExpressionDraw::Variable(paths[rng_.Below(paths.size())]);
    return item;
  }
  item.fraction = kFractions[rng_.Below(std::size(kFractions))];
  item.distinct = rng_.Chance(1, 3);
  const bool of_anything = item.aggregate == Aggregate::kCount ||
                           item.aggregate == Aggregate::kMin || item.aggregate == Aggregate::kMax ||
                           item.aggregate == Aggregate::kCollect;
  if (of_anything && rng_.Chance(1, 3)) {
    s_.loose = true;
    item.of = draw_.Draw(NaiveType::kAny, 1, true);
    return item;
  }
  const std::vector<std::string> nodes = Names(NaiveType::kNode);
  if (!nodes.empty() && rng_.Chance(1, 4)) {
    DrawMixed(nodes[rng_.Below(nodes.size())], &item);
    return item;
  }
  const bool halves = !nodes.empty() && rng_.Chance(1, 3);
  // Of floats only properties: their sums are exact.
  item.of = halves ? ExpressionDraw::Property(nodes[rng_.Below(nodes.size())], "f")
                   : draw_.Draw(NaiveType::kInteger, 1, true);
  return item;
}

// Of integers and floats side by side.
void StatementDraw::DrawMixed(const std::string& node, NaiveItem* item) {
  s_.loose = true;
  std::vector<Expression> args;
  args.push_back(Simple());
  args.push_back(ExpressionDraw::Property(node, "a"));
  args.push_back(ExpressionDraw::Property(node, "f"));
  item->of = ExpressionDraw::Call("CASE WHEN $0 THEN $1 ELSE $2 END", std::move(args));
}

// By what is the same however it is added up, then by the keys, which no two groups share.
void StatementDraw::SortGroups(NaiveClause* projection) {
  for (const bool keys : {false, true}) {
    for (const NaiveItem& item : projection->items) {
      const bool exact = item.aggregate == Aggregate::kRows ||
                         item.aggregate == Aggregate::kCount || item.aggregate == Aggregate::kMin ||
                         item.aggregate == Aggregate::kMax;
      const bool key = item.aggregate == Aggregate::kNone;
      if (keys ? !key : !exact) continue;
      const bool down = rng_.Chance(1, 2);
      projection->order.emplace_back(ExpressionDraw::Variable(item.name), down);
    }
  }
}

// By all columns, so that it does not matter which of equal rows comes first.
void StatementDraw::Sort(NaiveClause* projection) {
  const bool sees_before = !projection->distinct && rng_.Chance(1, 3);
  if (sees_before) {
    const bool down = rng_.Chance(1, 2);
    projection->order.emplace_back(draw_.Draw(NaiveType::kInteger, 1, false), down);
  }
  for (const NaiveItem& item : projection->items) {
    const bool down = rng_.Chance(1, 2);
    projection->order.emplace_back(ExpressionDraw::Variable(item.name), down);
  }
}

// Rows in order, and a window of them.
NaiveClause StatementDraw::ReturnWindow() {
  NaiveClause clause;
  const uint64_t items = 1 + rng_.Below(3);
  for (uint64_t i = 0; i < items; ++i) clause.items.push_back(ScalarItem(false));
  clause.distinct = rng_.Chance(1, 2);
  return clause;
}

// One of the keys stands beside a count, in one column.
void StatementDraw::AddKey(const Expression& key, NaiveItem* call) {
  const bool counts = call->aggregate == Aggregate::kRows || call->aggregate == Aggregate::kCount;
  const bool integer = key.kind == Expression::Kind::kProperty && key.name == "a";
  if (counts && integer) call->beside = key;
}

NaiveClause StatementDraw::ReturnGroups() {
  NaiveClause clause;
  const uint64_t keys = rng_.Below(3);
  for (uint64_t i = 0; i < keys; ++i) {
    const std::vector<std::string> nodes = Names(NaiveType::kNode);
    const bool simple = !nodes.empty() && rng_.Chance(1, 2);
    clause.items.push_back(
        simple ? Item(ExpressionDraw::Property(nodes[rng_.Below(nodes.size())], "a"))
               : ScalarItem(true));
  }
  const uint64_t calls = 1 + rng_.Below(3);
  for (uint64_t i = 0; i < calls; ++i) clause.items.push_back(AggregateItem());
  if (keys > 0) AddKey(clause.items[rng_.Below(keys)].of, &clause.items[keys]);
  if (clause.items.back().aggregate != Aggregate::kRows && rng_.Chance(1, 4)) {
    // The same once more, of all values in place of distinct ones or the other way round.
    clause.items.push_back(clause.items.back());
    clause.items.back().distinct = !clause.items.back().distinct;
  }
  return clause;
}

// RETURN *
NaiveClause StatementDraw::ReturnAll() {
  std::set<std::string> names(whole_.begin(), whole_.end());
  for (const auto& [name, type] : scope_) names.insert(name);
  NaiveClause clause;
  clause.kind = Kind::kReturn;
  clause.star = true;
  for (const std::string& name : names) {
    if (name == kBag) s_.bags.push_back(clause.items.size());
    clause.items.push_back(Item(ExpressionDraw::Variable(name)));
    clause.items.back().name = name;
  }
  return clause;
}

NaiveClause StatementDraw::Return() {
  // Of a trail its relationships are most of what there is to be seen.
  const uint64_t dice = trails_.empty() ? rng_.Below(16) : rng_.Between(5, 15);
  NaiveClause clause;
  bool sorts = false;
  const bool sorts_groups = dice < 2;
  if (dice == 15) return ReturnAll();
  if (dice < 5) {
    clause = ReturnGroups();
  } else if (dice < 10) {
    clause = ReturnWindow();
    sorts = true;
  } else {
    for (const std::string& name : Names(NaiveType::kNode)) {
      if (rng_.Chance(2, 3)) clause.items.push_back(Item(ExpressionDraw::Property(name, "k")));
    }
    const uint64_t more = rng_.Below(3);
    for (uint64_t i = 0; i < more; ++i) clause.items.push_back(ScalarItem(true));
    if (!whole_.empty() && (clause.items.empty() || rng_.Chance(1, 2))) {
      const bool trail = !trails_.empty() && rng_.Chance(2, 3);
      const std::string& name = trail ? trails_.back() : whole_[rng_.Below(whole_.size())];
      clause.items.push_back(Item(ExpressionDraw::Variable(name)));
    }
    if (rng_.Chance(1, 10)) {
      s_.loose = true;
      std::vector<Expression> args;
      for (const NaiveType type : {NaiveType::kInteger, NaiveType::kText, NaiveType::kAny}) {
        args.push_back(draw_.Draw(type, 1, true));
      }
      clause.items.push_back(Item(ExpressionDraw::Call("{a: $0, s: $1, x: $2}", std::move(args))));
    }
    if (clause.items.empty()) clause.items.push_back(ScalarItem(true));
  }
  clause.kind = Kind::kReturn;
  for (size_t i = 0; i < clause.items.size(); ++i) {
    clause.items[i].name = absl::StrCat("c", i);
    const bool bag =
        clause.items[i].aggregate == Aggregate::kCollect ||
        (clause.items[i].of.kind == Expression::Kind::kVariable && clause.items[i].of.name == kBag);
    if (bag) s_.bags.push_back(i);
  }
  if (sorts_groups) SortGroups(&clause);
  s_.in_order = sorts_groups;
  if (sorts) {
    Sort(&clause);
    s_.in_order = true;
    if (rng_.Chance(1, 2)) clause.skip = rng_.Below(4);
    if (rng_.Chance(2, 3)) clause.limit = rng_.Below(7);
    clause.window_by_parameter = rng_.Chance(1, 3);
  }
  return clause;
}

void StatementDraw::Finish(Clauses clauses) {
  if (clauses.back().kind == Kind::kReturn) {
    for (const NaiveItem& item : clauses.back().items) s_.columns.push_back(item.name);
  }
  s_.query.parts.push_back(std::move(clauses));
}

}  // namespace graphdb::sim
