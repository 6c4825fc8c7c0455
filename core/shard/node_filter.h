// NodeFilter: the predicate of a search for nodes or relationships, which shards answer and later
// validate.
//
// Pure functions; thread-safe.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/graph/element.h"
#include "proto/shard.pb.h"

namespace graphdb::shard {

using NodeFilters = google::protobuf::RepeatedPtrField<v1::NodeFilter>;

// kInvalidArgument unless the names are valid, the ranges are sorted and disjoint, and the
// hashes are sorted.
absl::Status CheckFilter(const v1::NodeFilter& filter);

// As in NodeFilter.hashes.
uint64_t HashOfIndexKey(absl::string_view key);

bool MatchesKey(const v1::NodeFilter& filter, absl::string_view index_key);
// It does not test whether the filter is for the entity of `element` (core/shard/index/elements.h).
bool Matches(const v1::NodeFilter& filter, const graph::Node& element);
// These take a logical key and its record; kDataLoss if that is malformed.
// Unset if the element lacks one of the properties. It decodes no other, which may be far larger.
absl::StatusOr<std::optional<std::string>> IndexKeyOfRecord(absl::string_view key,
                                                            absl::string_view record,
                                                            const std::vector<std::string>& names);
absl::StatusOr<bool> RecordMatches(const NodeFilters& filters, absl::string_view key,
                                   absl::string_view record);
// Whether one of them is for relationships, or for nodes.
bool AnyIsFor(const NodeFilters& filters, bool relationships);

inline std::vector<std::string> NamesOf(
    const google::protobuf::RepeatedPtrField<std::string>& names) {
  return {names.begin(), names.end()};
}

}  // namespace graphdb::shard
