// A random run of one small Raft group. Messages are dropped, duplicated and reordered, links are
// cut, writes and applies are held back, and crashes lose unsynced writes and unflushed batches.
// Meanwhile the replicas get proposals, reads, transfers, config changes and snapshots.
//
// A violation of the rules in cluster.h and step_watch.h fails a GRAPHDB_CHECK.
//
// For tests and the simulator; not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "core/raft/types.h"

namespace graphdb::raft {

struct RandomRunShape {
  uint64_t founding_voters = 3;  // at most; the other replicas have to be added
  bool changes_config = true;
  bool has_slow_disk = false;  // most writes of one replica at a time wait much longer
  bool thrifty_reads = false;
  bool announce_commits = true;
  size_t max_append_entries = 3;
};

struct RandomRunResult {
  LogIndex committed;
  size_t reads = 0;
  // Empty if the group committed an entry after the faults; otherwise the state of each replica.
  std::string stalled;
};

RandomRunResult PlayRandomRun(uint64_t seed, const RandomRunShape& shape);

}  // namespace graphdb::raft
