#include "core/shard/node_filter.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/hash128.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/graph/index_key.h"
#include "core/graph/schema.h"
#include "core/shard/index/elements.h"

namespace graphdb::shard {

absl::Status CheckFilter(const v1::NodeFilter& filter) {
  if (filter.label().size() > graph::kNameBytesMax ||
      static_cast<size_t>(filter.properties_size()) > graph::kIndexPropertiesMax) {
    return absl::InvalidArgumentError("a search has too long a label or too many properties");
  }
  if (filter.relationships() && filter.label().empty()) {
    return absl::InvalidArgumentError("a search for relationships has no type");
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

bool Matches(const v1::NodeFilter& filter, const graph::Node& element) {
  if (!filter.label().empty() && !element.HasLabel(filter.label())) return false;
  if (filter.properties().empty()) return true;
  const std::optional<graph::IndexKey> key =
      graph::IndexKeyOf(element.properties, NamesOf(filter.properties()));
  return key.has_value() && MatchesKey(filter, key->bytes);
}

absl::StatusOr<std::optional<std::string>> IndexKeyOfRecord(absl::string_view key,
                                                            absl::string_view record,
                                                            const std::vector<std::string>& names) {
  graph::PropertyMap properties;
  for (const std::string& name : names) {
    GRAPHDB_ASSIGN_OR_RETURN(graph::Value value, DecodeProperty(key, record, name));
    if (!value.is_null()) properties.emplace(name, std::move(value));
  }
  std::optional<graph::IndexKey> found = graph::IndexKeyOf(properties, names);
  if (!found.has_value()) return std::nullopt;
  return std::move(found->bytes);
}

absl::StatusOr<bool> RecordMatches(const NodeFilters& filters, absl::string_view key,
                                   absl::string_view record) {
  if (!storage::IsElementKey(key)) return false;
  for (const v1::NodeFilter& filter : filters) {
    if (filter.relationships() != IsEdgeKey(key)) continue;
    GRAPHDB_ASSIGN_OR_RETURN(const bool labeled, ElementHasLabel(key, record, filter.label()));
    if (!labeled) continue;
    if (filter.properties().empty()) return true;
    GRAPHDB_ASSIGN_OR_RETURN(const std::optional<std::string> index_key,
                             IndexKeyOfRecord(key, record, NamesOf(filter.properties())));
    if (index_key.has_value() && MatchesKey(filter, *index_key)) return true;
  }
  return false;
}

bool AnyIsFor(const NodeFilters& filters, bool relationships) {
  return std::any_of(filters.begin(), filters.end(), [relationships](const v1::NodeFilter& filter) {
    return filter.relationships() == relationships;
  });
}

}  // namespace graphdb::shard
