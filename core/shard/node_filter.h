// NodeFilter: the predicate of a search for nodes, which shards answer and later validate.
//
// Pure functions; thread-safe.
#pragma once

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
bool Matches(const v1::NodeFilter& filter, const graph::Node& node);
// `record` is an encoded node; kDataLoss if it is not.
absl::StatusOr<bool> RecordMatches(const NodeFilters& filters, absl::string_view record);

inline std::vector<std::string> NamesOf(
    const google::protobuf::RepeatedPtrField<std::string>& names) {
  return {names.begin(), names.end()};
}

}  // namespace graphdb::shard
