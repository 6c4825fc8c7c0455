// The workload `search`: one client creates and drops every kind of index and constraint, on a few
// nodes or on a few relationships, while the others search and change them.
//
// A search is followed, in the same statement, by a read of all elements through their ids. The
// oracle `searches` computes from those what the search must have found. It also requires that:
//
//   - The elements satisfy each constraint that was in force throughout the statement.
//   - No two have the same key, the word "solo" or the vector [0, 0, 1]. An element takes one of
//     these only after a search has found no other with it.
//
// Full-text indexes have both analyzer versions, whose scores differ by an emoji in some titles.
//
// What it does not see: languages, and sloppy phrases (the tests in core/graph/text).
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>

#include "sim/workload/workload.h"

namespace graphdb::sim {

// `name` is "search" or "search-edges". With the suffix "-rewrites", a transaction repeats its
// search after each of several writes.
std::unique_ptr<Workload> MakeSearchWorkload(uint64_t first_id, absl::string_view name);

}  // namespace graphdb::sim
