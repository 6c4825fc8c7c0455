// Finds the client operations of a recording that wrote to a graph element. It reads the recorded
// text of requests and results, so an id beyond the recorded length of a text is not found.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/explain/recording.h"

namespace graphdb::sim {

// The ids that the request of `op` addresses, in order and without duplicates.
std::vector<uint64_t> ElementsAskedBy(const RecordedOp& op);

bool Deletes(const RecordedOp& op, uint64_t element);

// These return indexes of Recording::ops(), in order, of writes that began no later than `until`.
// A write that creates or deletes a relationship also counts as a write to the nodes that it names.
std::vector<size_t> WritesTo(const Recording& recording, uint64_t element, Duration until);
std::vector<size_t> WritesWithTag(const Recording& recording, uint64_t tag, Duration until);

}  // namespace graphdb::sim
