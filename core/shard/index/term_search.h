// SearchTerms: one page of the postings that a full-text search asks a shard for, or their counts
// or best matches (rule X9).
//
// It reads the index if the shard has built it and knows its totals at the timestamp. Otherwise it
// analyzes the elements, which gives the same postings and totals. If the leader lends it cached
// terms, it counts and ranks those, and reads only what they lack.
//
// Pure function of the reader; thread-safe.
#pragma once

#include "absl/status/statusor.h"
#include "core/shard/index/element_scan.h"
#include "core/shard/index/search_aids.h"
#include "proto/shard.pb.h"

namespace graphdb::shard {

// Requires a search with terms that CheckSearch accepts. It improves the aids.
absl::StatusOr<v1::SearchResult> SearchTerms(const SearchContext& context,
                                             const v1::SearchNodes& search, SearchAids* aids);

}  // namespace graphdb::shard
