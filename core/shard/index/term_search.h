// SearchTerms: one page of the postings that a full-text search asks a shard for, or their counts
// or best matches (rule X9).
//
// It reads the index if the shard has built it and knows its totals at the timestamp. Otherwise it
// analyzes the elements, which gives the same postings and totals.
//
// Pure function of the reader; thread-safe.
#pragma once

#include "absl/status/statusor.h"
#include "core/shard/index/element_scan.h"
#include "core/shard/index/superseded.h"
#include "proto/shard.pb.h"

namespace graphdb::shard {

// Requires a search with terms that CheckSearch accepts. `*superseded` may be null, and is
// extended.
absl::StatusOr<v1::SearchResult> SearchTerms(const SearchContext& context,
                                             const v1::SearchNodes& search,
                                             Superseded::Ref* superseded);

}  // namespace graphdb::shard
