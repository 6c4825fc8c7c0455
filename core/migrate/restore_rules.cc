#include "core/migrate/restore_rules.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"

namespace graphdb::migrate {
namespace {

using storage::KeyRange;
using storage::RestoreMarker;
using State = RestoreMarker::State;

absl::StatusOr<bool> HasKeys(const env::KvReader& engine, const std::vector<KeyRange>& ranges) {
  for (const KeyRange& range : ranges) {
    const auto it = engine.Iterate(range.begin, range.end);
    GRAPHDB_RETURN_IF_ERROR(it->status());
    if (it->Valid()) return true;
  }
  return false;
}

// Everything outside `own`, which is sorted, and outside the node-local keys.
std::vector<KeyRange> ForeignRanges(const std::vector<KeyRange>& own) {
  std::vector<KeyRange> gaps;
  std::string begin(2, '\0');
  for (const KeyRange& range : own) gaps.push_back({std::exchange(begin, range.end), range.begin});
  const KeyRange local = storage::PrefixRange(storage::NodeLocalKey(""));
  gaps.push_back({begin, local.begin});
  gaps.push_back({local.end, std::string(1, '\xff')});
  return gaps;
}

std::string DeltaCommand(const RestoreMarker& base) {
  return absl::StrCat("graphdb-cli snapshot create --incremental FILE --base ", base.snapshot_id);
}

std::string OtherSource(const RestoreMarker& base, const snapshot::SnapshotHeader& header) {
  return absl::StrCat("the data folder holds a copy of database ", base.source_cluster,
                      ", but the file comes from database ", header.cluster);
}

bool SameHistory(const RestoreMarker& base, const snapshot::SnapshotHeader& header) {
  return base.source_cluster == header.cluster &&
         base.source_history == snapshot::RecoveredHistory(header);
}

std::string OtherHistory(const RestoreMarker& base, const snapshot::SnapshotHeader& header) {
  return absl::StrCat("the data folder holds a copy of history ",
                      base.source_history.empty() ? base.source_cluster : base.source_history,
                      ", but the file belongs to history ", snapshot::HistoryId(header),
                      ", because `cluster recover` ran on the database in between");
}

// Sets the state that follows from the marker's timestamps.
RestoreMarker Finished(RestoreMarker marker) {
  const bool behind = marker.to_seq < marker.pending_through;
  marker.state = behind ? State::kDeltaPending : State::kComplete;
  if (!behind) marker.pending_through = Timestamp(0);
  return marker;
}

}  // namespace

std::vector<KeyRange> DerivedRanges() {
  return {storage::LogicalRange(storage::Tag::kUniqueKey, kAllSlots),
          storage::PrefixRange(shard::RestoredDataKey()), shard::RestoredRows()};
}

absl::StatusOr<FolderState> InspectFolder(const env::KvReader& engine, bool repair) {
  FolderState folder;
  absl::StatusOr<std::optional<RestoreMarker>> marker = storage::ReadRestoreMarker(engine);
  if (marker.ok()) {
    folder.marker = *std::move(marker);
  } else if (!repair || !absl::IsDataLoss(marker.status())) {
    return marker.status();
  }
  std::vector<KeyRange> own;
  for (const storage::Tag tag : kElementTags) own.push_back(storage::LogicalRange(tag, kAllSlots));
  GRAPHDB_ASSIGN_OR_RETURN(folder.has_elements, HasKeys(engine, own));
  own.push_back(storage::LogicalRange(storage::Tag::kUniqueKey, kAllSlots));
  GRAPHDB_ASSIGN_OR_RETURN(folder.node_has_run, HasKeys(engine, ForeignRanges(own)));
  GRAPHDB_ASSIGN_OR_RETURN(folder.has_derived, HasKeys(engine, DerivedRanges()));
  GRAPHDB_ASSIGN_OR_RETURN(folder.derived, shard::ReadRestoredData(engine));
  if (!folder.marker || (folder.derived && !shard::Describes(*folder.derived, *folder.marker))) {
    folder.derived.reset();
  }
  return folder;
}

absl::Status AdmitFolder(const FolderState& folder, const snapshot::SnapshotHeader& header,
                         bool repair) {
  const bool applied_last = folder.has_base() && folder.marker->snapshot_id == header.snapshot_id &&
                            folder.marker->to_seq == header.to_seq;
  if (folder.node_has_run && (repair || !applied_last)) {
    return absl::FailedPreconditionError(
        "a node has already run on the data folder, so it may hold writes of its own; load the "
        "file into the running cluster with graphdb-cli import, or restore into an empty folder");
  }
  if (folder.has_elements && !folder.marker.has_value() && !repair) {
    return absl::FailedPreconditionError(
        "the data folder holds a graph but no record of a restore; restore into an empty folder");
  }
  return absl::OkStatus();
}

absl::Status CheckFileKind(const snapshot::SnapshotHeader& header, bool incremental) {
  if (header.delta == incremental) return absl::OkStatus();
  return absl::FailedPreconditionError(
      incremental ? "the file is a full snapshot, not a delta; restore it without --incremental"
                  : "the file is a delta, not a full snapshot; restore its base snapshot first, "
                    "then apply this file with --incremental");
}

absl::Status AdmitSnapshot(const FolderState& folder, const snapshot::SnapshotHeader& header,
                           bool repair) {
  if (!folder.has_base()) return absl::OkStatus();
  const RestoreMarker& base = *folder.marker;
  if (repair && base.source_cluster != header.cluster) {
    return absl::FailedPreconditionError(
        absl::StrCat(OtherSource(base, header), "; restore into an empty folder"));
  }
  if (repair && !SameHistory(base, header)) {
    return absl::FailedPreconditionError(
        absl::StrCat(OtherHistory(base, header), "; restore into an empty folder"));
  }
  if (repair || base.snapshot_id == header.snapshot_id) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the data folder holds the restored snapshot ", base.snapshot_id,
                   ", the file is ", header.snapshot_id, "; restore into an empty folder",
                   SameHistory(base, header) && base.to_seq <= header.to_seq
                       ? ", or replace the graph with --force-consistency"
                       : ""));
}

