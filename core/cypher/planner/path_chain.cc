#include "core/cypher/planner/path_chain.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/threshold.h"
#include "core/cypher/expression/functions.h"

// NOLINTBEGIN(misc-no-recursion): the depth of an expression is limited.
namespace graphdb::cypher {
namespace {

// Paths up to this length are listed even if only their ends matter, which is faster for many rows.
constexpr Threshold kListedLength{"path-listed-length", 4};

bool Intersect(const std::set<int>& a, const std::set<int>& b) {
  return std::ranges::any_of(a, [&b](int slot) { return b.contains(slot); });
}

void AddHopSlots(const RelationshipPattern& hop, std::set<int>& slots) {
  slots.insert(hop.slot);
  if (hop.repeated == nullptr) return;
  for (const auto& variable : hop.repeated->variables) slots.insert(variable.list_slot);
}

void AddSubqueryReads(const Expr& expr, std::set<int>& slots) {
  if (expr.subquery != nullptr) {
    slots.insert(expr.subquery->reads.begin(), expr.subquery->reads.end());
  }
  if (expr.pattern != nullptr) {
    ForEachExpr(*expr.pattern, [&slots](const Expr& inner) { AddSubqueryReads(inner, slots); });
  }
  for (const ExprPtr& arg : expr.args) {
    if (arg != nullptr) AddSubqueryReads(*arg, slots);
  }
}

size_t WidthOf(const RelationshipPattern& hop) {
  return hop.repeated != nullptr ? hop.repeated->path.relationships.size() : 1;
}

// The most relationships that these hops can have, or kRowsMax.
double LongestOf(const PathPattern& path, size_t begin, size_t end) {
  double length = 0;
  for (size_t i = begin; i < end; ++i) {
    const RelationshipPattern& hop = path.relationships[i];
    const uint64_t repetitions = hop.variable_length ? hop.max.value_or(UINT64_MAX) : 1;
    length += static_cast<double>(repetitions) * static_cast<double>(WidthOf(hop));
  }
  return std::min(length, kRowsMax);
}

const Expr* ArgumentOf(const Expr& call, absl::string_view function) {
  const bool is_call = call.kind == ExprKind::kFunction && call.function->name == function;
  return is_call ? call.args[0].get() : nullptr;
}

bool IsOfPath(const Expr& call, absl::string_view function, const PathChain& chain) {
  const Expr* const argument = ArgumentOf(call, function);
  return argument != nullptr && IsVariable(*argument) && argument->slot == chain.path->slot &&
         chain.is_whole();
}

// Whether the variable is a list that a hop of variable length in the chain binds.
bool IsHopList(const Expr& variable, const PathChain& chain) {
  std::set<int> lists;
  for (size_t i = chain.begin; i < chain.end; ++i) {
    const RelationshipPattern& hop = chain.path->relationships[i];
    if (hop.variable_length) AddHopSlots(hop, lists);
  }
  return IsVariable(variable) && lists.contains(variable.slot);
}

bool IsLengthOf(const Expr& expr, const PathChain& chain) {
  const Expr* const list = ArgumentOf(expr, "size");
  if (list == nullptr) return IsOfPath(expr, "length", chain);
  const bool one_step =
      chain.end == chain.begin + 1 && WidthOf(chain.path->relationships[chain.begin]) == 1;
  return IsOfPath(*list, "relationships", chain) || (one_step && IsHopList(*list, chain));
}

// Whether a hop has neither a direction nor an upper bound. Few graphs let its paths be listed.
bool RunsInCircles(const PathChain& chain) {
  const auto is_undirected = [](const RelationshipPattern& one) {
    return one.direction == PatternDirection::kBoth;
  };
  for (size_t i = chain.begin; i < chain.end; ++i) {
    const RelationshipPattern& hop = chain.path->relationships[i];
    if (!hop.variable_length || hop.max.has_value()) continue;
    if (hop.repeated == nullptr
            ? is_undirected(hop)
            : std::ranges::any_of(hop.repeated->path.relationships, is_undirected)) {
      return true;
    }
  }
  return false;
}

bool IsIndependent(const Expr& expr, const PathChain& chain) {
  return !NeedsPlan(expr) && !IsPerMatch(expr) &&
         !Intersect(PathSlotsRead(expr, {chain.path}), chain.inner);
}

void Rebind(Expr& expr, int from, int to) {
  if (IsVariable(expr) && expr.slot == from) {
    expr.slot = to;
    expr.local = false;
  }
  for (const ExprPtr& arg : expr.args) {
    if (arg != nullptr) Rebind(*arg, from, to);
  }
}

class ChainChooser {
 public:
  ChainChooser(Pattern& pattern, const PathList& paths, const std::set<int>& bound)
      : pattern_(pattern), paths_(paths), bound_(bound) {
    for (const PathPattern* path : paths) {
      for (const NodePattern& node : path->nodes) ++occurrences_[node.slot];
    }
    for (size_t i = 0; i < pattern.hops.size(); ++i) hop_places_[pattern.hops[i].relationship] = i;
    for (const PatternNode& node : pattern.nodes) {
      const auto is_equality = [](const NodeTest& test) {
        return test.kind == NodeTest::Kind::kEqual || test.kind == NodeTest::Kind::kIn;
      };
      if (bound.contains(node.slot) || !node.ids.empty() ||
          std::ranges::any_of(node.tests, is_equality)) {
        anchors_.insert(node.slot);
      }
    }
  }

