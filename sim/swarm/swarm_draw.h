// The parts from which the swarm (swarm.h) draws a run.
//
// Pure functions of their arguments.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/types/span.h"
#include "core/env/random.h"
#include "sim/scenario/fault_plan.h"
#include "sim/scenario/run_options.h"

namespace graphdb::sim {

// Of load, in runs where one thing has to come after another.
inline constexpr Duration kLongLoad = Duration::Seconds(27);
inline constexpr FaultTarget kEverybody{FaultTarget::Kind::kAll, NodeId(), ShardId()};

// What the draw of one fault goes by, and where it goes.
struct Draw {
  const RunOptions& options;
  const std::vector<NodeId>& victims;  // of faults that damage a disk for good
  Random& rng;
  FaultPlan* plan;
};

FaultAction ActionAt(Duration at, FaultKind kind);
Duration Milliseconds(Random& rng, int64_t low, int64_t high);
NodeId DrawNode(const Draw& draw);
NodeId DrawVictim(const Draw& draw);
ShardId DrawGroup(const Draw& draw);
// A node, the leader of a group, or a gateway.
FaultTarget DrawTarget(const Draw& draw);
// Two nodes: a link.
void DrawLink(const Draw& draw, FaultAction* action);
NetworkRates DrawRates(Random& rng);

// All nodes, in any order: who plays which part.
std::vector<NodeId> DrawOrder(const Draw& draw);
void CutForAWhile(const Draw& draw, NodeId from, NodeId to, Duration begin, Duration end);

// Faults of one family, with their ends.
void DrawPartition(const Draw& draw, Duration at);
void DrawClogs(const Draw& draw, Duration at);
void DrawOneWay(const Draw& draw, Duration at);
void DrawSlowLink(const Draw& draw, Duration at);
// What an operator does to a cluster that works.
void DrawOperator(const Draw& draw, FaultAction action);

// Faults that begin at `at`, with their ends.
using Story = void (*)(const Draw& draw, Duration at);
// One of the sequences that leave the cluster whole.
Story DrawRepeatableSequence(Random& rng);

// Whole stories beside the families: behind the plan and behind the forming plan. Some need
// a knob as well.
void DrawSequences(uint64_t seed, const std::vector<NodeId>& victims, RunOptions* options);

// Sizes and limits (swarm_knobs.cc).
void DrawSizes(Random& rng, NodeKnobs* knobs);
void DrawTuning(uint64_t seed, RunOptions* options);
void DrawRetention(uint64_t seed, NodeKnobs* knobs);

// Rates (swarm_rates.cc). Those that take a seed leave most runs unchanged.
void DrawNetwork(Random& rng, RunOptions* options);
void DrawClientFaults(Random& rng, RunOptions* options);
void DrawPatience(uint64_t seed, RunOptions* options);
void DrawTardiness(uint64_t seed, RunOptions* options);
void DrawAnonymity(uint64_t seed, RunOptions* options);
void DrawStreams(uint64_t seed, RunOptions* options);
void DrawDevices(Random& rng, RunOptions* options);
void DrawDeviceErrors(uint64_t seed, RunOptions* options);
void DrawExtremes(uint64_t seed, RunOptions* options);
void WidenSlowLinks(RunOptions* options);

// Each of these switches on one feature of features.cc.
void DrawReadCache(Random& rng, RunOptions* options);
void DrawEagerReadCache(Random& rng, RunOptions* options);
void DrawPieces(Random& rng, RunOptions* options);
void DrawShortRetention(Random& rng, RunOptions* options);
void DrawSlowWorkers(Random& rng, RunOptions* options);
void DrawLimits(Random& rng, RunOptions* options);
void DrawSteps(Random& rng, RunOptions* options);
void DrawRetries(Random& rng, RunOptions* options);
void DrawSchemaRaces(Random& rng, RunOptions* options);
void DrawBuilds(Random& rng, RunOptions* options);
void DrawBuildsInUpgrade(Random& rng, RunOptions* options);
void DrawLongPrepares(Random& rng, RunOptions* options);
void DrawSearchPages(Random& rng, RunOptions* options);
void DrawShardSearches(Random& rng, RunOptions* options);
void DrawRewrites(Random& rng, RunOptions* options);
void DrawDuplicates(Random& rng, RunOptions* options);
void DrawLateAttempts(Random& rng, RunOptions* options);
void DrawPowerLosses(Random& rng, RunOptions* options);
void DrawMetaChanges(Random& rng, RunOptions* options);
void DrawBadNetwork(Random& rng, RunOptions* options);
void DrawBadDevices(Random& rng, RunOptions* options);
void DrawSequence(Random& rng, RunOptions* options);
void DrawFounding(Random& rng, RunOptions* options);
// The run must have no other faults: a second founder that reaches nobody founds a cluster.
void DrawMistake(Random& rng, RunOptions* options);
void DrawDamage(Random& rng, RunOptions* options);
void DrawStandardMigration(Random& rng, RunOptions* options);
void DrawLiveMigration(Random& rng, RunOptions* options);
// Both sides begin at the version before sorted runs, and the cluster is upgraded.
void DrawImportInUpgrade(Random& rng, RunOptions* options);
void DrawBackfillInUpgrade(Random& rng, RunOptions* options);
void DrawBackfillPhase(Random& rng, RunOptions* options);
void DrawSwitchPhase(Random& rng, RunOptions* options);
void DrawFeedPhase(Random& rng, RunOptions* options);
void DrawDeltaPhase(Random& rng, RunOptions* options);
void DrawImportPhase(Random& rng, RunOptions* options);
void DrawRestorePhase(Random& rng, RunOptions* options);
void DrawMembersPhase(Random& rng, RunOptions* options);
void DrawDrillPhase(Random& rng, RunOptions* options);
void DrawTies(Random& rng, RunOptions* options);
void DrawPace(Random& rng, RunOptions* options);
void DrawContention(Random& rng, RunOptions* options);
void DrawTurns(Random& rng, RunOptions* options);

// Adapts a drawn migration to the other features of its run.
void FitPlanToRun(RunOptions* options);
void DrawPartedWhileForming(Random& rng, RunOptions* options);
// The minority that may be lost for good.
std::vector<NodeId> VictimsOf(const RunOptions& options);
// Adds a few faults of these families to a run of a few seconds.
void DrawShortPlan(absl::Span<const FaultKind> kinds, Random& rng, RunOptions* options);
// Sorts the plan and removes what would happen after the load.
void CompletePlans(RunOptions* options);

// The plan of a run, by time.
void DrawPlan(uint64_t seed, Random& rng, RunOptions* options);
// In its place: one sequence and one family in turns, mostly with time to recover in between.
void DrawFocusedPlan(uint64_t seed, RunOptions* options);

}  // namespace graphdb::sim
