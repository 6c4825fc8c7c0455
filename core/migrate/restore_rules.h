// The rules of a restore: which file may go into which folder, and what the marker says
// afterwards (rule M1, docs/formats/restore-marker.md).
//
// Refusals are kFailedPrecondition and say what to do instead.
// Functions without state; deterministic thread only.
#pragma once

#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/env/kv_engine.h"
#include "core/migrate/restore_entries.h"
#include "core/shard/restored_data.h"
#include "core/snapshot/snapshot_reader.h"
#include "core/storage/restore_marker.h"

namespace graphdb::migrate {

// What an engine holds before a restore.
struct FolderState {
  std::optional<storage::RestoreMarker> marker;
  bool has_elements = false;
  bool has_derived = false;  // any index entries, counts or unique keys, perhaps outdated
  // Set if they are those of the marker's graph.
  std::optional<shard::RestoredData> derived = std::nullopt;
  bool node_has_run = false;  // the engine holds keys that no restore writes

  // Whether the engine holds a whole graph at marker->to_seq.
  bool has_base() const {
    return marker.has_value() && marker->state != storage::RestoreMarker::State::kInProgress;
  }
};

// The derived data and its record, in key order.
std::vector<storage::KeyRange> DerivedRanges();

// With `repair`, a damaged marker counts as missing.
absl::StatusOr<FolderState> InspectFolder(const env::KvReader& engine, bool repair);

// Refuses a delta unless `incremental` is set, and a full snapshot if it is.
absl::Status CheckFileKind(const snapshot::SnapshotHeader& header, bool incremental);
// Refuses an engine that holds anything that no restore wrote, unless the file is the one that
// was applied last and therefore changes nothing. `repair` also admits a graph without a marker.
absl::Status AdmitFolder(const FolderState& folder, const snapshot::SnapshotHeader& header,
                         bool repair);
absl::Status AdmitSnapshot(const FolderState& folder, const snapshot::SnapshotHeader& header,
                           bool repair);
absl::Status AdmitDelta(const FolderState& folder, const snapshot::SnapshotHeader& header);

// The users once the file is applied (rule A4). A file that does not state them leaves those of
// the earlier files, so that it never opens the database.
std::vector<graph::UserRecord> UsersAfter(const FolderState& folder,
                                          const snapshot::SnapshotHeader& header);

// The marker once the snapshot has replaced the folder's graph. If the folder was further ahead,
// the marker is kDeltaPending, so that no node starts without the changes in between.
storage::RestoreMarker MarkerAfterSnapshot(const FolderState& folder,
                                           const snapshot::SnapshotSummary& file);
// The marker once the delta is applied. `change` is DeltaCheck's result.
absl::StatusOr<storage::RestoreMarker> MarkerAfterDelta(const storage::RestoreMarker& base,
                                                        const snapshot::SnapshotSummary& file,
                                                        const GraphSums& change);

}  // namespace graphdb::migrate
