#include "core/cypher/cost/pattern.h"

#include <algorithm>
#include <utility>

#include "core/cypher/expression/functions.h"
#include "core/cypher/library/builtin_functions.h"
#include "core/graph/codec.h"

namespace graphdb::cypher {
namespace {

using Kind = NodeTest::Kind;

bool AppendPatternNeeds(const PathPattern& pattern, std::set<int>& needs, std::set<int>& own) {
  for (const NodePattern& node : pattern.nodes) (node.bound ? needs : own).insert(node.slot);
  for (const RelationshipPattern& relationship : pattern.relationships) {
    (relationship.bound ? needs : own).insert(relationship.slot);
  }
  if (pattern.slot != kNoSlot) own.insert(pattern.slot);
  bool known = true;
  ForEachExpr(pattern, [&](const Expr& expr) { known = AppendNeeds(expr, needs) && known; });
  return known;
}

void AppendAnd(const Expr* where, std::vector<const Expr*>& to) {
  if (where == nullptr) return;
  if (where->kind != ExprKind::kAnd) {
    to.push_back(where);
    return;
  }
  for (const ExprPtr& arg : where->args) AppendAnd(arg.get(), to);
}

// An expression of `kind` whose first argument is the variable in `slot`.
ExprPtr OfVariable(ExprKind kind, int slot, uint32_t begin) {
  auto variable = std::make_unique<Expr>();
  variable->kind = ExprKind::kVariable;
  variable->slot = slot;
  variable->begin = variable->end = begin;
  auto expr = std::make_unique<Expr>();
  expr->kind = kind;
  expr->begin = expr->end = begin;
  expr->args.push_back(std::move(variable));
  return expr;
}

ExprPtr LabelTest(const NodePattern& node) {
  ExprPtr expr = OfVariable(ExprKind::kHasLabels, node.slot, node.begin);
  expr->names = node.labels;
  if (node.bound) expr->name = "a pattern takes a node here";
  for (const ExprPtr& test : node.label_tests) expr->args.push_back(Clone(*test));
  return expr;
}

// element.key = value.
ExprPtr PropertyTest(int slot, const Expr& map, size_t i) {
  auto expr = std::make_unique<Expr>();
  expr->kind = ExprKind::kComparison;
  expr->begin = map.begin;
  expr->ops.push_back(Op::kEqual);
  expr->args.push_back(OfVariable(ExprKind::kProperty, slot, map.begin));
  expr->args[0]->name = map.names[i];
  expr->args.push_back(Clone(*map.args[i]));
  return expr;
}

// NOLINTNEXTLINE(misc-no-recursion): the depth of an expression is limited.
bool Guards(const Expr& expr) {
  if (expr.kind == ExprKind::kFunction && expr.function->guards) return true;
  return std::any_of(expr.args.begin(), expr.args.end(),
                     [](const ExprPtr& arg) { return arg != nullptr && Guards(*arg); });
}

bool CanBeStored(const std::string& name) {
  return !name.empty() && name.size() <= graph::kNameBytesMax;
}

bool IsOperand(const Expr& expr) {
  return IsVariable(expr) || expr.kind == ExprKind::kLiteral || expr.kind == ExprKind::kParameter ||
         (expr.kind == ExprKind::kProperty && IsVariable(*expr.args[0]));
}

// NOLINTNEXTLINE(misc-no-recursion): the depth of an expression is limited.
void AppendOr(const Expr& test, std::vector<const Expr*>& to) {
  if (test.kind != ExprKind::kOr) return to.push_back(&test);
  for (const ExprPtr& arg : test.args) AppendOr(*arg, to);
}

// Whether it tests an operand against a parameter or a list of operands.
bool IsPlainIn(const Expr& test) {
  if (test.kind != ExprKind::kIn || !IsOperand(*test.args[0])) return false;
  const Expr& list = *test.args[1];
  const auto is_operand = [](const ExprPtr& item) { return IsOperand(*item); };
  return IsOperand(list) ||
         (list.kind == ExprKind::kList && std::ranges::all_of(list.args, is_operand));
}

// Whether it reads no variable but the one in `slot`, and so is the same for all rows.
bool ReadsOnly(const Expr& expr, int slot) {
  if (IsVariable(expr)) return expr.slot == slot;
  return expr.pattern == nullptr && expr.subquery == nullptr && expr.kind != ExprKind::kOuter &&
         std::all_of(expr.args.begin(), expr.args.end(), [slot](const ExprPtr& arg) {
           return arg == nullptr || ReadsOnly(*arg, slot);
         });
}

class Collector {
 public:
  Pattern Collect(const std::vector<PatternPart>& parts, bool derives) {
    for (size_t i = 0; i < parts.size(); ++i) {
      for (const PathPattern* path : parts[i].paths) AddElements(*path, i);
    }
    for (const PatternPart& part : parts) {
      std::vector<const Expr*> terms;
      for (const PathPattern* path : part.paths) AddConditions(*path, terms);
      AppendAnd(part.where, terms);
      std::stable_partition(terms.begin(), terms.end(),
                            [](const Expr* term) { return !Guards(*term); });
      for (const Expr* term : terms) {
        Add(nullptr, term);
        if (term->kind == ExprKind::kOr) NoteDisjunction(*term, pattern_.conjuncts.back().needs);
        if (derives && term->kind == ExprKind::kOr && !Draws(*term) && !Guards(*term))
          Derive(*term);
      }
    }
    return std::move(pattern_);
  }

