// Drills: procedures of an operator that would disturb the oracles of a run, because they lose
// writes, turn clients away or stall the cluster. One is carried out on the run's own cluster after
// the run has been judged, with faults and a model of its own.
//
// The oracles of Raft and of transactions do not watch a drill.
//
// Deterministic thread only.
#pragma once

#include <memory>

#include "sim/check/history.h"
#include "sim/deployment/activity.h"
#include "sim/procedures/drills/console.h"
#include "sim/world/world.h"

namespace graphdb::sim {

// Carries out RunOptions::drill and RunOptions::epilogue on the cluster, and checks its status.
// Finish runs the drill, so the load should continue until it returns, and no other procedure may
// be changing the members. It leaves every shard on every node. Conclude does the rest.
// The programs must form a cluster.
std::unique_ptr<Activity> MakeDrill(Deployment& deployment, const ProgramFactory& factory);

// Carries out RunOptions::drill. The world's faults must have ended. It first replaces the nodes
// whose disks are damaged. It does nothing if the cluster has fewer than three nodes or another
// lasting fault.
MaybeViolation RunDrill(World& world);

// Each begins with a healthy cluster in which every node holds every shard.
void DrillUsers(Console& console);
void DrillMembers(Console& console);
void DrillRecover(Console& console);
void DrillRebuild(Console& console);
void DrillTransfer(Console& console);
void DrillStatements(Console& console);
void DrillBackup(Console& console);
void DrillZones(Console& console);
void DrillUpgrade(Console& console);

}  // namespace graphdb::sim