absl::Status AdmitDelta(const FolderState& folder, const snapshot::SnapshotHeader& header) {
  if (!folder.has_base()) {
    return absl::FailedPreconditionError(
        absl::StrCat(folder.marker.has_value() ? "the restore of the full snapshot has not finished"
                                               : "the data folder holds no restored snapshot",
                     "; run graphdb restore with the full snapshot first, then apply the delta"));
  }
  const RestoreMarker& base = *folder.marker;
  if (base.source_cluster != header.cluster && !GRAPHDB_MUTANT("rule-M1.restore-same-source")) {
    return absl::FailedPreconditionError(
        absl::StrCat(OtherSource(base, header),
                     "; create the delta on the first one with: ", DeltaCommand(base)));
  }
  if (base.source_cluster == header.cluster && !SameHistory(base, header) &&
      !GRAPHDB_MUTANT("rule-C4.restore-same-history")) {
    return absl::FailedPreconditionError(
        absl::StrCat(OtherHistory(base, header),
                     "; restore a full snapshot of the delta's history into an empty folder"));
  }
  if (header.from_seq > base.to_seq && !GRAPHDB_MUTANT("rule-M1.restore-no-gap")) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the delta leaves a gap: it starts after timestamp ", header.from_seq.value(),
        ", but the data folder is complete only through timestamp ", base.to_seq.value(),
        "; apply the earlier deltas first, or create one that fits with: ", DeltaCommand(base)));
  }
  return absl::OkStatus();
}

std::vector<graph::UserRecord> UsersAfter(const FolderState& folder,
                                          const snapshot::SnapshotHeader& header) {
  const bool ignored = header.delta && GRAPHDB_MUTANT("rule-A4.delta-replaces-users");
  if (header.users.has_value() && !ignored) return *header.users;
  if (!folder.marker.has_value() || folder.marker->source_cluster != header.cluster) return {};
  return folder.marker->users;
}

RestoreMarker MarkerAfterSnapshot(const FolderState& folder,
                                  const snapshot::SnapshotSummary& file) {
  RestoreMarker marker;
  marker.snapshot_id = file.header.snapshot_id;
  marker.source_cluster = file.header.cluster;
  marker.source_history = snapshot::RecoveredHistory(file.header);
  if (!GRAPHDB_MUTANT("rule-M1.oracle-above-s")) marker.to_seq = file.header.to_seq;
  marker.id_bound = GRAPHDB_MUTANT("rule-M1.ids-above-largest") ? 1 : file.IdBound();
  marker.nodes = file.digest.nodes;
  marker.edges = file.digest.edges;
  marker.digest = file.digest.exact.ToHex();
  marker.indexes = file.header.indexes;
  if (folder.marker.has_value() && SameHistory(*folder.marker, file.header)) {
    marker.pending_through = std::max(folder.marker->pending_through,
                                      folder.has_base() ? folder.marker->to_seq : Timestamp(0));
  }
  return Finished(std::move(marker));
}

absl::StatusOr<RestoreMarker> MarkerAfterDelta(const RestoreMarker& base,
                                               const snapshot::SnapshotSummary& file,
                                               const GraphSums& change) {
  const absl::string_view hex = base.digest;
  Hash128 digest;
  if (hex.size() != 32 || !absl::SimpleHexAtoi(hex.substr(0, 16), &digest.high) ||
      !absl::SimpleHexAtoi(hex.substr(16), &digest.low)) {
    return absl::DataLossError("the digest in the restore marker is damaged");
  }
  digest.Add(change.digest);
  RestoreMarker marker = base;
  marker.snapshot_id = file.header.snapshot_id;
  marker.nodes += change.nodes;
  marker.edges += change.out.count;
  marker.digest = digest.ToHex();
  if (!GRAPHDB_MUTANT("rule-M6.restore-delta")) marker.indexes = file.header.indexes;
  if (!GRAPHDB_MUTANT("rule-M1.restore-delta-raises")) {
    marker.to_seq = file.header.to_seq;
    marker.id_bound = std::max(base.id_bound, file.IdBound());
  }
  return Finished(std::move(marker));
}

}  // namespace graphdb::migrate
