// What clients report to the oracles and to the result of a run.
//
// Plain values.
#pragma once

#include <cstdint>

#include "core/base/ids.h"
#include "sim/check/history.h"

namespace graphdb::sim {

// What a client was told of a write of its session.
struct WriteOutcome {
  uint32_t client = 0;
  Duration invoked;
  uint64_t session = 0;
  uint64_t sequence = 0;
  Outcome outcome = Outcome::kInfo;
  Timestamp commit;            // kOk
  bool writes_surely = false;  // a statement may find nothing to write
};

// What somebody was told that the whole graph holds at a timestamp.
struct GraphCount {
  Timestamp at;
  uint64_t nodes = 0;
  uint64_t edges = 0;

  friend bool operator==(const GraphCount&, const GraphCount&) = default;
};

struct SessionCounters {
  uint64_t requests = 0;
  uint64_t acknowledged = 0;
  uint64_t failed = 0;
  uint64_t unknown = 0;
  uint64_t conflicts = 0;
  uint64_t attempts = 0;
  uint64_t retried = 0;      // attempts with retry = true
  uint64_t multi_shard = 0;  // acknowledged writes that touch several shards
};

}  // namespace graphdb::sim
