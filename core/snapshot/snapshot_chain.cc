#include "core/snapshot/snapshot_chain.h"

#include "absl/strings/str_cat.h"

namespace graphdb::snapshot {

absl::Status CheckSameHistory(const SnapshotHeader& file,
                              const std::vector<SnapshotHeader>& files) {
  if (!file.delta) return absl::OkStatus();
  const SnapshotHeader* foreign = nullptr;
  for (const SnapshotHeader& other : files) {
    if (other.cluster != file.cluster) continue;
    const bool same = HistoryId(other) == HistoryId(file);
    if (same && !other.delta) return absl::OkStatus();
    if (!same && (!other.delta || other.to_seq < file.to_seq)) foreign = &other;
  }
  if (foreign == nullptr) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(
      "the delta belongs to history ", HistoryId(file), " and cannot continue ",
      foreign->delta ? "delta " : "snapshot ", foreign->snapshot_id, " of history ",
      HistoryId(*foreign), ", because `cluster recover` ran on the database in between; it needs ",
      "a full snapshot of its own history"));
}

}  // namespace graphdb::snapshot