 private:
  // The node whose property the test equates with a value that needs no node of the pattern.
  const PatternNode* NodeOfEquality(const Expr& test) {
    if (test.kind != ExprKind::kComparison || test.ops != std::vector{Op::kEqual}) return nullptr;
    for (const size_t side : {size_t{0}, size_t{1}}) {
      const Expr& property = *test.args[side];
      const Expr& value = *test.args[1 - side];
      const auto is_read = [&](const PatternNode& node) { return MayRead(value, node.slot); };
      if (property.kind != ExprKind::kProperty || NeedsPlan(value) ||
          std::any_of(pattern_.nodes.begin(), pattern_.nodes.end(), is_read)) {
        continue;
      }
      if (const PatternNode* node = NodeOf(*property.args[0])) return node;
    }
    return nullptr;
  }

  // (a.x = 1 AND b.x = 2) OR (a.x = 2 AND b.x = 1) implies a.x = 1 OR a.x = 2, which can be tested
  // before b is bound.
  void Derive(const Expr& disjunction) {
    constexpr size_t kNodesMax = 16;
    std::map<int, std::vector<const Expr*>> equalities;  // by slot, one of each branch
    for (size_t i = 0; i < disjunction.args.size() && pattern_.nodes.size() <= kNodesMax; ++i) {
      std::vector<const Expr*> terms;
      AppendAnd(disjunction.args[i].get(), terms);
      for (const Expr* term : terms) {
        const PatternNode* node = NodeOfEquality(*term);
        if (node != nullptr && equalities[node->slot].size() == i) {
          equalities[node->slot].push_back(term);
        }
      }
    }
    const size_t original = pattern_.conjuncts.size() - 1;
    for (const auto& [slot, terms] : equalities) {
      if (terms.size() < disjunction.args.size()) continue;
      auto derived = std::make_unique<Expr>();
      derived->kind = ExprKind::kOr;
      derived->begin = disjunction.begin;
      for (const Expr* term : terms) derived->args.push_back(Clone(*term));
      Add(std::move(derived));
      pattern_.conjuncts.back().alternatives = terms.size();
      if (pattern_.conjuncts.back().needs != pattern_.conjuncts[original].needs) continue;
      pattern_.conjuncts[original].alternatives = terms.size();
      pattern_.conjuncts.pop_back();
    }
  }

  // Empty if the branch may fail.
  static std::vector<NodeTest> TestsOfBranch(const Expr& branch, int slot) {
    Collector own;
    own.places_[slot] = 0;
    own.pattern_.nodes.emplace_back().slot = slot;
    std::vector<const Expr*> terms;
    AppendAnd(&branch, terms);
    for (const Expr* term : terms) {
      if (MayFail(*term) && !IsPlainIn(*term)) return {};
      own.Note(*term);
    }
    return std::move(own.pattern_.nodes[0].tests);
  }

