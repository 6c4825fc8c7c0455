// Claim: keeps a copy of a database from writing to the backup of its original (rule B12).
//
// Each process that writes is recorded in the meta group first, and then names itself in the
// *claim*, an object of the target. A database that finds a claim of a process that it does not
// know, or of a later checkpoint than its own, is *displaced*, and never uses the target again.
//
// Invariants:
//   1. A claim says only what the meta group has committed, so a database never displaces itself.
//   2. A database at other addresses gives the holder of the claim time to show that it still runs.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/cluster/backup/state.h"
#include "proto/backup.pb.h"

namespace graphdb::cluster::backup {

class Claim {
 public:
  // `context` outlives it.
  explicit Claim(const control::Context& context);

  // Opens the target of the backup for changes.
  Task<absl::StatusOr<StoreRef>> Open(v1::MetaStateView meta);
  // Records a checkpoint under a name of its own, because some stores limit the writes to one name.
  // If that fails, the backup goes on without it.
  static Task<void> Renew(StoreRef store, v1::MetaStateView meta);
  uint64_t writer() const { return writer_; }

 private:
  Task<void> Write(StoreRef store, v1::MetaStateView meta);
  absl::Status AwaitFormerHolder(const v1::BackupState& state, const v1::BackupClaim& found);

  const control::Context& context_;
  const uint64_t writer_;
  v1::BackupClaim found_;  // by the last call of Open
  std::optional<Instant> waits_since_;
};

// Whether the claim names none of this database's addresses.
bool IsClaimedElsewhere(const control::Context& context, const v1::BackupClaim& claim);
// Returns the claim in the target, or an empty one. It fails if this database is displaced.
Task<absl::StatusOr<v1::BackupClaim>> CheckClaim(const control::Context& context,
                                                 v1::MetaStateView meta, StoreRef store,
                                                 uint64_t own_writer = 0);

}  // namespace graphdb::cluster::backup
