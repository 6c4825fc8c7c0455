// Search: one page of the elements of a shard that match a filter at a timestamp.
//
// It reads the filter's index if the shard has built it. Otherwise it tests the elements of the
// label, or all elements, in the order of their keys. A cursor is one byte for that choice and a
// position (element_scan.h), so a search continues in the way that it began.
//
// Pure functions of the reader; thread-safe.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "core/graph/node_program.h"
#include "core/shard/index/element_scan.h"
#include "core/shard/node_filter.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

absl::Status CheckSearch(const v1::SearchNodes& search);
// A write changes the result only if the element matches one of them before or after it.
NodeFilters FiltersOf(const v1::SearchNodes& search);

// Requires a search without terms or vectors.
// `positions` are as in SearchAids.
absl::StatusOr<v1::SearchResult> Search(
    const SearchContext& context, const v1::SearchNodes& search,
    const std::optional<std::vector<storage::KeyRange>>& positions = {});

// Replaces the nodes of `result` with the program's output or failure.
absl::Status Reduce(const graph::RunNodeProgram& run, const SearchContext& context,
                    const v1::SearchNodes& search, const graph::ReadRelationships& relationships,
                    v1::SearchResult* result);

}  // namespace graphdb::shard
