#include "core/migrate/node_seams.h"

#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/migrate/snapshot_writer.h"
#include "core/storage/restore_marker.h"

namespace graphdb::migrate {
namespace {

class FileWriter : public cluster::SnapshotFileWriter {
 public:
  explicit FileWriter(std::string created_by) : created_by_(std::move(created_by)) {}

  absl::Status Begin(const cluster::SnapshotHeader& header, std::string* out) override {
    SnapshotHeader line;
    line.cluster = absl::BytesToHexString(header.cluster_id);
    line.snapshot_id = header.snapshot_id;
    line.to_seq = header.at;
    line.delta = header.delta;
    if (header.delta) {
      line.from_seq = header.from;
      line.base = header.base_id;
    }
    line.shards = header.num_shards;
    line.id_bound = header.id_bound;
    line.indexes = header.indexes;
    line.history = header.history;
    line.users = header.users;
    line.created_by = created_by_;
    writer_.emplace(line);
    out->append(writer_->TakeOutput());
    return absl::OkStatus();
  }

  absl::Status Add(const cluster::ElementVersion& element, std::string* out) override {
    GRAPHDB_RETURN_IF_ERROR(
        writer_->Add({element.key, element.timestamp, element.record, element.deleted}));
    out->append(writer_->TakeOutput());
    return absl::OkStatus();
  }

  absl::Status Finish(std::string* out) override {
    writer_->Finish();
    out->append(writer_->TakeOutput());
    return absl::OkStatus();
  }

  std::string Save(std::string* out) override {
    std::string state;
    PutBytes(&state, created_by_);
    writer_->Save(&state);
    out->append(writer_->TakeOutput());
    return state;
  }

  bool Restore(absl::string_view state) override {
    ByteReader in(state);
    absl::string_view program;
    return in.Bytes(&program) && program == created_by_ && writer_->Restore(&in) && in.empty();
  }

 private:
  const std::string created_by_;
  std::optional<SnapshotWriter> writer_;
};

}  // namespace

std::unique_ptr<cluster::SnapshotFileWriter> MakeSnapshotFileWriter(const std::string& created_by) {
  return std::make_unique<FileWriter>(created_by);
}

absl::StatusOr<cluster::FoundingState> ReadFoundingState(const env::KvReader& reader) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<storage::RestoreMarker> marker,
                           storage::ReadRestoreMarker(reader));
  GRAPHDB_RETURN_IF_ERROR(storage::CheckRestoreFinished(marker));
  cluster::FoundingState state;
  if (!marker.has_value()) return state;
  state.restored = true;
  state.oracle_bound = marker->to_seq.value() + 1;
  state.id_bound = marker->id_bound;
  state.source_cluster = marker->source_cluster;
  state.source_through = marker->to_seq;
  state.indexes = marker->indexes;
  state.source_history = marker->source_history;
  state.users = marker->users;
  GRAPHDB_ASSIGN_OR_RETURN(state.without_garbage, storage::IsFullRestore(reader, *marker));
  return state;
}

void FillNodeSeams(const std::string& created_by, cluster::NodeOptions* options) {
  options->make_snapshot_writer = [created_by] { return MakeSnapshotFileWriter(created_by); };
  options->founding_state = ReadFoundingState;
}

}  // namespace graphdb::migrate
