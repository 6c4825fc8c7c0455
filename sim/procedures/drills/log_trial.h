// Writes random batches of three groups to a node's Raft log on a simulated disk, with crashes and
// failing calls. A model keeps the state after every batch. After a crash, the recovered state must
// be one of those at or after the last batch that completed.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <string>

namespace graphdb::sim {

// Returns what is wrong, or an empty string.
std::string TryLogCrashes(uint64_t seed);

}  // namespace graphdb::sim
