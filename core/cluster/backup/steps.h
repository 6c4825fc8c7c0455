// The activities of a continuous backup that change its target. Each call does one piece
// of work, may fail at any point, and does no harm on a node that has lost its leadership.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/cluster/backup/claim.h"
#include "core/cluster/backup/piece_writer.h"
#include "core/cluster/backup/state.h"
#include "core/cluster/backup/target_check.h"
#include "core/cluster/control/context.h"

namespace graphdb::cluster::backup {

// What the activities on one node tell each other.
struct Progress {
  explicit Progress(const control::Context& context) : claim(context) {}

  Claim claim;
  uint64_t full_bytes = 0;  // stored of the running full snapshot
  // The checksums of the first parts of the full snapshot with that timestamp.
  uint64_t hashed_full = 0;
  std::vector<std::string> full_hashes;
  // The full snapshot that pruning has read last, and when.
  uint64_t verified_full = 0;
  Instant verified_at;
};

// Takes or drops the hold as needed, and stores the changes since the last piece (rule B2).
Task<absl::Status> ShipLog(const control::Context& context, Progress* progress);

// Also true while one is unfinished, which is then continued or abandoned.
bool IsFullSnapshotDue(const v1::MetaStateView& meta);
Task<absl::Status> ShipFullSnapshot(const control::Context& context, Progress* progress);

bool IsPruningDue(const v1::MetaStateView& meta);
Task<absl::Status> Prune(const control::Context& context, Progress* progress);

// Whether this node still leads the meta group, and the backup still has that hold.
bool IsInCharge(const control::Context& context, const v1::StandingHold& hold);
PieceWriter::Options WriterOptions(const control::Context& context, const v1::StandingHold& hold);

}  // namespace graphdb::cluster::backup