  void NoteDisjunction(const Expr& test, const std::set<int>& needs) {
    constexpr size_t kBranchesMax = 64;  // query.or_seeks_max
    constexpr size_t kVariablesMax = 16;
    std::vector<const Expr*> branches;
    AppendOr(test, branches);
    if (branches.size() > kBranchesMax || needs.size() > kVariablesMax || NeedsPlan(test)) return;
    for (const int slot : needs) {
      if (!places_.contains(slot)) continue;
      Disjunction one{branches, {}, needs};
      one.needs.erase(slot);
      for (const Expr* branch : branches) one.tests.push_back(TestsOfBranch(*branch, slot));
      if (std::ranges::any_of(one.tests, [](const auto& tests) { return tests.empty(); })) continue;
      pattern_.nodes[places_[slot]].disjunctions.push_back(std::move(one));
    }
  }

  void AddElements(const PathPattern& path, size_t part) {
    for (const NodePattern& node : path.nodes) {
      if (places_.emplace(node.slot, pattern_.nodes.size()).second) {
        pattern_.nodes.emplace_back().slot = node.slot;
      }
    }
    for (size_t i = 0; i < path.relationships.size() && path.shortest == Shortest::kNo; ++i) {
      PatternHop& hop = pattern_.hops.emplace_back();
      hop.relationship = &path.relationships[i];
      hop.part = part;
      const std::vector<std::string>& types = hop.relationship->types;
      if (!hop.relationship->variable_length && hop.relationship->slot != kNoSlot &&
          types.size() == 1) {
        hop.element.slot = hop.relationship->slot;
        hop.element.labels = types;
        hop_places_.emplace(hop.element.slot, pattern_.hops.size() - 1);
      }
      hop.left = places_[path.nodes[i].slot];
      hop.right = places_[path.nodes[i + 1].slot];
      // A hop of variable length compares the properties with each relationship that it meets;
      // those of a single one are tested behind it.
      if (hop.relationship->variable_length && hop.relationship->properties != nullptr) {
        hop.known = AppendNeeds(*hop.relationship->properties, hop.needs);
      }
      if (const RepeatedPattern* const repeated = hop.relationship->repeated.get()) {
        hop.needs.insert(repeated->needs.begin(), repeated->needs.end());
      }
    }
  }

  void AddConditions(const PathPattern& path, std::vector<const Expr*>& terms) {
    const auto add_properties = [this](int slot, const Expr* map) {
      for (size_t i = 0; map != nullptr && i < map->names.size(); ++i) {
        Add(PropertyTest(slot, *map, i));
      }
    };
    const auto add_names = [this](int slot, const Expr* names) {
      if (names == nullptr) return;
      ExprPtr test = OfVariable(ExprKind::kFunction, slot, names->begin);
      test->function = FindFunction("graphdb.hasAllLabels");
      test->args.push_back(Clone(*names));
      Add(std::move(test));
    };
    for (const NodePattern& node : path.nodes) {
      add_names(node.slot, node.dynamic_labels.get());
      // A bound variable may hold null or something that is no node. A hop checks that itself.
      const bool unchecked = path.relationships.empty() && node.bound;
      if (unchecked || !node.labels.empty() || !node.label_tests.empty()) Add(LabelTest(node));
      add_properties(node.slot, node.properties.get());
      AppendAnd(node.where.get(), terms);
    }
    for (const RelationshipPattern& relationship : path.relationships) {
      if (!relationship.variable_length)
        add_properties(relationship.slot, relationship.properties.get());
      add_names(relationship.slot, relationship.dynamic_type.get());
      AppendAnd(relationship.where.get(), terms);
    }
    AppendAnd(path.where.get(), terms);
  }

  void Add(ExprPtr owned, const Expr* borrowed = nullptr) {
    Conjunct conjunct;
    conjunct.expr = owned != nullptr ? owned.get() : borrowed;
    conjunct.owned = std::move(owned);
    const bool known = AppendNeeds(*conjunct.expr, conjunct.needs);
    // Such a condition is asked once for each row of the whole pattern.
    const bool draws = Draws(*conjunct.expr);
    conjunct.needs_all = !known || draws || Guards(*conjunct.expr);
    conjunct.guard = known && !draws && Guards(*conjunct.expr);
    if (!draws) Note(*conjunct.expr);
    pattern_.conjuncts.push_back(std::move(conjunct));
  }

