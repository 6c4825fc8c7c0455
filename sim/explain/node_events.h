// Turns the starts, crashes and halts of a recording into one event each, with repeated halts of a
// node folded into the first of them.
//
// Pure function; thread-safe.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/explain/recording.h"

namespace graphdb::sim {

struct NodeEvent {
  const RecordedMark* mark = nullptr;  // A kStart, kCrash or kHalt of the recording.
  uint32_t count = 1;                  // Halts for the same reason, restarts in between.
  Duration last;                       // The time of the last of them.
};

// In time. The crash that follows a halt is part of the halt.
std::vector<NodeEvent> FoldNodeEvents(const Recording& recording);

}  // namespace graphdb::sim
