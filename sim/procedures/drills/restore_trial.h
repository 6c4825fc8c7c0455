// TryRestore: a snapshot of the run's cluster goes into the engine of another node, and
// the cluster that it founds has to hold the same graph, as an operator would find it:
// every element at its own timestamp, both lists of every node, nothing given out twice.
//
// Before that the machine may die while it restores this snapshot or another, and no node starts on
// what that leaves. The other node is a deployment of its own, without faults.
//
// The trial begins with those of files and imports in part_trials.h, and with TryFolders. If the
// site `cluster.late_control` is on, TryRowLoads, TryYieldingLoad and TryImports take the place of
// the restore.
//
// Every other trial adds a user to the file, whom the cluster must require from its start.
//
// What it does not see: a cluster of several nodes that forms around what was restored
// (//sim/procedures plays that).
//
// Deterministic thread only.
#pragma once

#include "sim/deployment/deployment.h"

namespace graphdb::sim {

// Returns false if the run has ended.
bool TryRestore(Deployment& deployment, const ProgramFactory& factory);

}  // namespace graphdb::sim