  PatternNode* NodeOf(const Expr& variable) {
    const auto place = IsVariable(variable) ? places_.find(variable.slot) : places_.end();
    return place == places_.end() ? nullptr : &pattern_.nodes[place->second];
  }

  PatternNode* ElementOf(const Expr& variable) {
    const auto place = IsVariable(variable) ? hop_places_.find(variable.slot) : hop_places_.end();
    return place == hop_places_.end() ? NodeOf(variable) : &pattern_.hops[place->second].element;
  }

  // Of the conjunct that is added next.
  void Note(const Expr& test) {
    switch (test.kind) {
      case ExprKind::kHasLabels:
        return NoteLabels(test);
      case ExprKind::kComparison:
        for (size_t i = 0; i < test.ops.size(); ++i) NoteComparison(test, i);
        return;
      case ExprKind::kIn:
        NoteId(*test.args[0], Kind::kIn, *test.args[1]);
        return NoteProperty(*test.args[0], Kind::kIn, test.args[1].get());
      case ExprKind::kStartsWith:
        return NoteProperty(*test.args[0], Kind::kPrefix, test.args[1].get());
      case ExprKind::kEndsWith:
      case ExprKind::kContains:
        return NoteSubstring(*test.args[0], *test.args[1]);
      case ExprKind::kFunction:
        if (test.function->name == "point.withinBBox") {
          NoteRegion(*test.args[0], {test.args[1].get(), test.args[2].get(), /*is_box=*/true});
        }
        if (test.function->name == "graphdb.hasAllLabels") NoteDynamicLabels(test);
        if (test.function->name != "exists") return;
        [[fallthrough]];
      case ExprKind::kIsNotNull:
        return NoteProperty(*test.args[0], Kind::kExists, nullptr);
      default:
        return;
    }
  }

  void NoteLabels(const Expr& test) {
    PatternNode* node = NodeOf(*test.args[0]);
    if (node == nullptr) return;
    std::copy_if(test.names.begin(), test.names.end(), std::back_inserter(node->labels),
                 CanBeStored);
    if (test.names.size() == 1 && test.args.size() == 1 && CanBeStored(test.names[0])) {
      node->label_conjuncts.push_back(pattern_.conjuncts.size());
    }
  }

  void NoteDynamicLabels(const Expr& call) {
    PatternNode* const node = NodeOf(*call.args[0]);
    NodeTest test;
    test.value = call.args[1].get();
    if (node == nullptr || NeedsPlan(*test.value) || !AppendNeeds(*test.value, test.needs)) return;
    node->dynamic_labels.push_back(std::move(test));
  }

  void NoteComparison(const Expr& test, size_t i) {
    const Op op = test.ops[i];
    const bool inclusive = op == Op::kLessEqual || op == Op::kGreaterEqual;
    const bool less = op == Op::kLess || op == Op::kLessEqual;
    for (const bool on_left : {true, false}) {
      const Expr& side = *test.args[on_left ? i : i + 1];
      const Expr& value = *test.args[on_left ? i + 1 : i];
      Kind kind = less == on_left ? Kind::kUpper : Kind::kLower;
      if (op == Op::kEqual) kind = Kind::kEqual;
      if (op == Op::kNotEqual) kind = Kind::kExists;
      if (op == Op::kEqual && test.ops.size() == 1) NoteId(side, kind, value);
      NoteProperty(side, kind, &value, inclusive);
      if (kind == Kind::kUpper && IsDistance(side)) {
        NoteRegion(*side.args[0], {side.args[1].get(), &value});
        NoteRegion(*side.args[1], {side.args[0].get(), &value});
      }
    }
  }

  static bool IsDistance(const Expr& expr) {
    if (expr.kind != ExprKind::kFunction) return false;
    const absl::string_view name = expr.function->name;
    return name == "point.distance" || name == "distance";
  }