  std::optional<PathChain> OfSelector() {
    const PathPattern& path = *paths_[0];
    PathChain chain = PathChain::Of(path, 0, path.relationships.size(), bound_);
    const auto repeats = [&](const NodePattern& node) {
      return chain.inner.contains(node.slot) && occurrences_[node.slot] > 1;
    };
    if (path.relationships.empty() || std::ranges::any_of(path.nodes, repeats)) return std::nullopt;
    if (!Complete(chain)) return std::nullopt;
    // Few pairs are cheaper from both ends than one search that cannot know when to stop.
    const std::set<int> ends = {path.nodes.front().slot, path.nodes.back().slot};
    if (std::ranges::includes(anchors_, ends)) needs_.insert(ends.begin(), ends.end());
    return chain;
  }

  // The first longest run of hops of which only the ends are read, and that is worth a search.
  std::optional<PathChain> OfEnds(const Demand& after) {
    std::set<int> read;
    for (const auto& [slot, use] : after.slots) read.insert(slot);
    for (const PatternHop& hop : pattern_.hops) read.insert(hop.needs.begin(), hop.needs.end());
    for (const PathPattern* path : paths_) {
      for (size_t begin = 0; begin < path->relationships.size() && !read.contains(path->slot);) {
        const size_t end = EndOfRun(*path, begin, read);
        PathChain chain = PathChain::Of(*path, begin, end, bound_);
        if (end > begin && Complete(chain) && IsWorthIt(chain) &&
            (RunsInCircles(chain) || !ForcesScan(chain))) {
          return chain;
        }
        begin = std::max(end, begin + 1);
      }
    }
    return std::nullopt;
  }

  // Requires the chain that was chosen last.
  void Collapse(const PathChain& chain, RelationshipPattern& summary) {
    Summarize(chain, summary);
    PatternHop hop;
    hop.relationship = &summary;
    hop.left = HopAt(chain, chain.begin).left;
    hop.right = HopAt(chain, chain.end - 1).right;
    hop.part = HopAt(chain, chain.begin).part;
    const auto first =
        std::next(pattern_.hops.begin(),
                  static_cast<ptrdiff_t>(hop_places_[&chain.path->relationships[chain.begin]]));
    pattern_.hops.erase(first, std::next(first, static_cast<ptrdiff_t>(chain.end - chain.begin)));
    // The search gives only some paths, so it must know the relationships to avoid beforehand.
    hop.needs = needs_;
    for (const PatternHop& other : pattern_.hops) {
      if (MayCollide(hop, other)) hop.needs.insert(other.relationship->slot);
    }
    pattern_.hops.push_back(std::move(hop));
    std::vector<size_t> places;
    std::vector<PatternNode> nodes;
    for (PatternNode& node : pattern_.nodes) {
      places.push_back(nodes.size());
      if (!chain.inner.contains(node.slot)) nodes.push_back(std::move(node));
    }
    pattern_.nodes = std::move(nodes);
    for (PatternHop& one : pattern_.hops) {
      one.left = places[one.left];
      one.right = places[one.right];
    }
  }

