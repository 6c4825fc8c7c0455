// The operators that match a pattern, in the order that ChooseOrder gives.
#include <algorithm>
#include <utility>

#include "core/cypher/expression/functions.h"
#include "core/cypher/optimizer/passes.h"
#include "core/cypher/planner/planner_internal.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

void DescribeSearch(const Access& access, SearchNode& node) {
  node.label = access.label;
  node.properties = access.properties;
  node.indexed = access.indexed;
  node.scanned = access.scanned;
  const auto value_of = [&node](const NodeTest* test) -> const Expr* {
    if (test == nullptr) return nullptr;
    node.correlated = node.correlated || ReadsVariable(*test->value);
    return test->value;
  };
  for (const NodeTest* test : access.equal) {
    if (test->kind == NodeTest::Kind::kIn) node.list_at = node.equal.size();
    node.equal.push_back(value_of(test));
  }
  node.lower = {value_of(access.lower), access.lower != nullptr && access.lower->inclusive};
  node.upper = {value_of(access.upper), access.upper != nullptr && access.upper->inclusive};
  node.prefix = value_of(access.prefix);
  node.dynamic_label = value_of(access.dynamic_label);
  if (access.narrowing == nullptr) return;
  node.substring = access.narrowing->substring;
  node.region = access.narrowing->region;
  node.correlated = node.region.from != nullptr &&
                    (ReadsVariable(*node.region.from) || ReadsVariable(*node.region.to));
}

bool BeginsWithSingleRow(PlanNode* plan) {
  while (!plan->children.empty()) plan = plan->children[0].get();
  return As<SingleRowNode>(plan) != nullptr;
}

bool ReadsPath(const Expr& expr, const PathPattern& path) {
  const RelationshipPattern& relationship = path.relationships[0];
  return MayRead(expr, path.slot) ||
         (!relationship.variable.empty() && MayRead(expr, relationship.slot));
}

// Whether it is `function` of the variable in `slot`.
bool IsCall(const Expr& expr, absl::string_view function, int slot) {
  return expr.kind == ExprKind::kFunction && expr.function->name == function &&
         IsVariable(*expr.args[0]) && expr.args[0]->slot == slot;
}

std::optional<ShortestPathNode::StepTest> StepTestOf(const Expr& test, const PathPattern& path) {
  if (test.kind != ExprKind::kQuantifier || (test.name != "all" && test.name != "none") ||
      NeedsPlan(test) || Draws(test) || ReadsPath(*test.args[1], path)) {
    return std::nullopt;
  }
  const Expr& list = *test.args[0];
  if (IsCall(list, "nodes", path.slot)) return ShortestPathNode::StepTest{&test, true};
  const bool relationships = IsCall(list, "relationships", path.slot) ||
                             IsCall(list, "rels", path.slot) ||
                             (IsVariable(list) && list.slot == path.relationships[0].slot);
  if (!relationships) return std::nullopt;
  return ShortestPathNode::StepTest{&test, false};
}

// Whether the test is an upper bound on the length of the path.
bool BoundsLength(const Expr& test, const PathPattern& path) {
  if (test.kind != ExprKind::kComparison || test.ops.size() != 1) return false;
  const Op op = test.ops[0];
  if (op == Op::kEqual || op == Op::kNotEqual) return false;
  const size_t side = op == Op::kLess || op == Op::kLessEqual ? 0 : 1;
  return (IsCall(*test.args[side], "length", path.slot) ||
          IsCall(*test.args[side], "size", path.relationships[0].slot)) &&
         !ReadsPath(*test.args[1 - side], path);
}

// Gives the search what it can test on its way. Returns true if any shortest path that it then
// finds either satisfies all of the conditions or shows that no path does.
bool SearchAnswers(ShortestPathNode& node, const PathPattern& path,
                   const std::vector<Conjunct*>& conditions) {
  bool answers = true;
  for (const Conjunct* condition : conditions) {
    if (const auto test = StepTestOf(*condition->expr, path)) {
      node.tests.push_back(*test);
      continue;
    }
    answers = answers && BoundsLength(*condition->expr, path);
  }
  return answers;
}

