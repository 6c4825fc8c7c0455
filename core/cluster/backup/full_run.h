// FullRun: writes one full snapshot, or the rest of one that was interrupted (rule B10). Its data
// is a snapshot file (docs/formats/snapshot.md).
//
// A checkpoint has one digest of the parts' checksums, so that the meta group's state does not grow
// with the graph. A node with another version of the program or of zstd begins again.
//
// Invariants:
//   1. Where a part ends depends only on the graph at the snapshot's timestamp and on RunningFull.
//      Every node therefore writes the same bytes under a name, and a late write does no harm.
//   2. A checkpoint is recorded only after its part is durable.
//   3. A snapshot that has a checkpoint is marked as finishing before its manifest is written, and
//      only if it has not been abandoned.
//   4. The snapshot at a switch of a live migration has no other timestamp to begin again with. It
//      is recorded with its header before its first part, and the backup's hold keeps its versions.
//
// Deterministic thread only.
#pragma once

#include <memory>
#include <optional>

#include "core/cluster/backup/steps.h"
#include "core/cluster/control/hold.h"
#include "core/cluster/control/snapshot_source.h"
#include "core/snapshot/snapshot_writer.h"

namespace graphdb::cluster::backup {

Piece PieceOfRun(const v1::RunningFull& run);

class FullRun {
 public:
  // `run` has no parts if the snapshot is new. `meta` was read before its timestamp was issued, or
  // else contains it.
  FullRun(const control::Context& context, v1::MetaStateView meta, v1::RunningFull run,
          StoreRef store, Progress* progress);

  // For a chain that a switch has ended. Call it before Write.
  void ReadInAnyRole() { any_role_ = true; }
  // Stores the remaining parts and the manifest.
  Task<absl::Status> Write();
  // Whether the meta group may have a checkpoint. If not, nobody else knows of the snapshot.
  bool may_be_recorded() const { return may_be_recorded_; }
  PieceWriter& writer() { return writer_; }
  // One of these must follow Write. The second leaves the hold to whoever continues.
  void ReleaseVersions();
  void LeaveVersions();

 private:
  bool IsAtSwitch() const { return run_.has_catalog(); }
  snapshot::SnapshotHeader HeaderOf(v1::MetaStateView meta) const;
  Task<absl::Status> Open();
  Task<absl::Status> CheckGraphIsKept();
  Task<absl::Status> Resume();
  // Computes the checksums of the parts that other nodes have stored.
  Task<absl::Status> ReadBackParts();
  Task<absl::Status> CopyElements();
  void TakeOutput() { writer_.data()->append(file_->TakeOutput()); }
  bool IsPartFull();
  Task<absl::Status> EndPart();
  Task<absl::Status> RecordCheckpoint();
  Task<absl::Status> Finish();

  const control::Context& context_;
  v1::MetaStateView meta_;
  const v1::StandingHold backup_hold_;
  v1::RunningFull run_;
  const StoreRef store_;
  Progress& progress_;
  PieceWriter writer_;
  std::optional<snapshot::SnapshotWriter> file_;  // from Open on
  std::optional<control::SnapshotSource> source_;
  std::shared_ptr<control::Hold> own_hold_;     // until there is a shared one
  std::shared_ptr<control::Hold> shared_hold_;  // the one that the checkpoint names
  size_t elements_in_part_ = 0;
  bool may_be_recorded_;
  bool any_role_;
};

}  // namespace graphdb::cluster::backup