  // One search serves many rows, so it can have only a substring that is the same for all.
  void NoteSubstring(const Expr& property, const Expr& substring) {
    NodeTest* const test = AddTest(property);
    if (test != nullptr && !NeedsPlan(substring) && !ReadsVariable(substring)) {
      test->substring = &substring;
    }
  }

  void NoteRegion(const Expr& property, const Region& region) {
    NodeTest* const test = AddTest(property);
    if (test == nullptr || NeedsPlan(*region.from) || NeedsPlan(*region.to)) return;
    test->region = region;
    AppendNeeds(*region.from, test->needs);
    AppendNeeds(*region.to, test->needs);
  }

  void NoteId(const Expr& id, Kind kind, const Expr& value) {
    if (id.kind != ExprKind::kFunction) return;
    const absl::string_view function = id.function->name;
    PatternNode* node = function == "id" || function == "elementId" ? NodeOf(*id.args[0]) : nullptr;
    if (node == nullptr) return;
    NodeTest test;
    test.kind = kind;
    test.value = &value;
    test.text = function == "elementId";
    test.conjunct = pattern_.conjuncts.size();
    if (AppendNeeds(value, test.needs)) node->ids.push_back(std::move(test));
  }

  // A test of kind kExists; null unless it is a property of an element of the pattern.
  NodeTest* AddTest(const Expr& property) {
    if (property.kind != ExprKind::kProperty || !CanBeStored(property.name)) return nullptr;
    PatternNode* const element = ElementOf(*property.args[0]);
    if (element == nullptr) return nullptr;
    NodeTest& test = element->tests.emplace_back();
    test.property = property.name;
    test.conjunct = pattern_.conjuncts.size();
    return &test;
  }

  void NoteProperty(const Expr& property, Kind kind, const Expr* value, bool inclusive = false) {
    NodeTest* const test = AddTest(property);
    if (test == nullptr || kind == Kind::kExists || NeedsPlan(*value)) return;
    test->kind = kind;
    test->value = value;
    test->inclusive = inclusive;
    AppendNeeds(*value, test->needs);
  }

