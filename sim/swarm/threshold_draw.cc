#include "sim/swarm/threshold_draw.h"

#include "sim/scenario/thresholds.h"

namespace graphdb::sim {

// No run lowers all thresholds, because one that turns a fast path off hides those within that
// path.
void DrawThresholds(Random& random, RunOptions* options) {
  const uint64_t eighths = 1 + random.Below(6);
  for (const ThresholdRange& range : kThresholds) {
    if (!random.Chance(eighths, 8)) continue;
    const int64_t value = random.Chance(1, 3) ? range.low : random.Between(range.low, range.high);
    options->knobs.thresholds[range.name] = static_cast<uint64_t>(value);
  }
}

}  // namespace graphdb::sim