 private:
  const PatternHop& HopAt(const PathChain& chain, size_t i) const {
    return pattern_.hops[hop_places_.at(&chain.path->relationships[i])];
  }

  size_t EndOfRun(const PathPattern& path, size_t begin, const std::set<int>& read) {
    const bool has_anchor =
        anchors_.contains(path.nodes.front().slot) || anchors_.contains(path.nodes.back().slot);
    for (size_t end = begin; end < path.relationships.size(); ++end) {
      const int node = path.nodes[end].slot;
      const bool is_needed =
          !bound_.contains(node) && (read.contains(node) || occurrences_[node] > 1);
      if (end > begin && (is_needed || (!has_anchor && anchors_.contains(node)))) return end;
      std::set<int> slots;
      AddHopSlots(path.relationships[end], slots);
      if (Intersect(slots, read)) return end;
    }
    return path.relationships.size();
  }

  // Finds the conditions of the chain, and what must be bound before it. False if no search can
  // match it.
  bool Complete(PathChain& chain) {
    const PathPattern& path = *chain.path;
    const std::set<int> ends = {path.nodes[chain.begin].slot, path.nodes[chain.end].slot};
    needs_.clear();
    for (size_t i = chain.begin; i < chain.end; ++i) {
      const PatternHop& hop = HopAt(chain, i);
      if (!hop.known || Intersect(hop.needs, chain.inner)) return false;
      if (hop.relationship->mode == PathMode::kWalk) return false;  // a search finds only trails
      needs_.insert(hop.needs.begin(), hop.needs.end());
      if (i > chain.begin && ends.contains(path.nodes[i].slot)) needs_.insert(path.nodes[i].slot);
    }
    std::set<int> available = bound_;  // what an order of the other hops binds
    for (const PatternNode& node : pattern_.nodes) available.insert(node.slot);
    for (const PatternHop& hop : pattern_.hops) {
      const RelationshipPattern& relationship = *hop.relationship;
      if (relationship.variable_length && relationship.bound) return false;
      available.insert(relationship.slot);
    }
    for (Conjunct& conjunct : pattern_.conjuncts) {
      if (conjunct.done) continue;
      const std::set<int> reads = PathSlotsRead(*conjunct.expr, paths_);
      if (reads.contains(path.slot) && !chain.is_whole()) return false;
      if (!Intersect(reads, chain.inner) && !Draws(*conjunct.expr)) continue;
      if (IsPerMatch(*conjunct.expr) && !path.selector.has_value()) return false;
      chain.conditions.push_back(&conjunct);
      for (const int slot : reads) {
        if (chain.inner.contains(slot) || ends.contains(slot)) continue;
        if (!available.contains(slot)) return false;
        needs_.insert(slot);
      }
    }
    return true;
  }

  // A single plain hop has an operator of its own.
  bool IsWorthIt(const PathChain& chain) const {
    const double longest = LongestOf(*chain.path, chain.begin, chain.end);
    if (longest <= static_cast<double>(kListedLength())) return false;
    std::set<int> lists = {chain.path->slot};
    bool worth = false;
    for (size_t i = chain.begin; i < chain.end; ++i) {
      const RelationshipPattern& hop = chain.path->relationships[i];
      if (!hop.variable_length) continue;
      AddHopSlots(hop, lists);
      worth = worth || hop.repeated != nullptr || hop.min > 1;
      for (size_t k = chain.begin; k < chain.end; ++k) {
        worth = worth || (k != i && MayCollide(HopAt(chain, i), HopAt(chain, k)));
      }
    }
    for (const Conjunct* condition : chain.conditions) {
      const Expr& test = *condition->expr;
      // With these two, a RepeatNode drops a path as soon as it fails.
      const bool acyclic = chain.path->written_mode == PathMode::kAcyclic;
      if (acyclic || ListOfAllReduce(test) != nullptr) return false;
      if (!Intersect(PathSlotsRead(test, paths_), lists)) continue;
      // The search may have to try every path, and those within a bound are faster listed.
      const bool guides = ElementTestOf(test, chain) || !LengthTestsOf(test, chain).empty();
      if (!guides && longest < kRowsMax) return false;
      worth = worth || lists.size() > 1;
    }
    return worth;
  }

