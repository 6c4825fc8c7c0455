// Path searches: the inner plans of a PathSearchNode, and the place of each condition among them.
#include <algorithm>
#include <utility>

#include "core/cypher/planner/planner_internal.h"

// NOLINTBEGIN(misc-no-recursion): the nesting of a statement is limited.
namespace graphdb::cypher {

// The tests of a search, by the place in the pattern that makes them as early as possible.
class Planner::SearchDraft {
 public:
  using Tests = std::vector<const Expr*>;
  struct Leg {
    const PathPattern& pattern() const { return hop->repeated ? hop->repeated->path : step; }

    const RelationshipPattern* hop = nullptr;
    PathPattern step;  // one repetition, unless the hop has a pattern of its own
    Tests tests;
  };

  // `spare` is the first of the spare slots.
  SearchDraft(const PathChain& chain, const std::set<int>& bound, int spare, PathSearchNode& node)
      : joints(chain.end - chain.begin + 1), chain_(chain), bound_(bound), node_(node) {
    for (size_t i = chain.begin; i < chain.end; ++i) {
      Leg& leg = legs.emplace_back();
      const RelationshipPattern& hop = *(leg.hop = &chain.path->relationships[i]);
      const bool varies = hop.variable_length;
      leg.step.nodes.resize(2);
      leg.step.nodes[0].slot = varies ? spare + PathUses::kLeft : chain.path->nodes[i].slot;
      leg.step.nodes[1].slot = varies ? spare + PathUses::kRight : chain.path->nodes[i + 1].slot;
      RelationshipPattern& step = leg.step.relationships.emplace_back();
      step.slot = varies ? spare + PathUses::kRelationship : hop.slot;
      step.direction = hop.direction;
      step.types = hop.types;
      if (varies && hop.properties != nullptr) step.properties = Clone(*hop.properties);
    }
  }

  int JointSlot(size_t i) const { return chain_.path->nodes[chain_.begin + i].slot; }
  size_t far_joint() const { return node_.reversed ? 0 : legs.size(); }

  void Add(Conjunct& conjunct) {
    conjunct.done = true;
    if (conjunct.owned != nullptr) node_.owned.push_back(std::move(conjunct.owned));
    const Expr& test = *conjunct.expr;
    if (IsPerMatch(test) || !(AddLocal(test) || AddLengths(test) || AddElements(test))) {
      whole.push_back(&test);
    }
  }

  // In the order of the pattern.
  std::vector<Leg> legs;
  std::vector<Tests> joints;
  Tests whole;

 private:
  std::set<int> UnboundReads(const Expr& test) const {
    std::set<int> reads = PathSlotsRead(test, {chain_.path});
    std::erase_if(reads, [this](int slot) { return bound_.contains(slot); });
    return reads;
  }

  bool AddLocal(const Expr& test) {
    const std::set<int> reads = UnboundReads(test);
    for (size_t i = 0; i < joints.size(); ++i) {
      if (reads != std::set{JointSlot(i)}) continue;
      joints[i].push_back(&test);
      return true;
    }
    for (size_t i = 0; i < legs.size(); ++i) {
      const std::set<int> own = {JointSlot(i), legs[i].hop->slot, JointSlot(i + 1)};
      if (legs[i].hop->variable_length || !std::ranges::includes(own, reads)) continue;
      legs[i].tests.push_back(&test);
      return true;
    }
    return false;
  }

  bool AddLengths(const Expr& test) {
    const std::vector<PathSearchNode::LengthTest> tests = LengthTestsOf(test, chain_);
    const auto is_known = [this](const auto& one) { return UnboundReads(*one.value).empty(); };
    if (tests.empty() || !std::ranges::all_of(tests, is_known)) return false;
    node_.lengths.insert(node_.lengths.end(), tests.begin(), tests.end());
    return true;
  }

  bool AddElements(const Expr& test) {
    const std::optional<ElementTest> each = ElementTestOf(test, chain_);
    if (!each.has_value() || !UnboundReads(*test.args[1]).empty()) return false;
    const auto add = [&](Tests& tests, int slot) {
      tests.push_back(node_.owned.emplace_back(each->For(slot)).get());
    };
    for (Leg& leg : legs) {
      for (const int slot : SlotsTested(*each, leg)) add(leg.tests, slot);
    }
    // A path without relationships has only this node.
    if (each->of == ElementTest::Of::kNodes) add(joints[far_joint()], JointSlot(far_joint()));
    return true;
  }

