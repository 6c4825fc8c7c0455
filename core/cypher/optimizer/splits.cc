// ChooseSplits: where the input of an aggregation, a DISTINCT or a sort is divided among tasks.
#include <algorithm>
#include <vector>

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

void ChooseSplit(ConsumerNode& consumer, const Limits& limits) {
  struct Link {
    const PlanNode* node;
    double inner_work = 0;
    double flow = 0;
  };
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
  const auto split = std::find_if(chain.begin(), chain.end(), [&limits](const Link& link) {
    return link.flow >= limits.task_rows / kSplitRowsDivisor;
  });
  if (split == chain.end()) return;
  double work = chain.back().flow;
  for (auto link = split + 1; link != chain.end(); ++link) {
    work += link->inner_work + std::max(link->flow, link[-1].flow) * WorkPerRow(*link->node);
  }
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