  Pattern pattern_;
  std::map<int, size_t> places_;      // in pattern_.nodes, by slot
  std::map<int, size_t> hop_places_;  // in pattern_.hops
};

bool PatternMayRead(const PathPattern& path, int slot) {
  bool reads = std::any_of(path.relationships.begin(), path.relationships.end(),
                           [slot](const RelationshipPattern& hop) { return hop.slot == slot; });
  ForEachExpr(path, [&](const Expr& expr) { reads = reads || MayRead(expr, slot); });
  return reads;
}

bool ClauseMayRead(const Clause& clause, int slot) {
  const auto* match = std::get_if<MatchClause>(&clause.body);
  if (match == nullptr || match->search != nullptr) return true;
  return (match->where != nullptr && MayRead(*match->where, slot)) ||
         std::any_of(match->paths.begin(), match->paths.end(),
                     [slot](const PathPattern& path) { return PatternMayRead(path, slot); });
}

}  // namespace

// NOLINTNEXTLINE(misc-no-recursion): the depth of an expression is limited.
bool ReadsVariable(const Expr& expr) {
  return IsVariable(expr) ||
         std::any_of(expr.args.begin(), expr.args.end(),
                     [](const ExprPtr& arg) { return arg != nullptr && ReadsVariable(*arg); });
}

bool NeedsPlan(const Expr& expr) {
  return expr.pattern != nullptr || expr.subquery != nullptr ||
         std::any_of(expr.args.begin(), expr.args.end(),
                     [](const ExprPtr& arg) { return arg != nullptr && NeedsPlan(*arg); });
}

bool Draws(const Expr& expr) {
  if (expr.kind == ExprKind::kFunction && expr.function->random) return true;
  return std::any_of(expr.args.begin(), expr.args.end(),
                     [](const ExprPtr& arg) { return arg != nullptr && Draws(*arg); });
}

bool MayRead(const Expr& expr, int slot) {
  if (slot == kNoSlot) return false;
  if (IsVariable(expr)) return expr.slot == slot;
  if (expr.pattern != nullptr && PatternMayRead(*expr.pattern, slot)) return true;
  for (size_t i = 0; expr.subquery != nullptr && i < expr.subquery->parts.size(); ++i) {
    for (const Clause& clause : expr.subquery->parts[i].clauses) {
      if (ClauseMayRead(clause, slot)) return true;
    }
  }
  return std::any_of(expr.args.begin(), expr.args.end(),
                     [slot](const ExprPtr& arg) { return arg != nullptr && MayRead(*arg, slot); });
}

bool AppendNeeds(const Expr& expr, std::set<int>& needs) {
  if (expr.kind == ExprKind::kSubquery) return false;
  if (expr.kind == ExprKind::kSlot || (expr.kind == ExprKind::kVariable && !expr.local)) {
    needs.insert(expr.slot);
  }
  std::set<int> inner;
  std::set<int> own;
  bool known = expr.pattern == nullptr || AppendPatternNeeds(*expr.pattern, inner, own);
  for (const ExprPtr& arg : expr.args) {
    if (arg != nullptr) known = AppendNeeds(*arg, inner) && known;
  }
  for (const int slot : inner) {
    if (own.count(slot) == 0) needs.insert(slot);
  }
  return known;
}

graph::Direction DirectionFrom(const RelationshipPattern& relationship, bool from_left) {
  if (relationship.direction == PatternDirection::kBoth) return graph::Direction::kBoth;
  const bool out = (relationship.direction == PatternDirection::kRight) == from_left;
  return out ? graph::Direction::kOutgoing : graph::Direction::kIncoming;
}

bool MayFail(const Expr& test) {
  const auto any = [&test](auto holds) {
    return std::any_of(test.args.begin(), test.args.end(),
                       [&](const ExprPtr& arg) { return holds(*arg); });
  };
  switch (test.kind) {
    case ExprKind::kHasLabels:
      return false;
    case ExprKind::kAnd:
    case ExprKind::kOr:
    case ExprKind::kNot:
      return any(MayFail);
    case ExprKind::kComparison:
    case ExprKind::kStartsWith:
    case ExprKind::kEndsWith:
    case ExprKind::kContains:
    case ExprKind::kIsNull:
    case ExprKind::kIsNotNull:
      return any([](const Expr& arg) { return !IsOperand(arg); });
    default:
      return true;
  }
}

bool MayCollide(const PatternHop& a, const PatternHop& b) {
  const std::vector<std::string>& x = a.relationship->types;
  const std::vector<std::string>& y = b.relationship->types;
  return a.part == b.part && a.relationship->mode != PathMode::kWalk &&
         (x.empty() || y.empty() ||
          std::find_first_of(x.begin(), x.end(), y.begin(), y.end()) != x.end());
}

JoinConditions JoinConditionsOf(const Pattern& pattern, int slot, SlotTest are_bound) {
  JoinConditions join;
  bool in_order = true;  // no earlier condition may guard the next one against an error
  for (size_t i = 0; i < pattern.conjuncts.size(); ++i) {
    const Conjunct& conjunct = pattern.conjuncts[i];
    if (conjunct.done || conjunct.needs_all || !conjunct.needs.contains(slot)) continue;
    const Expr& test = *conjunct.expr;
    if (!in_order && MayFail(test)) continue;
    if (ReadsOnly(test, slot)) {
      join.own.push_back(i);
      continue;
    }
    in_order = false;
    if (test.kind != ExprKind::kComparison || test.ops != std::vector{Op::kEqual}) continue;
    for (const size_t side : {size_t{0}, size_t{1}}) {
      const Expr& of_row = *test.args[1 - side];
      std::set<int> needs;
      if (ReadsOnly(*test.args[side], slot) && !NeedsPlan(of_row) && !MayRead(of_row, slot) &&
          AppendNeeds(of_row, needs) && are_bound(needs)) {
        join.keys.push_back({test.args[side].get(), &of_row});
      }
    }
  }
  return join;
}

Pattern DescribePattern(const std::vector<PatternPart>& parts, bool derives) {
  return Collector().Collect(parts, derives);
}

}  // namespace graphdb::cypher
