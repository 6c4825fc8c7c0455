// RewriteStart: the operators around the search that begins a query.
#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <utility>

#include "core/cypher/expression/functions.h"
#include "core/cypher/library/builtin_functions.h"
#include "core/cypher/optimizer/passes.h"

namespace graphdb::cypher {
namespace {

// The operators from the search upwards. Those that the plan does not have there are null.
struct Chain {
  NodeSearchNode* search = nullptr;
  PlanPtr* filter = nullptr;
  ExpandNode* expand = nullptr;
  PlanPtr* hop_filter = nullptr;
  PlanPtr* aggregate = nullptr;
  PlanPtr* project = nullptr;
  PlanPtr* distinct = nullptr;
  PlanPtr* sort = nullptr;
  PlanPtr* page = nullptr;
};

template <typename Node>
Node* At(const PlanPtr* link) {
  return link == nullptr ? nullptr : As<Node>(link->get());
}

// Removes the last link if it is such a node.
template <typename Node>
PlanPtr* TakeLink(std::vector<PlanPtr*>& links) {
  if (links.empty() || At<Node>(links.back()) == nullptr) return nullptr;
  PlanPtr* link = links.back();
  links.pop_back();
  return link;
}

Chain ChainOf(std::vector<PlanPtr*> links) {
  Chain chain;
  if (TakeLink<SingleRowNode>(links) == nullptr) return chain;
  chain.search = At<NodeSearchNode>(TakeLink<NodeSearchNode>(links));
  chain.filter = TakeLink<FilterNode>(links);
  chain.expand = At<ExpandNode>(TakeLink<ExpandNode>(links));
  if (chain.expand != nullptr) chain.hop_filter = TakeLink<FilterNode>(links);
  chain.aggregate = TakeLink<AggregateNode>(links);
  if (chain.expand != nullptr || chain.aggregate != nullptr) return chain;
  chain.project = TakeLink<ProjectNode>(links);
  chain.distinct = TakeLink<DistinctNode>(links);
  chain.sort = TakeLink<SortNode>(links);
  chain.page = TakeLink<PaginateNode>(links);
  return chain;
}

const Expr* ColumnOf(const ProjectNode& project, const Expr& variable) {
  const auto slot = std::find(project.slots.begin(), project.slots.end(), variable.slot);
  if (!IsVariable(variable) || slot == project.slots.end()) return nullptr;
  return project.exprs[static_cast<size_t>(slot - project.slots.begin())];
}

// The properties of the searched node that the sort is by. Empty unless all keys are such
// properties in one direction.
std::vector<std::string> SortedBy(const Chain& chain) {
  const ProjectNode& project = *At<ProjectNode>(chain.project);
  const SortNode& sort = *At<SortNode>(chain.sort);
  std::vector<std::string> properties;
  for (size_t i = 0; i < sort.keys.size(); ++i) {
    const Expr* column = ColumnOf(project, *sort.keys[i]);
    const Expr& key = column != nullptr ? *column : *sort.keys[i];
    if (sort.descending[i] != sort.descending[0] || key.kind != ExprKind::kProperty) return {};
    const Expr* node = column != nullptr ? key.args[0].get() : ColumnOf(project, *key.args[0]);
    if (node == nullptr || !IsVariable(*node) || node->slot != chain.search->slot) return {};
    properties.push_back(key.name);
  }
  return properties;
}

// Properties that have a single value may be left out at the beginning.
bool GivesOrder(const SearchSpec& search, const std::vector<std::string>& keys) {
  const size_t fixed = search.list_at.value_or(search.equal.size());
  for (size_t first = 0; first <= fixed && first + keys.size() <= search.properties.size();
       ++first) {
    const auto from = search.properties.begin() + static_cast<ptrdiff_t>(first);
    if (std::equal(keys.begin(), keys.end(), from)) return true;
  }
  return false;
}

// Turns a scan into a search of the whole index on `keys`, if there is one.
bool ScanIndex(SearchSpec& search, const std::vector<std::string>& keys,
               const Statistics& statistics) {
  const auto fits = [&](const graph::IndexDefinition& index) {
    return index.is_ordered() && !index.relationships && index.label == search.label &&
           index.properties == keys;
  };
  // An equality is likely to leave few nodes, which would be far apart in the index.
  if (keys.size() > 1 || !search.equal.empty() ||
      std::none_of(statistics.indexes().begin(), statistics.indexes().end(), fits)) {
    return false;
  }
  search.properties = keys;
  search.lower = search.upper = {};
  search.prefix = search.substring = nullptr;
  search.region = {};
  search.indexed = true;
  return true;
}

bool UseIndexOrder(const Chain& chain, const Statistics& statistics) {
  if (chain.project == nullptr || chain.sort == nullptr || chain.page == nullptr ||
      At<PaginateNode>(chain.page)->limit == nullptr) {
    return false;
  }
  NodeSearchNode& search = *chain.search;
  SortNode& sort = *At<SortNode>(chain.sort);
  const std::vector<std::string> keys = SortedBy(chain);
  if (keys.empty()) return false;
  if (!search.indexed) {
    if (!ScanIndex(search, keys, statistics)) return false;
    search.with_missing = true;
  }
  if (!GivesOrder(search, keys)) return false;
  search.ordered = true;
  search.descending = sort.descending[0];
  sort.after_ordered_search = sort.hidden = true;
  return true;
}

// The search that begins with the node which decides a call of min or max.
std::optional<SearchSpec> SearchForExtreme(const Chain& chain, const Expr& call,
                                           const Statistics& statistics) {
  const absl::string_view name = call.kind == ExprKind::kCountStar ? "count" : call.function->name;
  if (name != "min" && name != "max") return std::nullopt;
  const Expr& value = *call.args[0];
  SearchSpec search = *chain.search;
  if (value.kind != ExprKind::kProperty || !IsVariable(*value.args[0]) ||
      value.args[0]->slot != search.slot) {
    return std::nullopt;
  }
  // A filter without an index may reject most nodes, which a scan passes faster.
  if (!search.indexed &&
      (chain.filter != nullptr || !ScanIndex(search, {value.name}, statistics))) {
    return std::nullopt;
  }
  if (!GivesOrder(search, {value.name})) return std::nullopt;
  search.ordered = true;
  search.descending = name == "max";
  return search;
}

// Puts a new node on top of `plan`.
template <typename Node>
Node& Push(PlanPtr& plan, const PlanNode& like) {
  PlanPtr input = std::exchange(plan, std::make_unique<Node>());
  plan->width = like.width;
  plan->estimate = std::min(like.estimate, 1.0);
  if (input != nullptr) plan->children.push_back(std::move(input));
  return static_cast<Node&>(*plan);
}

// Gives an aggregation of nothing but min and max only the node that decides each call.
bool UseIndexEnds(const Chain& chain, const Statistics& statistics) {
  AggregateNode* const aggregate = At<AggregateNode>(chain.aggregate);
  FilterNode* const filter = At<FilterNode>(chain.filter);
  const auto may_fail = [](const Expr* test) { return MayFail(*test); };
  if (aggregate == nullptr || !aggregate->keys.empty() || aggregate->calls.empty() ||
      chain.expand != nullptr ||
      (filter != nullptr && std::ranges::any_of(filter->predicates, may_fail))) {
    return false;
  }
  auto one = std::make_unique<Expr>();
  one->kind = ExprKind::kLiteral;
  one->literal = Datum::Integer(1);
  PlanPtr ends;
  Push<UnionNode>(ends, *chain.search).columns = chain.search->width;
  for (const Expr* call : aggregate->calls) {
    const std::optional<SearchSpec> search = SearchForExtreme(chain, *call, statistics);
    if (!search.has_value()) return false;
    PlanPtr& end = ends->children.emplace_back();
    Push<SingleRowNode>(end, *ends);
    static_cast<SearchSpec&>(Push<NodeSearchNode>(end, *ends)) = *search;
    if (filter != nullptr) Push<FilterNode>(end, *ends).predicates = filter->predicates;
    SortNode& sort = Push<SortNode>(end, *ends);
    sort.keys = {call->args[0].get()};
    sort.descending = {search->descending};
    sort.after_ordered_search = sort.hidden = true;
    Push<PaginateNode>(end, *ends).limit = one.get();
  }
  aggregate->owned.push_back(std::move(one));
  if (filter != nullptr) std::ranges::move(filter->owned, std::back_inserter(aggregate->owned));
  aggregate->children[0] = std::move(ends->children.size() > 1 ? ends : ends->children[0]);
  return true;
}

bool OnlyCounts(const AggregateNode* aggregate, int slot) {
  const auto counts = [slot](const Expr* call) {
    return call->kind == ExprKind::kCountStar ||
           (call->function->name == "count" && IsVariable(*call->args[0]) &&
            call->args[0]->slot == slot);
  };
  return aggregate != nullptr && aggregate->keys.empty() &&
         std::ranges::all_of(aggregate->calls, counts);
}

void UseCounts(PlanPtr& link, std::vector<txn::CountSpec> specs) {
  auto count = std::make_unique<CountNode>();
  count->specs = std::move(specs);
  for (const Expr* call : At<AggregateNode>(&link)->calls) count->slots.push_back(call->slot);
  count->width = link->width;
  count->estimate = link->estimate;
  count->fallback = std::move(link);
  link = std::move(count);
}

// For an aggregation that counts a scan of one type.
bool UseCountOfType(std::vector<PlanPtr*> links) {
  if (TakeLink<SingleRowNode>(links) == nullptr) return false;
  const auto* const search = At<RelationshipSearchNode>(TakeLink<RelationshipSearchNode>(links));
  const auto* const ends = At<EndpointsNode>(TakeLink<EndpointsNode>(links));
  PlanPtr* const aggregate = TakeLink<AggregateNode>(links);
  if (search == nullptr || ends == nullptr || aggregate == nullptr || !search->properties.empty() ||
      ends->direction == PatternDirection::kBoth || ends->left_slot == ends->right_slot ||
      !OnlyCounts(At<AggregateNode>(aggregate), search->slot)) {
    return false;
  }
  UseCounts(*aggregate, {{true, search->label}});
  return true;
}

// What the aggregation counts, if it counts all nodes of a label or relationships of some types.
std::vector<txn::CountSpec> CountedBy(const Chain& chain) {
  const ExpandNode* expand = chain.expand;
  const int counted = expand != nullptr ? expand->relationship_slot : chain.search->slot;
  if (!OnlyCounts(At<AggregateNode>(chain.aggregate), counted) || chain.filter != nullptr ||
      chain.hop_filter != nullptr || !chain.search->properties.empty()) {
    return {};
  }
  if (expand == nullptr) return {{false, chain.search->label}};
  const std::set<std::string> types(expand->types.begin(), expand->types.end());
  if (expand->into || expand->direction == graph::Direction::kBoth ||
      !chain.search->label.empty() || types.count("") > 0) {
    return {};
  }
  std::vector<txn::CountSpec> specs;
  specs.reserve(types.size());
  for (const std::string& type : types) specs.push_back({true, type});
  if (specs.empty()) specs.push_back({true, ""});
  return specs;
}

// Adds a column to `lower`, and returns the expression that reads it.
template <typename Lower>
ExprPtr AddColumn(Lower& lower, std::vector<const Expr*>& columns, ExprPtr expr) {
  auto slot = std::make_unique<Expr>();
  slot->kind = ExprKind::kSlot;
  slot->slot = static_cast<int>(lower.width++);
  slot->begin = expr->begin;
  columns.push_back(lower.owned.emplace_back(std::move(expr)).get());
  return slot;
}

ExprPtr CallOf(absl::string_view function, ExprPtr argument, const Expr& at) {
  ExprPtr call = Clone(at);
  call->name = std::string(function);
  call->function = FindFunction(function);
  call->args[0] = std::move(argument);
  return call;
}

// The calls whose results NewMerger combines to that of `call`; none if that is not possible.
std::vector<ExprPtr> PartsOf(const Expr& call) {
  std::vector<ExprPtr> parts;
  const absl::string_view name = call.kind == ExprKind::kCountStar ? "count" : call.function->name;
  if (call.distinct) return parts;
  if (name == "count" || name == "sum" || name == "min" || name == "max") {
    parts.push_back(Clone(call));
  } else if (name == "avg") {
    auto as_float = std::make_unique<Expr>();
    as_float->kind = ExprKind::kArithmetic;
    as_float->begin = call.begin;
    as_float->ops.push_back(Op::kMultiply);
    as_float->args.push_back(Clone(*call.args[0]));
    as_float->args.emplace_back(std::make_unique<Expr>())->literal = Datum::Float(1);
    parts.push_back(CallOf("sum", std::move(as_float), call));
    parts.push_back(CallOf("count", Clone(*call.args[0]), call));
  }
  return parts;
}

// Makes `upper` read its keys and arguments from the columns of the operator that it returns.
PlanPtr SplitIntoParts(AggregateNode& upper) {
  auto lower = std::make_unique<AggregateNode>();
  for (const Expr*& key : upper.keys) {
    key = upper.owned.emplace_back(AddColumn(*lower, lower->keys, Clone(*key))).get();
  }
  for (const Expr*& call : upper.calls) {
    ExprPtr merger = Clone(*call);
    merger->args.clear();
    for (ExprPtr& part : PartsOf(*call)) {
      part->slot = static_cast<int>(lower->width);
      merger->args.push_back(AddColumn(*lower, lower->calls, std::move(part)));
    }
    call = upper.owned.emplace_back(std::move(merger)).get();
  }
  upper.merges = true;
  return lower;
}

PlanPtr SplitIntoArguments(AggregateNode& upper) {
  auto lower = std::make_unique<ProjectNode>();
  for (const Expr*& key : upper.keys) {
    key = upper.owned.emplace_back(AddColumn(*lower, lower->exprs, Clone(*key))).get();
  }
  for (const Expr*& call : upper.calls) {
    ExprPtr reader = Clone(*call);
    for (ExprPtr& arg : reader->args) arg = AddColumn(*lower, lower->exprs, std::move(arg));
    call = upper.owned.emplace_back(std::move(reader)).get();
  }
  for (size_t i = 0; i < lower->width; ++i) lower->slots.push_back(static_cast<int>(i));
  return lower;
}

bool AllRunOnShards(const std::vector<const Expr*>& exprs, const Chain& chain,
                    const ExpandNode* hop) {
  return std::all_of(exprs.begin(), exprs.end(), [&chain, hop](const Expr* expr) {
    return RunsOnShards(*expr, chain.search->slot, hop);
  });
}

bool AggregateOnShards(const Chain& chain) {
  AggregateNode& aggregate = *At<AggregateNode>(chain.aggregate);
  const ExpandNode* const hop = chain.expand;
  const FilterNode* const filter = At<FilterNode>(chain.hop_filter);
  if (!AllRunOnShards(aggregate.keys, chain, hop) || !AllRunOnShards(aggregate.calls, chain, hop) ||
      (filter != nullptr && !AllRunOnShards(filter->predicates, chain, hop)) ||
      (hop != nullptr && hop->into)) {
    return false;
  }
  const bool in_parts = std::none_of(aggregate.calls.begin(), aggregate.calls.end(),
                                     [](const Expr* call) { return PartsOf(*call).empty(); });
  // A row for each relationship would be larger than the adjacency lists.
  if (hop != nullptr && !in_parts) return false;
  PlanPtr lower = in_parts ? SplitIntoParts(aggregate) : SplitIntoArguments(aggregate);
  lower->estimate = in_parts ? aggregate.estimate : aggregate.children[0]->estimate;
  lower->children.push_back(std::move(aggregate.children[0]));
  aggregate.children[0] = std::move(lower);
  MoveToShards(aggregate.children[0], {});
  return true;
}

void UseShards(const Chain& chain) {
  const NodeSearchNode& search = *chain.search;
  // A seek by equality finds few nodes, and only the operator itself tests a list.
  if ((search.indexed && !search.equal.empty()) || search.list_at.has_value()) return;
  const FilterNode* const filter = At<FilterNode>(chain.filter);
  if (filter != nullptr && !AllRunOnShards(filter->predicates, chain, nullptr)) return;
  if (chain.aggregate != nullptr && AggregateOnShards(chain)) return;
  const FragmentContext context{At<DistinctNode>(chain.distinct), At<SortNode>(chain.sort),
                                At<PaginateNode>(chain.page)};
  if (chain.project != nullptr && MoveToShards(*chain.project, context)) return;
  // It is worth a program only if the filter tests more than the search does.
  if (filter != nullptr && filter->predicates.size() > search.properties.size()) {
    MoveToShards(*chain.filter, {});
  }
}

}  // namespace

void RewriteStart(PlanPtr& root, const Statistics& statistics, bool writes) {
  std::vector<PlanPtr*> links = {&root};
  while (!(*links.back())->children.empty()) {
    if (auto* all = At<UnionNode>(links.back())) {
      for (PlanPtr& part : all->children) RewriteStart(part, statistics, writes);
      return;
    }
    links.push_back((*links.back())->children.data());
  }
  if (!writes && UseCountOfType(links)) return;
  const Chain chain = ChainOf(std::move(links));
  if (chain.search == nullptr || chain.search->dynamic_label != nullptr) return;
  if (UseIndexOrder(chain, statistics) || UseIndexEnds(chain, statistics) || writes) {
    return;
  }
  std::vector<txn::CountSpec> counted = CountedBy(chain);
  UseShards(chain);
  if (!counted.empty()) UseCounts(*chain.aggregate, std::move(counted));
}

}  // namespace graphdb::cypher
