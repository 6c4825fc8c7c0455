// Begins and ends the chains of a backup. Each chain has a hold of its own.
//
// Invariants:
//   1. A hold is released before its record is removed.
//   2. A chain that follows a switch is recorded in the same step that ends the chain before it, so
//      the meta group keeps the time marks of both (rule B11).
//   3. A note records each chain that a live migration has ended or has caused to begin late.
//
// Deterministic thread only.
#pragma once

#include <string>

#include "core/cluster/backup/state.h"

namespace graphdb::cluster::backup {

// For a backup without a hold: begins a chain, or records that the backup waits. `store` is an
// error while the target is down.
Task<absl::Status> BeginChainOrWait(const control::Context& context, v1::MetaStateView meta,
                                    absl::StatusOr<StoreRef> store);
// The same, but it begins no chain.
Task<absl::Status> WaitIfFollower(const control::Context& context, v1::MetaStateView meta,
                                  StoreRef store);

// Whether the chain has a full snapshot and every commit up to the switch that has ended it.
bool IsComplete(const v1::BackupState& state);
// Unless the chain is complete, `why` says why it cannot continue.
Task<absl::Status> EndChain(const control::Context& context, v1::MetaStateView meta,
                            std::string why);
// Ends the chain of a backup that is stopped or gets another target.
Task<absl::StatusOr<v1::MetaStateView>> DropHold(const control::Context& context,
                                                 v1::MetaStateView meta);

// Writes the notes that the target does not have yet.
Task<absl::StatusOr<v1::MetaStateView>> StoreNotes(const control::Context& context,
                                                   v1::MetaStateView meta,
                                                   absl::StatusOr<StoreRef> store);

}  // namespace graphdb::cluster::backup
