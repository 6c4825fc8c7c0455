// One page of the scan of a new constraint. It returns only what the scan needs instead of whole
// elements (v1::ConstraintSearch).
//
// Pure function of the reader; thread-safe.
#pragma once

#include "absl/status/statusor.h"
#include "core/shard/index/element_scan.h"
#include "proto/shard.pb.h"

namespace graphdb::shard {

// Requires a search with `constraint`.
absl::StatusOr<v1::SearchResult> SearchForConstraint(const SearchContext& context,
                                                     const v1::SearchNodes& search);

}  // namespace graphdb::shard