  static std::set<int> SlotsTested(const ElementTest& each, const Leg& leg) {
    std::set<int> slots;
    if (each.of == ElementTest::Of::kNodes) {
      for (const NodePattern& node : leg.pattern().nodes) slots.insert(node.slot);
    } else if (each.of == ElementTest::Of::kRelationships || each.list_slot == leg.hop->slot) {
      for (const RelationshipPattern& one : leg.pattern().relationships) slots.insert(one.slot);
    } else if (leg.hop->repeated != nullptr) {
      for (const RepeatedPattern::Variable& variable : leg.hop->repeated->variables) {
        if (variable.list_slot == each.list_slot) slots.insert(variable.item_slot);
      }
    }
    return slots;
  }

  const PathChain& chain_;
  const std::set<int>& bound_;
  PathSearchNode& node_;
};

int Planner::FirstSpareSlot() const {
  return analysis_.layout_widths[static_cast<size_t>(layout_)];
}

void Planner::ChooseChain(Match& match, const PathList& paths) {
  if (!uses_.is_second_plan) return;
  const Demand* after = nullptr;
  if (!paths[0]->selector.has_value()) {
    const auto known = uses_.demands.find(paths[0]);
    if (known == uses_.demands.end() || known->second->counts) return;
    after = known->second.get();
  }
  match.summary.slot = FirstSpareSlot() + PathUses::kRelationship;
  match.chain = TakeChain(match.pattern, paths, bound_, after, match.summary);
}

bool Planner::SearchesFor(const PathPattern& selected) {
  uses_.selects = true;
  Match trial{DescribePattern({{{&selected}, nullptr}}, /*derives=*/false), {}};
  ChooseChain(trial, {&selected});
  return trial.chain.has_value();
}

void Planner::NoteUse(PlanNode& last, const PathList& paths) {
  if (uses_.is_second_plan || paths[0]->selector.has_value() || !MayNeedSearch(paths)) return;
  if (last.observed == nullptr) last.observed = std::make_shared<Demand>();
  uses_.demands[paths[0]] = last.observed;
}

PlanPtr Planner::PlanChain(PlanPtr plan, Match& match, const Step& step) {
  const PathChain& chain = *match.chain;
  auto node = Make<PathSearchNode>(std::move(plan));
  node->reversed = !step.from_left;
  node->selector = chain.path->selector.value_or(PathSelector());
  const std::set<int> before = bound_;
  node->unlike = Walk(match, match.pattern.hops[step.index]);
  bound_ = before;
  PlanSearch(*node, chain, match.pattern.conjuncts);
  return node;
}

PlanPtr Planner::PlanShortestSearch(PlanPtr plan, const PathPattern& path,
                                    std::vector<Conjunct*> conditions) {
  bound_.erase(path.relationships[0].slot);
  bound_.erase(path.slot);
  PathChain chain = PathChain::Of(path, 0, 1, bound_);
  chain.conditions = std::move(conditions);
  auto node = Make<PathSearchNode>(std::move(plan));
  node->selector.groups = path.shortest == Shortest::kAll;
  node->finds_cycles = path.relationships[0].min == 0;
  std::vector<Conjunct> others;
  PlanSearch(*node, chain, others);
  return path.slot == kNoSlot ? PlanPtr(std::move(node)) : PlanPathValue(std::move(node), path);
}

void Planner::PlanSearch(PathSearchNode& node, const PathChain& chain,
                         std::vector<Conjunct>& conjuncts) {
  const int spare = FirstSpareSlot();
  for (int slot = spare; slot < spare + PathUses::kSpareSlots; ++slot) {
    bound_.erase(slot);
    node.scratch_slots.insert(slot);
  }
  node.number_slot = spare + PathUses::kNumber;
  node.argument = arguments_++;
  node.inner_slots = chain.inner;
  node.inner_slots.erase(chain.path->slot);
  const std::set<int> bound = bound_;
  SearchDraft draft(chain, bound, spare, node);
  for (Conjunct* condition : chain.conditions) draft.Add(*condition);
  const int far = draft.JointSlot(draft.far_joint());
  // The paths to a node that fails its own conditions would be found in vain.
  for (Conjunct& conjunct : conjuncts) {
    if (conjunct.done || IsPerMatch(*conjunct.expr)) continue;
    std::set<int> reads = SlotsRead(*conjunct.expr);
    if (reads.erase(far) > 0 && !IsBound(far) && AreBound(reads)) draft.Add(conjunct);
  }
  const double rows = rows_;
  PlanLegs(node, draft);
  for (size_t i = 0; i < draft.joints.size(); ++i) {
    PathSearchNode::Joint joint{draft.JointSlot(i), bound.contains(draft.JointSlot(i))};
    bound_ = bound;
    bound_.insert(joint.slot);
    if (!draft.joints[i].empty()) joint.test = AddSearchChild(node, nullptr, draft.joints[i]);
    node.joints.push_back(joint);
  }
  bound_ = bound;
  bound_.insert(far);
  bound_.insert(node.inner_slots.begin(), node.inner_slots.end());
  if (!draft.whole.empty()) node.check = AddPathCheck(node, chain, draft.whole);
  rows_ = rows;
  if (!node.reversed) return;
  std::ranges::reverse(node.legs);
  std::ranges::reverse(node.joints);
}

void Planner::PlanLegs(PathSearchNode& node, const SearchDraft& draft) {
  // A subquery that was planned for both directions would double with each level of nesting.
  constexpr int kTwoSidedNestingMax = 2;
  const std::set<int> bound = bound_;
  node.two_sided =
      IsBound(draft.JointSlot(draft.far_joint())) && search_nesting_ < kTwoSidedNestingMax;
  ++search_nesting_;
  for (const SearchDraft::Leg& drafted : draft.legs) {
    const PathPattern& pattern = drafted.pattern();
    PathSearchNode::Leg& leg = node.legs.emplace_back();
    leg.hop = drafted.hop;
    if (leg.hop->variable_length) {
      leg.min = leg.hop->min.value_or(1);
      leg.max = leg.hop->max.value_or(UINT64_MAX);
    }
    for (const RelationshipPattern& one : pattern.relationships) {
      leg.relationship_slots.push_back(one.slot);
    }
    leg.entry_slot = pattern.nodes.front().slot;
    leg.exit_slot = pattern.nodes.back().slot;
    if (node.reversed) std::swap(leg.entry_slot, leg.exit_slot);
    if (leg.hop->variable_length) node.scratch_slots.insert({leg.entry_slot, leg.exit_slot});
    const auto plan_from = [&](int slot) {
      bound_ = bound;
      bound_.insert(slot);
      return AddSearchChild(node, &pattern, drafted.tests);
    };
    leg.forward = plan_from(leg.entry_slot);
    if (node.two_sided) leg.backward = plan_from(leg.exit_slot);
  }
  --search_nesting_;
}

PlanPtr Planner::SearchArgument(const PathSearchNode& node) {
  rows_ = 1;
  auto leaf = Make<ArgumentNode>(nullptr);
  leaf->id = node.argument;
  return leaf;
}

PlanPtr Planner::TestAll(PlanPtr plan, const std::vector<const Expr*>& tests) {
  if (tests.empty()) return plan;
  auto filter = Make<FilterNode>(PlanSubqueries(std::move(plan), tests));
  filter->predicates = tests;
  return filter;
}

size_t Planner::AddSearchChild(PathSearchNode& node, const PathPattern* pattern,
                               const std::vector<const Expr*>& tests) {
  PlanPtr plan = SearchArgument(node);
  if (pattern != nullptr) plan = PlanPattern(std::move(plan), {{{pattern}, nullptr}});
  node.children.push_back(TestAll(std::move(plan), tests));
  return node.children.size() - 1;
}

size_t Planner::AddPathCheck(PathSearchNode& node, const PathChain& chain,
                             const std::vector<const Expr*>& tests) {
  PlanPtr plan = SearchArgument(node);
  const std::set<int> bound = bound_;
  if (chain.inner.contains(chain.path->slot)) plan = PlanPathValue(std::move(plan), *chain.path);
  node.children.push_back(TestAll(std::move(plan), tests));
  bound_ = bound;
  return node.children.size() - 1;
}

}  // namespace graphdb::cypher
// NOLINTEND(misc-no-recursion)