// An allReduce() over a list of the hop that fails for a path also fails for each longer one.
void AddPrefixTests(const Pattern& pattern, const std::set<int>& bound, RepeatNode& node) {
  std::set<int> lists;
  for (const auto& variable : node.hop->repeated->variables) lists.insert(variable.list_slot);
  for (const Conjunct& conjunct : pattern.conjuncts) {
    const Expr* const list = conjunct.done ? nullptr : ListOfAllReduce(*conjunct.expr);
    if (list == nullptr || !IsVariable(*list) || !lists.contains(list->slot)) continue;
    if (conjunct.needs_all || NeedsPlan(*conjunct.expr)) continue;
    const Expr& reduce = *conjunct.expr->args[0];
    std::set<int> others;
    AppendNeeds(*reduce.args[0], others);
    AppendNeeds(*reduce.args[2], others);
    const auto is_fixed = [&](int slot) {
      return bound.contains(slot) && !lists.contains(slot) && (node.into || slot != node.to_slot);
    };
    if (std::ranges::all_of(others, is_fixed)) node.prefix_tests.push_back(conjunct.expr);
  }
}

}  // namespace

bool Planner::AreBound(const std::set<int>& slots) const {
  return std::all_of(slots.begin(), slots.end(), [this](int slot) { return IsBound(slot); });
}

PlanPtr Planner::Test(PlanPtr plan, const std::vector<Conjunct*>& conjuncts) {
  if (conjuncts.empty()) return plan;
  std::vector<const Expr*> exprs;
  exprs.reserve(conjuncts.size());
  for (const Conjunct* conjunct : conjuncts) exprs.push_back(conjunct->expr);
  plan = PlanSubqueries(std::move(plan), exprs);
  auto filter = Make<FilterNode>(std::move(plan));
  filter->predicates = std::move(exprs);
  for (Conjunct* conjunct : conjuncts) {
    conjunct->done = true;
    if (conjunct->owned != nullptr) filter->owned.push_back(std::move(conjunct->owned));
  }
  return filter;
}

PlanPtr Planner::TestReady(PlanPtr plan, Match& match, bool all) {
  std::vector<Conjunct*> ready;
  for (Conjunct& conjunct : match.pattern.conjuncts) {
    if (conjunct.done) continue;
    if (all || (!conjunct.needs_all && AreBound(conjunct.needs))) ready.push_back(&conjunct);
  }
  return Test(std::move(plan), ready);
}

// The variables that a pattern after `plan` is given. Those of a preceding MATCH are no more
// certain than its own.
std::set<int> Planner::GivenBy(PlanNode& plan) const {
  const bool begins_part = As<ArgumentNode>(&plan) != nullptr || As<ProjectNode>(&plan) != nullptr;
  return begins_part ? bound_ : std::set<int>();
}

// A guard usually sees only the rows that match the whole pattern. One that reads nothing but
// `given` does not depend on the match: it is tested as soon as the pattern has its first element,
// so that it also fails if the rest is not found.
std::vector<Conjunct*> Planner::GuardsOn(Match& match, const std::set<int>& given) {
  std::vector<Conjunct*> guards;
  for (Conjunct& conjunct : match.pattern.conjuncts) {
    if (conjunct.guard && !conjunct.done && std::ranges::includes(given, conjunct.needs)) {
      guards.push_back(&conjunct);
    }
  }
  return guards;
}

// Notes the hop as walked, and returns the slots of the earlier ones that it must differ from.
std::vector<int> Planner::Walk(Match& match, const PatternHop& hop) {
  std::vector<int> unlike;
  for (const PatternHop* before : match.walked) {
    if (options_.optimize ? MayCollide(*before, hop) : hop.relationship->mode != PathMode::kWalk)
      unlike.push_back(before->relationship->slot);
  }
  match.walked.push_back(&hop);
  bound_.insert(match.pattern.nodes[hop.left].slot);
  bound_.insert(match.pattern.nodes[hop.right].slot);
  bound_.insert(hop.relationship->slot);
  return unlike;
}

