// Drills: procedures of an operator, each with faults and a model of its own. A drill runs beside
// the workloads and under every oracle, after the planned faults. Each seed draws a part of its
// script.
//
// Deterministic thread only.
#pragma once

#include <memory>

#include "sim/deployment/activity.h"
#include "sim/procedures/drills/console.h"
#include "sim/world/world.h"

namespace graphdb::sim {

// Carries out RunOptions::drill and RunOptions::epilogue on the cluster, and checks its status.
// Finish runs the drill, so the load should continue until it returns, and no other procedure may
// be changing the members. It leaves every shard on every node. Conclude does the rest.
// A live migration calls Finish early, and only the first call has an effect. After any migration,
// Conclude runs the drills that cannot run during one.
//
// The programs must form a cluster. Nodes with damaged disks are replaced first. There is no drill
// if the cluster has fewer than three nodes or another lasting fault.
std::unique_ptr<Activity> MakeDrill(Deployment& deployment, const ProgramFactory& factory);

// Each begins with a healthy cluster in which every node holds every shard.
void DrillUsers(Console& console);
void DrillMembers(Console& console);
void DrillRecoveryPlan(Console& console);
void DrillRecover(Console& console);  // loses acknowledged writes
void DrillRebuild(Console& console);
void DrillTransfer(Console& console);
void DrillStatements(Console& console);
void DrillBackup(Console& console);
void DrillZones(Console& console);
void DrillUpgrade(Console& console);
void DrillAbandon(Console& console);
void DrillHealth(Console& console);
void DrillScrub(Console& console);
void DrillSlowDisk(Console& console);
void DrillStalledEngine(Console& console);
void DrillLossyNode(Console& console);
void DrillLossyLink(Console& console);
void DrillFreezes(Console& console);
void DrillLostBeats(Console& console);
void DrillOnlyBeats(Console& console);
void DrillBusy(Console& console);
void DrillBackground(Console& console);
void DrillGray(Console& console);  // the other gray failures
void DrillNodeCopy(Console& console);
void DrillExec(Console& console);
void DrillOutage(Console& console);  // has no effect with fewer than five nodes or two shards
// These four require a history, and that no other backup runs.
void DrillClockJump(Console& console);
void DrillClockRepeat(Console& console);
void DrillMovedCopy(Console& console);
void DrillTwinCopy(Console& console);

void DrillDamage(Console& console);  // clients may read the damage, so the load must have ended

}  // namespace graphdb::sim
