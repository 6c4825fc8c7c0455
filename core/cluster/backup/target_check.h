// The check of the target: whether it still has what the backup has stored there (rule B9), and
// whether this node may list and delete its objects.
//
// Any node may run a check at any time, also beside another one.
//
// Deterministic thread only.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/cluster/backup/piece.h"
#include "core/cluster/backup/state.h"
#include "core/cluster/control/context.h"

namespace graphdb::cluster::backup {

// What the periodic checks on one node remember. Each reads the next few objects of the log ([0])
// and of the full snapshots ([1]), so that damage is found in time at little cost.
struct Patrol {
  std::array<std::string, 2> after;
  std::array<int64_t, 2> credit_bytes = {};
  uint64_t log_pieces = 0;  // in the last listing
  bool may_remove = false;  // a check has shown it
};

struct CheckOptions {
  std::vector<Fault> faults = {};     // that the caller has found by reading
  std::optional<Instant> until = {};  // a listing that takes longer ends with kDeadlineExceeded
  Patrol* patrol = nullptr;           // if set, the check also reads objects and tests the rights
};

// Lists the target, and records what it has lost. The driver then takes a new full snapshot.
Task<absl::Status> CheckTarget(const control::Context& context, CheckOptions options);

// The pause between periodic checks. They cost about one request to list for each piece written.
Duration CheckInterval(const v1::BackupState& state, const Patrol& patrol);

// Each is empty if the right is there, and else a warning.
struct MissingRights {
  std::string list;
  std::string remove;
};

// Writes an object and removes it again. Fails only if it cannot write.
Task<absl::StatusOr<MissingRights>> ProbeRights(const control::Context& context, StoreRef store);
// Removes an object that does not exist.
Task<absl::Status> ProbeRemove(StoreRef store);

}  // namespace graphdb::cluster::backup
