// Halt: the most recent series of times that a node stopped by itself, or failed to
// start, for one kind of reason.
//
// Plain values; thread-safe.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "core/env/time.h"

namespace graphdb::sim {

struct Halt {
  // A node that has run for this long since it halted has recovered.
  static constexpr Duration kRecoveredAfter = Duration::Seconds(5);

  absl::Status reason;  // The first halt's. The later ones had the same status code.
  uint64_t count = 0;   // Zero if the node has never halted.
  Duration first;
  Duration last;
  uint64_t incarnation = 0;    // The incarnation that halted last.
  bool during_faults = false;  // Faults were still being injected at the last halt.
};

}  // namespace graphdb::sim
