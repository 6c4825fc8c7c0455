// The workloads `counters` and `turns`: explicit transactions increment a few counters, one in each
// statement and in any order, so that they wait for each other and deadlock. Some return the new
// values, some read a counter first, and some update all counters at once. The first client is
// sometimes idle before its commit, or never commits. A client repeats a transaction that has lost
// a conflict, as a driver does.
//
// The oracle `counters` requires that each value that a committed transaction has seen is the
// number of increments with an earlier commit timestamp (rule T11).
//
// `turns` runs without faults, but leaders may change. The oracle `starvation` then also requires
// that the transactions of all other clients are answered in time, that each commits within a few
// attempts, and that few of those without results are repeated at all (rule T10).
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>

#include "sim/workload/workload.h"

namespace graphdb::sim {

// `calm` selects `turns`.
std::unique_ptr<Workload> MakeTurnsWorkload(uint64_t first_id, bool calm);

}  // namespace graphdb::sim
