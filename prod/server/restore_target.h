// RestoreTarget: the data folder during `graphdb restore`, presented as the engine that
// migrate::Restore works on.
//
// Invariants:
//   1. Until the first Write only the staging folder is changed. A folder without an engine reads
//      as empty, and the destructor removes whatever Open created.
//   2. The first Write durably marks the folder as unfinished, and only then creates the engine.
//      No node starts on the folder until Finish has been given a complete marker.
//   3. No node starts while the staging folder exists, so a restore that is killed before its
//      first Write is noticed as well.
//
// Deterministic thread only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/env/kv_engine.h"
#include "core/storage/restore_marker.h"
#include "prod/rocks/rocks_kv.h"
#include "prod/server/data_folder.h"

namespace graphdb::prod {

class RestoreTarget final : public env::KvEngine {
 public:
  struct Options {
    std::string data_dir;
    bool incremental = false;
    // Verifies the engine's files. Without `incremental`, a damaged engine reads as empty and is
    // deleted by the first Write.
    bool force_consistency = false;
    RocksKv::Post post;
    // Returns the id of the file being restored. Called by the first Write.
    std::function<std::string()> snapshot_id;
  };

  static absl::StatusOr<std::unique_ptr<RestoreTarget>> Open(Options options);
  ~RestoreTarget() override;

  // An empty folder for temporary files, on the file system of the data folder.
  std::string staging_folder() const;
  std::string derived_staging_folder() const { return staging_folder() + "/derived"; }
  // What was wrong with an engine that reads as empty because of damage; else empty.
  const std::string& damage() const { return damage_; }
  // The source and timestamp that the folder's own marker records.
  std::optional<storage::RestoreMarker> RecordedOrigin() const;

  absl::Status IngestFiles(const std::vector<std::string>& files);
  // `marker` is what the engine durably holds after a successful restore.
  absl::Status Finish(const storage::RestoreMarker& marker);

  absl::Status Write(ShardId shard, LogIndex index, env::KvBatch batch) override;
  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override;
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override;
  // These three require an engine, which exists after a successful Write.
  std::unique_ptr<env::KvReader> Snapshot() override;
  void RequestFlush(Done done) override;
  void SetDurableListener(DurableListener listener) override;

 private:
  explicit RestoreTarget(Options options);
  absl::Status Prepare();
  absl::Status OpenExistingEngine();
  absl::Status OpenEngine();
  absl::Status Begin();

  const Options options_;
  // What was there before Open.
  const bool had_folder_;
  const bool had_lock_file_;
  const bool had_staging_;
  std::optional<DataFolder> folder_;
  FolderMarker marker_;
  std::unique_ptr<RocksKv> engine_;
  std::string damage_;
  bool begun_ = false;
  bool finished_ = false;
};

}  // namespace graphdb::prod
