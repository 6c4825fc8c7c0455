#include "core/shard/node_filter.h"

#include <algorithm>
#include <optional>

#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/graph/index_key.h"
#include "core/graph/schema.h"

namespace graphdb::shard {

absl::Status CheckFilter(const v1::NodeFilter& filter) {
  if (filter.label().size() > graph::kNameBytesMax ||
      static_cast<size_t>(filter.properties_size()) > graph::kIndexPropertiesMax) {
    return absl::InvalidArgumentError("a search has too long a label or too many properties");
  }
  absl::string_view end;
  for (const v1::KeyRange& range : filter.ranges()) {
    if (range.begin() < end || range.begin() >= range.end()) {
      return absl::InvalidArgumentError("the ranges of a search are not sorted and disjoint");
    }
    end = range.end();
  }
  return absl::OkStatus();
}

bool Matches(const v1::NodeFilter& filter, const graph::Node& node) {
  if (!filter.label().empty() && !node.HasLabel(filter.label())) return false;
  if (filter.properties().empty()) return true;
  const std::optional<graph::IndexKey> key =
      graph::IndexKeyOf(node.properties, NamesOf(filter.properties()));
  if (!key.has_value()) return false;
  const auto range =
      std::partition_point(filter.ranges().begin(), filter.ranges().end(),
                           [&](const v1::KeyRange& one) { return one.end() <= key->bytes; });
  return range != filter.ranges().end() && range->begin() <= key->bytes;
}

absl::StatusOr<bool> RecordMatches(const NodeFilters& filters, absl::string_view record) {
  std::optional<graph::Node> node;
  for (const v1::NodeFilter& filter : filters) {
    if (!filter.label().empty()) {
      GRAPHDB_ASSIGN_OR_RETURN(const bool labeled, graph::NodeHasLabel(record, filter.label()));
      if (!labeled) continue;
    }
    if (filter.properties().empty()) return true;
    if (!node.has_value()) {
      GRAPHDB_ASSIGN_OR_RETURN(node, graph::DecodeNode(ElementId(), record));
    }
    if (Matches(filter, *node)) return true;
  }
  return false;
}

}  // namespace graphdb::shard