  // The slots that the hops outside the chain reach from the anchors, or else from the first node.
  std::set<int> FoundWithout(const PathChain& chain) const {
    std::multimap<int, const PatternHop*> hops;  // by each of their slots
    const PatternHop* const first = &HopAt(chain, chain.begin);
    const PatternHop* const last = &HopAt(chain, chain.end - 1);
    for (const PatternHop& hop : pattern_.hops) {
      if (first <= &hop && &hop <= last) continue;
      for (const int slot : SlotsOf(hop)) hops.emplace(slot, &hop);
    }
    std::set<int> found = bound_;
    found.insert(anchors_.begin(), anchors_.end());
    if (anchors_.empty()) found.insert(paths_[0]->nodes.front().slot);
    for (std::vector<int> open(found.begin(), found.end()); !open.empty();) {
      auto [at, end] = hops.equal_range(open.back());
      for (open.pop_back(); at != end; ++at) {
        for (const int slot : SlotsOf(*at->second)) {
          if (found.insert(slot).second) open.push_back(slot);
        }
      }
    }
    return found;
  }

  std::set<int> SlotsOf(const PatternHop& hop) const {
    std::set<int> slots = {pattern_.nodes[hop.left].slot, pattern_.nodes[hop.right].slot};
    AddHopSlots(*hop.relationship, slots);
    return slots;
  }

  // A search comes after the hops whose relationships it must avoid, and after what its conditions
  // read. If only the chain leads there, they would be scanned, with one search for each result.
  bool ForcesScan(const PathChain& chain) const {
    std::set<int> needs = needs_;
    for (const PatternHop& other : pattern_.hops) {
      for (size_t i = chain.begin; i < chain.end; ++i) {
        if (MayCollide(HopAt(chain, i), other)) needs.insert(other.relationship->slot);
      }
    }
    std::erase_if(needs, [&chain](int slot) { return chain.inner.contains(slot); });
    return !needs.empty() && !std::ranges::includes(FoundWithout(chain), needs);
  }

  static void Summarize(const PathChain& chain, RelationshipPattern& summary) {
    const double longest = LongestOf(*chain.path, chain.begin, chain.end);
    summary.begin = chain.path->begin;
    summary.variable_length = true;
    summary.min = 1;
    if (longest < kRowsMax) summary.max = static_cast<uint64_t>(longest);
    summary.direction = chain.path->relationships[chain.begin].direction;
    bool typed = true;
    for (size_t i = chain.begin; i < chain.end; ++i) {
      const RelationshipPattern& hop = chain.path->relationships[i];
      typed = typed && !hop.types.empty();
      summary.types.insert(summary.types.end(), hop.types.begin(), hop.types.end());
      if (hop.direction != summary.direction) summary.direction = PatternDirection::kBoth;
    }
    if (!typed) summary.types.clear();
  }

