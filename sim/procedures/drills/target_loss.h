// The part of the backup drill in which the target loses objects or refuses calls.
//
// The truth is what a restore from the simulated target gives. Within a bounded time after a loss,
// the status must promise no other moment; the backup must then become current without help.
//
// Deterministic thread only.
#pragma once

#include "sim/procedures/drills/console.h"
#include "sim/procedures/drills/procedures.h"

namespace graphdb::sim {

// The backup must be running, and its target must be free of faults. Earlier moments may be lost.
void DrillTargetLoss(Console& console, DrillWrites& writes);

v1::BackupStatus AskBackupStatus(Console& console);
// Waits until the status promises every write so far.
v1::BackupStatus AwaitCurrentBackup(Console& console);

}  // namespace graphdb::sim
