// RestoreMarker: the record that `graphdb restore` leaves in the engine of a node that belongs to
// no cluster yet. The node reads it when it founds the cluster, and refuses to start while it
// says that a restore is unfinished (rule M1, docs/formats/restore-marker.md).
//
//   GRAPHDB_ASSIGN_OR_RETURN(auto marker, ReadRestoreMarker(engine));
//   GRAPHDB_RETURN_IF_ERROR(CheckRestoreFinished(marker));
//   if (marker) { found with oracle_bound = marker->to_seq + 1, ids from marker->id_bound on }
//
// Invariants:
//   1. kComplete is durable only after every restored version is.
//   2. Under kComplete the engine's graph is the source's at to_seq, and no version is newer.
//   3. Under kDeltaPending the engine's graph at to_seq is the source's. Some of the source's
//      versions in (to_seq, pending_through] may be stored as well.
//
// Plain value; functions as their reader.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/graph/backup_contents.h"
#include "core/graph/schema.h"

namespace graphdb::storage {

// The tag of all batches of a restore: no group's, so that founding starts each
// group at an index of its own choice, and a crash keeps a prefix of the restore.
inline constexpr ShardId kRestoreGroup{0xfffeu};

struct RestoreMarker {
  enum class State : uint8_t { kInProgress = 1, kComplete = 2, kDeltaPending = 3 };

  State state = State::kInProgress;
  std::string snapshot_id;     // of the file applied last, 32 hex digits
  std::string source_cluster;  // 32 hex digits, or empty
  Timestamp to_seq;            // S: every restored version is at or below it
  uint64_t id_bound = 0;       // above every id in use, and every counter of a placed one
  uint64_t nodes = 0;
  uint64_t edges = 0;
  std::string digest;  // exact, 32 hex digits
  // If not 0, the restore is unfinished until deltas have raised to_seq to this timestamp.
  Timestamp pending_through;
  std::vector<graph::IndexDefinition> indexes = {};  // of the file applied last
  std::string source_history = {};            // 32 hex digits; empty for the source's first history
  std::vector<graph::UserRecord> users = {};  // sorted by name

  friend bool operator==(const RestoreMarker&, const RestoreMarker&) = default;
};

std::string EncodeRestoreMarker(const RestoreMarker& marker);
// kDataLoss, kUnimplemented (a newer version).
absl::StatusOr<RestoreMarker> DecodeRestoreMarker(absl::string_view bytes);

void PutRestoreMarker(env::KvBatch* batch, const RestoreMarker& marker);
// Unset: nothing was ever restored here.
absl::StatusOr<std::optional<RestoreMarker>> ReadRestoreMarker(const env::KvReader& reader);

// Records that the graph is being replaced by the full snapshot of `marker`.
void NoteFullRestore(env::KvBatch* batch, const RestoreMarker& marker);
// Whether no delta has followed that snapshot, so that the engine holds no garbage.
absl::StatusOr<bool> IsFullRestore(const env::KvReader& reader, const RestoreMarker& marker);

// kFailedPrecondition for an unfinished restore; names the command that ends it.
absl::Status CheckRestoreFinished(const std::optional<RestoreMarker>& marker);

}  // namespace graphdb::storage
