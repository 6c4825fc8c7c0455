#include "core/shard/node_filter.h"

#include <algorithm>
#include <optional>

#include "core/base/hash128.h"
#include "core/base/mutant.h"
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
  if (!std::is_sorted(filter.hashes().begin(), filter.hashes().end())) {
    return absl::InvalidArgumentError("the hashes of a search are not sorted");
  }
  return absl::OkStatus();
}

uint64_t HashOfIndexKey(absl::string_view key) { return KeyedHash128(Hash128(), key).low; }

bool MatchesKey(const v1::NodeFilter& filter, absl::string_view index_key) {
  const auto range =
      std::partition_point(filter.ranges().begin(), filter.ranges().end(),
                           [&](const v1::KeyRange& one) { return one.end() <= index_key; });
  if (range != filter.ranges().end() && range->begin() <= index_key) return true;
  return !filter.hashes().empty() && !GRAPHDB_MUTANT("rule-X3.hashed-values") &&
         std::binary_search(filter.hashes().begin(), filter.hashes().end(),
                            HashOfIndexKey(index_key));
}

bool Matches(const v1::NodeFilter& filter, const graph::Node& node) {
  if (!filter.label().empty() && !node.HasLabel(filter.label())) return false;
  if (filter.properties().empty()) return true;
  const std::optional<graph::IndexKey> key =
      graph::IndexKeyOf(node.properties, NamesOf(filter.properties()));
  return key.has_value() && MatchesKey(filter, key->bytes);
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