// A relationship variable of an earlier clause: its ends are known.
PlanPtr Planner::PlanEndpoints(PlanPtr plan, Match& match, const PatternHop& hop) {
  auto node = Make<EndpointsNode>(std::move(plan));
  node->relationship_slot = hop.relationship->slot;
  node->left_slot = match.pattern.nodes[hop.left].slot;
  node->right_slot = match.pattern.nodes[hop.right].slot;
  node->left_bound = IsBound(node->left_slot);
  node->right_bound = IsBound(node->right_slot);
  node->direction = hop.relationship->direction;
  node->types = hop.relationship->types;
  node->unlike = Walk(match, hop);
  return node;
}

PlanPtr Planner::PlanHop(PlanPtr plan, Match& match, const Step& step) {
  const PatternHop& hop = match.pattern.hops[step.index];
  const bool from_left = step.from_left;
  const RelationshipPattern& relationship = *hop.relationship;
  const auto fill = [&](auto& node) {
    node.from_slot = match.pattern.nodes[from_left ? hop.left : hop.right].slot;
    node.to_slot = match.pattern.nodes[from_left ? hop.right : hop.left].slot;
    node.direction = DirectionFrom(relationship, from_left);
    node.types = relationship.types;
    node.into = IsBound(node.to_slot);
    node.unlike = Walk(match, hop);
  };
  if (!relationship.variable_length && statistics_.of_image()) {
    auto node = Make<ImageExpandNode>(std::move(plan));
    node->relationship_slot = relationship.slot;
    fill(*node);
    AddImageTests(match, step, *node);
    return node;
  }
  if (!relationship.variable_length) {
    auto node = Make<ExpandNode>(std::move(plan));
    node->relationship_slot = relationship.slot;
    fill(*node);
    return node;
  }
  if (relationship.repeated != nullptr) {
    auto node = Make<RepeatNode>(std::move(plan));
    node->hop = &relationship;
    node->reversed = !from_left;
    fill(*node);
    PlanRepetition(*relationship.repeated, *node);
    if (options_.optimize && from_left) AddPrefixTests(match.pattern, bound_, *node);
    return node;
  }
  auto node = Make<VarExpandNode>(std::move(plan));
  node->relationships_slot = relationship.slot;
  node->min = relationship.min.value_or(1);
  node->max = relationship.max;
  node->reversed = !from_left;
  node->same_list = IsBound(relationship.slot);
  node->properties = relationship.properties.get();
  fill(*node);
  node->both_ends = node->into && options_.optimize;
  return node;
}

PlanPtr Planner::PlanStart(PlanPtr plan, Match& match, const Step& step) {
  if (step.access.of_image) return PlanImageStart(std::move(plan), match, step);
  if (!step.access.hashed) return PlanAccess(std::move(plan), match, step);
  rows_ = 1;
  PlanPtr leaf = Make<SingleRowNode>(nullptr);
  rows_ = step.access.found;
  PlanPtr nodes = PlanAccess(std::move(leaf), match, step);
  rows_ = step.made;
  return PlanJoin(std::move(plan), std::move(nodes), match, step);
}

PlanPtr Planner::PlanJoin(PlanPtr plan, PlanPtr nodes, Match& match, const Step& step) {
  auto join = Make<HashJoinNode>(std::move(plan));
  join->id = joins_++;
  join->slot = match.pattern.nodes[step.index].slot;
  const auto are_bound = [this](const std::set<int>& slots) { return AreBound(slots); };
  const JoinConditions conditions = JoinConditionsOf(match.pattern, join->slot, are_bound);
  for (const JoinConditions::Key& key : conditions.keys) {
    join->node_keys.push_back(join->owned.emplace_back(Clone(*key.of_node)).get());
    join->row_keys.push_back(join->owned.emplace_back(Clone(*key.of_row)).get());
  }
  std::vector<Conjunct*> own;
  own.reserve(conditions.own.size());
  for (const size_t i : conditions.own) own.push_back(&match.pattern.conjuncts[i]);
  const double joined =
      std::exchange(rows_, conditions.keys.empty() ? step.access.found : nodes->estimate);
  join->children.push_back(Test(std::move(nodes), own));
  rows_ = joined;
  bound_.insert(join->slot);
  return join;
}

