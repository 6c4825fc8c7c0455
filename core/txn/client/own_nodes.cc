#include "core/txn/client/own_nodes.h"

#include <optional>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/graph/index_key.h"
#include "core/shard/index/entries.h"
#include "core/shard/node_filter.h"

namespace graphdb::txn {

std::string PositionOf(const graph::Node& node, const std::string& label,
                       const std::vector<std::string>& properties) {
  if (!label.empty() && !node.HasLabel(label)) return {};
  const std::optional<graph::IndexKey> key = graph::IndexKeyOf(node.properties, properties);
  if (!key.has_value()) return {};
  return absl::StrCat(key->bytes, shard::PositionOfNode(storage::NodeKey(node.id)));
}

absl::StatusOr<bool> OwnNodes::CatchUp(const v1::NodeFilter& filter, Lookup lookup,
                                       size_t nodes_max) {
  if (written_.empty()) return true;
  const std::vector<std::string> properties = shard::NamesOf(filter.properties());
  Index& index = indexes_[{filter.label(), properties}];
  for (; index.seen < written_.size(); ++index.seen) {
    if (nodes_max-- == 0) return false;
    const ElementId id = written_[index.seen];
    const std::string* const record = lookup(id);
    if (record == nullptr) continue;
    GRAPHDB_ASSIGN_OR_RETURN(const graph::Node node, graph::DecodeNode(id, *record));
    std::string position = PositionOf(node, filter.label(), properties);
    if (!position.empty()) index.positions.insert(std::move(position));
  }
  return true;
}

absl::StatusOr<std::vector<graph::Node>> OwnNodes::Find(const v1::NodeFilter& filter, Lookup lookup,
                                                        Wanted wanted) {
  std::vector<graph::Node> found;
  if (written_.empty()) return found;
  GRAPHDB_RETURN_IF_ERROR(CatchUp(filter, lookup, SIZE_MAX).status());
  const std::vector<std::string> properties = shard::NamesOf(filter.properties());
  const Index& index = indexes_[{filter.label(), properties}];
  std::vector<graph::IndexRange> ranges;
  if (properties.empty()) ranges.push_back(graph::EqualRange({}));
  for (const v1::KeyRange& range : filter.ranges()) ranges.push_back({range.begin(), range.end()});
  for (const graph::IndexRange& range : ranges) {
    for (auto it = index.positions.lower_bound(range.begin);
         it != index.positions.end() && *it < range.end; ++it) {
      const ElementId id = shard::NodeAt(*it);
      const std::string* const record = wanted(*it) ? lookup(id) : nullptr;
      if (record == nullptr) continue;
      GRAPHDB_ASSIGN_OR_RETURN(graph::Node node, graph::DecodeNode(id, *record));
      if (PositionOf(node, filter.label(), properties) == *it) found.push_back(std::move(node));
    }
  }
  return found;
}

}  // namespace graphdb::txn
