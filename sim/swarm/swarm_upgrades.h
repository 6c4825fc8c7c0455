// Upgrades of a cluster while it runs, to the test-only cluster version: drawn last, beside
// whatever else goes wrong.
//
// A pure function of its arguments.
#pragma once

#include <cstdint>

#include "core/env/random.h"
#include "sim/scenario/run_options.h"

namespace graphdb::sim {

inline constexpr uint64_t kUpgradePercent = 14;

// What is left undone the world finishes when the faults end.
void DrawUpgrades(uint64_t seed, RunOptions* options);
// The same within a few seconds.
void DrawQuickUpgrade(Random& rng, RunOptions* options);

}  // namespace graphdb::sim
