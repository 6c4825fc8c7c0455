// The holds that the shards have taken for the backup at the switches of a live migration (rule
// B11). Each becomes the hold of a chain. Several may be waiting while the target is down.
//
// Deterministic thread only.
#pragma once

#include <optional>

#include "core/cluster/backup/state.h"
#include "core/cluster/control/shard_control.h"

namespace graphdb::cluster::backup {

// A chain that begins where its database became the primary.
struct NextChain {
  v1::StandingHold hold;
  v1::RunningFull first_full;
  bool primary_lost = false;
};

// The oldest waiting hold that is intact. It releases older ones, and records their holes and
// those of holds that have ended unused. `shards` were read after `meta`. kUnavailable while the
// shards are still taking one.
Task<absl::StatusOr<std::optional<NextChain>>> FindNextChain(const control::Context& context,
                                                             v1::MetaStateView meta,
                                                             control::ControlReplies shards);

// Renews the waiting holds, and frees the versions of a first full snapshot that is complete.
Task<absl::Status> MaintainSwitchHolds(const control::Context& context, v1::MetaStateView meta,
                                       control::ControlReplies shards);

// For a backup that has been stopped.
Task<absl::Status> ReleaseSwitchHolds(const control::Context& context, v1::MetaStateView meta);

// Whether the full snapshot at the beginning of the chain is still to be completed.
bool AwaitsFirstFull(const v1::BackupState& state);

}  // namespace graphdb::cluster::backup