  Pattern& pattern_;
  const PathList& paths_;
  const std::set<int>& bound_;
  std::map<int, size_t> occurrences_;  // of the nodes, by slot
  // LINT-OK(pointer): it is only looked up
  std::map<const RelationshipPattern*, size_t> hop_places_;
  std::set<int> anchors_;  // the nodes that are bound, or found by a value
  std::set<int> needs_;
};

}  // namespace

bool PathUses::WantsSearch() const {
  return selects ||
         std::ranges::any_of(demands, [](const auto& entry) { return !entry.second->counts; });
}

PathChain PathChain::Of(const PathPattern& path, size_t begin, size_t end,
                        const std::set<int>& bound) {
  PathChain chain{&path, begin, end, {}, {}};
  for (size_t i = begin; i < end; ++i) {
    AddHopSlots(path.relationships[i], chain.inner);
    chain.inner.insert(path.nodes[i].slot);
  }
  if (chain.is_whole() && path.slot != kNoSlot) chain.inner.insert(path.slot);
  std::erase_if(chain.inner, [&](int slot) {
    return bound.contains(slot) || slot == path.nodes[begin].slot || slot == path.nodes[end].slot;
  });
  return chain;
}

bool MayNeedSearch(const PathList& paths) {
  const auto is_long = [](const PathPattern* path) {
    const auto varies = [](const RelationshipPattern& hop) { return hop.variable_length; };
    return std::ranges::any_of(path->relationships, varies) &&
           LongestOf(*path, 0, path->relationships.size()) > static_cast<double>(kListedLength());
  };
  const auto is_shortest = [](const PathPattern* path) { return path->shortest != Shortest::kNo; };
  return std::ranges::any_of(paths, is_long) && std::ranges::none_of(paths, is_shortest);
}

std::optional<PathChain> TakeChain(Pattern& pattern, const PathList& paths,
                                   const std::set<int>& bound, const Demand* after,
                                   RelationshipPattern& summary) {
  ChainChooser chooser(pattern, paths, bound);
  std::optional<PathChain> chain = after == nullptr ? chooser.OfSelector() : chooser.OfEnds(*after);
  if (chain.has_value()) chooser.Collapse(*chain, summary);
  return chain;
}

std::set<int> SlotsRead(const Expr& expr) {
  std::set<int> slots;
  AppendNeeds(expr, slots);
  AddSubqueryReads(expr, slots);
  return slots;
}

std::set<int> PathSlotsRead(const Expr& expr, const PathList& paths) {
  std::set<int> own;
  for (const PathPattern* path : paths) {
    own.insert(path->slot);
    for (const NodePattern& node : path->nodes) own.insert(node.slot);
    for (const RelationshipPattern& hop : path->relationships) AddHopSlots(hop, own);
  }
  std::set<int> slots = SlotsRead(expr);
  std::erase_if(slots, [&own](int slot) { return !own.contains(slot); });
  return slots;
}

bool IsPerMatch(const Expr& expr) {
  if (expr.kind == ExprKind::kFunction && (expr.function->random || expr.function->guards)) {
    return true;
  }
  return std::ranges::any_of(expr.args,
                             [](const ExprPtr& arg) { return arg != nullptr && IsPerMatch(*arg); });
}

ExprPtr ElementTest::For(int slot) const {
  ExprPtr predicate = Clone(*quantifier->args[1]);
  Rebind(*predicate, quantifier->slot, slot);
  if (quantifier->name == "all") return predicate;
  auto negation = std::make_unique<Expr>();
  negation->kind = ExprKind::kNot;
  negation->begin = predicate->begin;
  negation->args.push_back(std::move(predicate));
  return negation;
}

std::optional<ElementTest> ElementTestOf(const Expr& test, const PathChain& chain) {
  if (test.kind != ExprKind::kQuantifier || (test.name != "all" && test.name != "none") ||
      test.args[1] == nullptr || !IsIndependent(*test.args[1], chain)) {
    return std::nullopt;
  }
  const Expr& list = *test.args[0];
  if (IsOfPath(list, "nodes", chain)) return ElementTest{&test, ElementTest::Of::kNodes};
  if (IsOfPath(list, "relationships", chain) || IsOfPath(list, "rels", chain)) {
    return ElementTest{&test, ElementTest::Of::kRelationships};
  }
  if (!IsHopList(list, chain)) return std::nullopt;
  return ElementTest{&test, ElementTest::Of::kList, list.slot};
}

std::vector<PathSearchNode::LengthTest> LengthTestsOf(const Expr& test, const PathChain& chain) {
  constexpr std::pair<Op, Op> kMirrors[] = {{Op::kEqual, Op::kEqual},
                                            {Op::kLess, Op::kGreater},
                                            {Op::kLessEqual, Op::kGreaterEqual},
                                            {Op::kGreater, Op::kLess},
                                            {Op::kGreaterEqual, Op::kLessEqual}};
  std::vector<PathSearchNode::LengthTest> tests;
  for (size_t i = 0; test.kind == ExprKind::kComparison && i < test.ops.size(); ++i) {
    const bool on_left = IsLengthOf(*test.args[i], chain);
    const Expr& value = *test.args[on_left ? i + 1 : i];
    const auto* ops = std::ranges::find(kMirrors, test.ops[i], &std::pair<Op, Op>::first);
    if (ops == std::end(kMirrors) || (!on_left && !IsLengthOf(*test.args[i + 1], chain)) ||
        !IsIndependent(value, chain)) {
      return {};
    }
    tests.push_back({on_left ? ops->first : ops->second, &value});
  }
  return tests;
}

}  // namespace graphdb::cypher
// NOLINTEND(misc-no-recursion)
