// The passes that ask each node what it reads.
#include <algorithm>
#include <utility>

#include "core/cypher/optimizer/passes.h"
#include "core/cypher/runtime/demand.h"

namespace graphdb::cypher {

void NarrowHops(PlanNode& root, bool writes, bool of_image) {
  Demand result;
  const bool ends_with_write = As<CreateNode>(&root) != nullptr || As<SetNode>(&root) != nullptr ||
                               As<DeleteNode>(&root) != nullptr || As<MergeNode>(&root) != nullptr;
  if (!ends_with_write) result.AddFirst(root.width, Use::kFull);
  DemandWalk(writes, of_image).Walk(root, std::move(result));
}

GraphNeeds NeedsOf(const PlanNode& root) {
  GraphNeeds needs;
  bool scans_all = false;
  // Each node, and whether an operator above it may stop asking for rows.
  for (std::vector<std::pair<const PlanNode*, bool>> open = {{&root, false}}; !open.empty();) {
    auto [node, may_stop] = open.back();
    open.pop_back();
    const auto* page = dynamic_cast<const PaginateNode*>(node);
    if (page != nullptr && page->limit != nullptr) may_stop = true;
    if (dynamic_cast<const AggregateNode*>(node) || dynamic_cast<const SortNode*>(node)) {
      may_stop = false;
    }
    for (const PlanPtr& child : node->children) open.emplace_back(child.get(), may_stop);
    const GraphAccess access = node->graph_access();
    if (access.scans_image) needs.scans_image = true;
    if (access.ordered_search) needs.ordered_search = true;
    if (access.relationship_properties) needs.relationship_properties = true;
    if (access.scans) {
      needs.scanned_nodes = std::max(needs.scanned_nodes, access.scanned_nodes);
      scans_all = scans_all || !may_stop;
    }
  }
  needs.may_end_early = needs.scanned_nodes > 0 && !scans_all;
  return needs;
}

}  // namespace graphdb::cypher