PlanPtr Planner::PlanUnionSeek(PlanPtr plan, int slot, const Access& access) {
  auto all = Make<UnionSeekNode>(std::move(plan));
  all->slot = slot;
  all->argument = arguments_++;
  all->branches = access.disjunction->branches;
  for (const Access& branch : *access.branches) {
    auto leaf = Make<ArgumentNode>(nullptr);
    leaf->id = all->argument;
    leaf->estimate = all->children[0]->estimate;
    ++leaf->width;
    auto seek = Make<NodeSearchNode>(std::move(leaf));
    ++seek->width;
    if (seek->estimate > 0) seek->estimate *= branch.found / access.found;
    seek->slot = slot;
    DescribeSearch(branch, *seek);
    all->children.push_back(std::move(seek));
  }
  bound_.insert(slot);
  return all;
}

PlanPtr Planner::PlanAccess(PlanPtr plan, Match& match, const Step& step) {
  const PatternNode& start = match.pattern.nodes[step.index];
  if (step.access.disjunction != nullptr)
    return PlanUnionSeek(std::move(plan), start.slot, step.access);
  std::vector<Conjunct>& conjuncts = match.pattern.conjuncts;
  if (const NodeTest* test = step.access.id) {
    plan = PlanSubqueries(std::move(plan), {test->value});
    auto node = Make<NodeByIdNode>(std::move(plan));
    node->slot = start.slot;
    node->ids = test->value;
    node->list = test->kind == NodeTest::Kind::kIn;
    node->text = test->text;
    // Asked again of each node, a list of n ids would be walked n times.
    conjuncts[test->conjunct].done = true;
    node->owned = std::move(conjuncts[test->conjunct].owned);
    bound_.insert(start.slot);
    return node;
  }
  auto node = Make<NodeSearchNode>(std::move(plan));
  node->slot = start.slot;
  DescribeSearch(step.access, *node);
  if (node->list_at.has_value()) conjuncts[step.access.equal[*node->list_at]->conjunct].done = true;
  for (const size_t i : start.label_conjuncts) {
    if (!conjuncts[i].done && conjuncts[i].expr->names[0] == node->label) conjuncts[i].done = true;
  }
  bound_.insert(start.slot);
  return node;
}

// The next step binds its ends.
PlanPtr Planner::PlanSeek(PlanPtr plan, Match& match, const Step& step) {
  auto node = Make<RelationshipSearchNode>(std::move(plan));
  node->slot = match.pattern.hops[step.index].element.slot;
  node->relationships = true;
  DescribeSearch(step.access, *node);
  if (node->list_at.has_value()) {
    match.pattern.conjuncts[step.access.equal[*node->list_at]->conjunct].done = true;
  }
  bound_.insert(node->slot);
  return node;
}

PlanPtr Planner::PlanStep(PlanPtr plan, Match& match, const Step& step) {
  rows_ = step.made;
  if (step.kind == Step::Kind::kStart) return PlanStart(std::move(plan), match, step);
  if (step.kind == Step::Kind::kSeek) return PlanSeek(std::move(plan), match, step);
  const PatternHop& hop = match.pattern.hops[step.index];
  if (step.kind == Step::Kind::kEndpoints) return PlanEndpoints(std::move(plan), match, hop);
  if (step.kind == Step::Kind::kHop && hop.relationship == &match.summary) {
    return PlanChain(std::move(plan), match, step);
  }
  if (step.kind == Step::Kind::kHop) return PlanHop(std::move(plan), match, step);
  RefuseCircle(*hop.relationship);
  return plan;
}

void Planner::RefuseCircle(const RelationshipPattern& relationship) {
  if (relationship.repeated != nullptr) {
    return status_.Update(SyntaxError(
        "UndefinedVariable", relationship.begin,
        "the conditions of a quantified path cannot read what its own path pattern finds later"));
  }
  status_.Update(SyntaxError("UndefinedVariable", relationship.properties->begin,
                             "these properties depend on what the pattern finds by them"));
}

PlanPtr Planner::PlanPathValue(PlanPtr plan, const PathPattern& path) {
  auto node = Make<PathBuildNode>(std::move(plan));
  node->slot = path.slot;
  for (const NodePattern& element : path.nodes) node->nodes.push_back(element.slot);
  for (const RelationshipPattern& element : path.relationships) {
    node->relationships.push_back(element.slot);
  }
  bound_.insert(path.slot);
  return node;
}

