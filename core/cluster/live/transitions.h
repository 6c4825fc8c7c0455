// What each `migrate` command does to the state of a live migration.
//
// A transition returns whether it has changed the state, and adds an audit entry if so. It returns
// kFailedPrecondition, with the command that fits, if the state does not allow it. Each is
// idempotent.
//
// Deterministic thread only.
#pragma once

#include "core/cluster/live/audit.h"
#include "core/cluster/live/driver.h"

namespace graphdb::cluster::live {

struct Order {
  const v1::MigrateRequest& request;
  AuditEvent event;  // with its time and actor
  const Driver& driver;
};

using Transition = absl::StatusOr<bool> (*)(Order order, v1::LiveState* state);

// Null for `start`, the switches, and the commands that only read.
Transition TransitionOf(const v1::MigrateRequest& request);

// A rollback first ends a pause, a cutover that is under way, and the shift of reads.
absl::StatusOr<bool> PrepareRollback(Order order, v1::LiveState* state);
// For a cutover or rollback.
absl::StatusOr<bool> BeginSwitch(Order order, v1::LiveState* state);
// Fails if no checks could ever allow the switch in this state.
absl::Status CheckMaySwitch(bool to_cluster, const v1::LiveState& state);

}  // namespace graphdb::cluster::live
