// DrawLivePlan: the one generator of plans for live migrations. The swarm and `graphdb-sim migrate`
// call it with a seeded random stream, and the property test with rapidcheck's generators. It keeps
// the invariant of migration_draw.h.
//
// Pure functions of their arguments.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/scenario/live_plan.h"
#include "sim/scenario/run_options.h"
#include "sim/swarm/migration_draw.h"

namespace graphdb::sim {

// The plan's seed is left at its default.
MigrationPlan DrawLivePlan(Dice dice);
// Parts of such a plan: up to three faults or commands of the second terminal, each in `share` of 6
// cases, and what the operator does between two periods in which the follower catches up.
std::vector<LiveStep> DrawLiveDisturbances(Dice dice, uint32_t share);
std::vector<LiveStep> DrawLiveEpisode(Dice dice, bool* cut_over);

// The run of `graphdb-sim run --live --seed SEED`: a drawn plan, on nodes whose sizes and limits
// are at their extremes.
RunOptions DrawLiveOptions(uint64_t seed);

}  // namespace graphdb::sim