// The result is the shortest of the paths that satisfy the conditions on `paths[0]`. A condition
// that also reads one of the other paths waits for that one.
PlanPtr Planner::PlanShortest(PlanPtr plan, Match& match,
                              absl::Span<const PathPattern* const> paths) {
  const PathPattern& path = *paths[0];
  const RelationshipPattern& relationship = path.relationships[0];
  auto node = Make<ShortestPathNode>(std::move(plan));
  node->from_slot = path.nodes[0].slot;
  node->to_slot = path.nodes[1].slot;
  node->relationships_slot = relationship.slot;
  node->path_slot = path.slot;
  node->direction = DirectionFrom(relationship, true);
  node->types = relationship.types;
  node->min = relationship.min.value_or(1);
  node->max = relationship.max;
  node->properties = relationship.properties.get();
  node->into = true;
  node->all = path.shortest == Shortest::kAll;
  node->both_ends = options_.optimize;
  std::set<int> needs;
  if (node->properties != nullptr && !(AppendNeeds(*node->properties, needs) && AreBound(needs))) {
    RefuseCircle(relationship);
  }
  BindPath(path);
  std::vector<Conjunct*> on_path;
  for (Conjunct& conjunct : match.pattern.conjuncts) {
    const auto reads = [&](const PathPattern* other) { return ReadsPath(*conjunct.expr, *other); };
    if (conjunct.done || !reads(&path) || std::any_of(paths.begin() + 1, paths.end(), reads)) {
      continue;
    }
    on_path.push_back(&conjunct);
  }
  if (options_.optimize && SearchAnswers(*node, path, on_path)) return node;
  uses_.selects = true;
  if (uses_.is_second_plan) return PlanShortestSearch(std::move(node->children[0]), path, on_path);
  node->exhaustive = true;
  if (!on_path.empty()) node->children.push_back(Test(ArgumentPlan(&node->argument), on_path));
  return node;
}

PlanPtr Planner::PlanPattern(PlanPtr plan, const std::vector<PatternPart>& parts, bool keys_first) {
  const bool of_image = statistics_.of_image();
  Match match{DescribePattern(parts, /*derives=*/of_image), {}};
  match.pattern.keys_first = keys_first;
  match.pattern.opened_once = !after_batches_ && BeginsWithSingleRow(plan.get());
  match.pattern.counted_except = std::exchange(counted_except_, std::nullopt);
  const std::set<int> given = GivenBy(*plan);
  plan = TestReady(std::move(plan), match, false);
  const auto is_bound = [this](const PatternNode& node) { return IsBound(node.slot); };
  if (std::ranges::any_of(match.pattern.nodes, is_bound)) {
    plan = Test(std::move(plan), GuardsOn(match, given));
  }
  std::vector<const PathPattern*> paths;
  for (const PatternPart& part : parts) {
    paths.insert(paths.end(), part.paths.begin(), part.paths.end());
  }
  ChooseChain(match, paths);
  const std::vector<Step> steps =
      ChooseOrder(match.pattern, bound_, rows_, statistics_, options_.optimize, &order_budget_);
  for (const Step& step : steps) {
    plan = PlanStep(std::move(plan), match, step);
    rows_ = step.rows;
    plan = TestReady(std::move(plan), match, false);
    plan = Test(std::move(plan), GuardsOn(match, given));
    if (&step != &steps.back()) plan = PlanCombine(std::move(plan), step);
  }
  std::vector<const PathPattern*> shortest;
  for (const PathPattern* path : paths) {
    if (path->shortest != Shortest::kNo) {
      shortest.push_back(path);
    } else if (path->slot != kNoSlot) {
      plan = PlanPathValue(std::move(plan), *path);
    }
  }
  for (size_t i = 0; i < shortest.size(); ++i) {
    plan = TestReady(std::move(plan), match, false);
    plan = PlanShortest(std::move(plan), match, absl::MakeConstSpan(shortest).subspan(i));
  }
  plan = TestReady(std::move(plan), match, true);
  NoteUse(*plan, paths);
  return plan;
}

}  // namespace graphdb::cypher
