// ChooseSplits: where the input of an aggregation, a DISTINCT or a sort is divided among tasks.
#include <algorithm>
#include <vector>

#include "core/cypher/operators/parallel.h"
#include "core/cypher/optimizer/passes.h"

namespace graphdb::cypher {
namespace {

// A split needs at least a 64th of Limits::task_rows, so that its ranges have similar work.
constexpr double kSplitRowsDivisor = 64;
// An operator on rows of Datums takes about as long for one as those on columns for so many.
constexpr double kDatumRowWork = 20;

// The rows that it passes on. Its estimate also counts those that their weights stand for.
double FlowOf(const PlanNode& node, double input) {
  const auto* hop = dynamic_cast<const ImageExpandNode*>(&node);
  if (hop != nullptr && hop->counted) return input;
  return node.children.empty() ? node.estimate
                               : input * node.estimate / std::max(1.0, node.children[0]->estimate);
}

double WorkPerRow(const PlanNode& node) {
  return dynamic_cast<const VarExpandNode*>(&node) != nullptr ? kDatumRowWork : 1;
}

// Returns false if one of the inner plans of `node` cannot run in a task.
bool AddInnerWork(const PlanNode& node, double* work) {
  if (dynamic_cast<const HashJoinNode*>(&node) != nullptr) return true;  // it is built before
  std::vector<const PlanNode*> open;
  for (size_t i = 1; i < node.children.size(); ++i) open.push_back(node.children[i].get());
  while (!open.empty()) {
    const PlanNode* const inner = open.back();
    open.pop_back();
    if (inner->parallelism() == Parallelism::kNone) return false;
    *work += inner->estimate * WorkPerRow(*inner);
    for (const PlanPtr& child : inner->children) open.push_back(child.get());
  }
  return true;
}

struct Link {
  const PlanNode* node;
  double inner_work = 0;
  double flow = 0;
};

// Of the links after the first, through the last.
double WorkBetween(const Link* first, const Link* last) {
  double work = 0;
  for (const Link* link = first + 1; link <= last; ++link) {
    work += link->inner_work + std::max(link->flow, link[-1].flow) * WorkPerRow(*link->node);
  }
  return work;
}

// A task combines only its own rows, so each task repeats the work above a Combine for the same
// values. Where that costs more than all work below it, this drops the links below it.
void CombineBeforeSplit(const Limits& limits, std::vector<Link>* chain) {
  for (Link* link = chain->data(); link <= &chain->back(); ++link) {
    const auto* const combine = dynamic_cast<const CombineNode*>(link->node);
    if (combine == nullptr || !combine->hashes || combine->hidden) continue;
    const double share = std::min(1.0, combine->distinct_rows / link->flow);
    const double below = WorkBetween(chain->data(), link);
    const double above = WorkBetween(link, &chain->back());
    const double repeated = std::min(1.0, share * TasksForWork(below + above, limits)) - share;
    if (repeated * above <= below) continue;
    chain->erase(chain->begin(), chain->begin() + (link - chain->data()));
    for (Link& later : *chain) {
      later.flow *= share;
      later.inner_work *= share;
    }
    link = chain->data();
  }
}

void ChooseSplit(ConsumerNode& consumer, const Limits& limits) {
  std::vector<Link> chain = {{consumer.children[0].get()}};  // down to the lowest possible split
  while (chain.back().node->parallelism() == Parallelism::kByRows &&
         AddInnerWork(*chain.back().node, &chain.back().inner_work)) {
    chain.push_back({chain.back().node->children[0].get()});
  }
  std::reverse(chain.begin(), chain.end());
  chain[0].flow = chain[0].node->estimate;
  for (size_t i = 1; i < chain.size(); ++i) {
    chain[i].flow = FlowOf(*chain[i].node, chain[i - 1].flow);
  }
  CombineBeforeSplit(limits, &chain);
  const auto split = std::find_if(chain.begin(), chain.end(), [&limits](const Link& link) {
    return link.flow >= limits.task_rows / kSplitRowsDivisor;
  });
  if (split == chain.end()) return;
  const double work = chain.back().flow + WorkBetween(&*split, &chain.back());
  if (work < limits.task_rows) return;
  consumer.split = split->node;
  consumer.work_per_row = work / split->flow;
}

// `may_stop` says that a later operator may not ask for all rows.
void Visit(PlanNode* node, bool may_stop, const Limits& limits) {
  for (; !node->children.empty(); node = node->children[0].get()) {
    // An inner plan that begins with its outer rows has too few of them at a time.
    for (size_t i = 1; i < node->children.size(); ++i) {
      const auto* call = As<SubqueryNode>(node);
      if (As<UnionNode>(node) != nullptr || (call != nullptr && call->query->imports.empty())) {
        Visit(node->children[i].get(), may_stop, limits);
      }
    }
    may_stop = may_stop || As<PaginateNode>(node) != nullptr;
    auto* const consumer = As<ConsumerNode>(node);
    if (consumer == nullptr || (may_stop && As<DistinctNode>(node) != nullptr)) continue;
    may_stop = false;
    ChooseSplit(*consumer, limits);
  }
}

}  // namespace

void ChooseSplits(PlanNode& root, const Limits& limits) { Visit(&root, false, limits); }

}  // namespace graphdb::cypher
