// DrawMigrationPlan: the one generator of migration plans. The swarm calls it with a seeded random
// stream, and the property test with rapidcheck's generators.
//
// Invariants:
//   1. A plan takes the same number of draws whatever their values are, and 0 is the simplest
//      value of each. A shrinker can therefore lower one draw without changing the others.
//
// Pure function of its arguments.
#pragma once

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "sim/scenario/migration_plan.h"

namespace graphdb::sim {

// Returns a number below `bound`.
using Dice = absl::FunctionRef<uint32_t(uint32_t bound)>;

struct MigrationDraw {
  bool type2 = true;
  uint32_t damage_one_in = 20;  // how often the copies of the files are damaged
};

// The plan's seed is left at its default.
MigrationPlan DrawMigrationPlan(const MigrationDraw& draw, Dice dice);

}  // namespace graphdb::sim
