#include "prod/server/restore_target.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/env/empty_iterator.h"

namespace graphdb::prod {
namespace {

namespace fs = std::filesystem;

bool Exists(const std::string& path) {
  std::error_code ignored;
  return fs::exists(fs::symlink_status(path, ignored));
}

absl::Status Failure(absl::string_view action, const std::string& path,
                     const std::error_code& error) {
  if (!error) return absl::OkStatus();
  const std::string text = absl::StrCat("cannot ", action, " ", path, ": ", error.message());
  const bool denied =
      error == std::errc::permission_denied || error == std::errc::read_only_file_system;
  return denied ? absl::FailedPreconditionError(text) : absl::ResourceExhaustedError(text);
}

// Keeps the folder itself, which may be a mount point or a symbolic link.
absl::Status MakeEmptyFolder(const std::string& folder) {
  std::error_code error;
  if (fs::create_directory(folder, error)) fs::permissions(folder, fs::perms::owner_all, error);
  GRAPHDB_RETURN_IF_ERROR(Failure("create", folder, error));
  // RocksDB regards a folder without this file as new, so a crash cannot leave half an engine.
  fs::remove(folder + "/CURRENT", error);
  std::vector<fs::path> paths;
  if (!error) {
    for (fs::directory_iterator it(folder, error), end; !error && it != end; it.increment(error)) {
      if (it->path().filename() != "lost+found") paths.push_back(it->path());
    }
  }
  for (size_t i = 0; i < paths.size() && !error; ++i) fs::remove_all(paths[i], error);
  return Failure("empty", folder, error);
}

}  // namespace

RestoreTarget::RestoreTarget(Options options)
    : options_(std::move(options)),
      had_folder_(Exists(options_.data_dir)),
      had_lock_file_(Exists(absl::StrCat(options_.data_dir, "/", kLockName))),
      had_staging_(Exists(staging_folder())) {}

absl::StatusOr<std::unique_ptr<RestoreTarget>> RestoreTarget::Open(Options options) {
  std::unique_ptr<RestoreTarget> target(new RestoreTarget(std::move(options)));
  GRAPHDB_RETURN_IF_ERROR(target->Prepare());
  return target;
}

RestoreTarget::~RestoreTarget() {
  engine_.reset();
  if (!folder_.has_value()) return;
  std::error_code ignored;
  if (had_staging_ && !finished_) {
    // The restore that was killed earlier is still unfinished.
    MakeEmptyFolder(staging_folder()).IgnoreError();
  } else {
    fs::remove_all(staging_folder(), ignored);
  }
  if (begun_) return;
  if (!had_lock_file_) fs::remove(absl::StrCat(options_.data_dir, "/", kLockName), ignored);
  if (!had_folder_) fs::remove(options_.data_dir, ignored);
}

std::string RestoreTarget::staging_folder() const {
  return absl::StrCat(options_.data_dir, "/", kStagingName);
}

absl::Status RestoreTarget::Prepare() {
  GRAPHDB_ASSIGN_OR_RETURN(DataFolder folder, DataFolder::OpenForRestore(options_.data_dir));
  folder_.emplace(std::move(folder));
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<FolderMarker> marker, ReadMarker(options_.data_dir));
  marker_ = marker.value_or(FolderMarker{kFolderFormat, "data", "", ""});
  GRAPHDB_RETURN_IF_ERROR(MakeEmptyFolder(staging_folder()));
  GRAPHDB_RETURN_IF_ERROR(MakeEmptyFolder(derived_staging_folder()));
  return folder_->HasEngine() ? OpenExistingEngine() : absl::OkStatus();
}

absl::Status RestoreTarget::OpenExistingEngine() {
  absl::Status status = OpenEngine();
  if (status.ok() && options_.force_consistency) status = engine_->VerifyFiles();
  const bool newer_format = absl::IsFailedPrecondition(status) &&
                            Exists(absl::StrCat(folder_->engine_folder(), "/", kEngineMarkerName));
  if (status.ok() || absl::IsResourceExhausted(status) || newer_format) return status;
  if (!options_.force_consistency || options_.incremental) {
    return absl::Status(status.code(), absl::StrCat(status.message(),
                                                    "; if the data folder is damaged, restore the "
                                                    "full snapshot with --force-consistency"));
  }
  engine_.reset();
  damage_ = std::string(status.message());
  return absl::OkStatus();
}

absl::Status RestoreTarget::OpenEngine() {
  // A restore reads in key order, so only index blocks are read twice.
  constexpr uint64_t kBlockCacheBytes = uint64_t{16} << 20;
  RocksKv::Options options;
  options.folder = folder_->engine_folder();
  options.post = options_.post;
  options.block_cache_bytes = kBlockCacheBytes;
  GRAPHDB_ASSIGN_OR_RETURN(engine_, RocksKv::Open(std::move(options)));
  return absl::OkStatus();
}

std::optional<storage::RestoreMarker> RestoreTarget::RecordedOrigin() const {
  if (marker_.source.empty()) return std::nullopt;
  storage::RestoreMarker origin;
  origin.state = storage::RestoreMarker::State::kComplete;
  origin.source_cluster = marker_.source;
  origin.to_seq = Timestamp(marker_.through);
  return origin;
}

absl::Status RestoreTarget::Begin() {
  marker_.restore = options_.snapshot_id();
  marker_.incremental = options_.incremental;
  GRAPHDB_RETURN_IF_ERROR(WriteMarker(options_.data_dir, marker_));
  begun_ = true;
  if (engine_ != nullptr) return absl::OkStatus();
  GRAPHDB_RETURN_IF_ERROR(MakeEmptyFolder(folder_->engine_folder()));
  return OpenEngine();
}

absl::Status RestoreTarget::Finish(const storage::RestoreMarker& marker) {
  FolderMarker next = marker_;
  next.incremental = marker.state != storage::RestoreMarker::State::kComplete;
  next.restore = next.incremental ? marker.snapshot_id : "";
  next.source = marker.source_cluster;
  next.through = std::max(marker.to_seq, marker.pending_through).value();
  if (next != marker_) GRAPHDB_RETURN_IF_ERROR(WriteMarker(options_.data_dir, next));
  finished_ = true;
  return absl::OkStatus();
}

absl::Status RestoreTarget::IngestFiles(const std::vector<std::string>& files) {
  GRAPHDB_CHECK(engine_ != nullptr);
  return engine_->Ingest(files);
}

absl::Status RestoreTarget::Write(ShardId shard, LogIndex index, env::KvBatch batch) {
  if (!begun_ || engine_ == nullptr) GRAPHDB_RETURN_IF_ERROR(Begin());
  return engine_->Write(shard, index, std::move(batch));
}

absl::StatusOr<std::optional<std::string>> RestoreTarget::Get(absl::string_view key) const {
  if (engine_ == nullptr) return std::optional<std::string>();
  return engine_->Get(key);
}

std::unique_ptr<env::KvIterator> RestoreTarget::Iterate(absl::string_view lower,
                                                        absl::string_view upper) const {
  if (engine_ == nullptr) return std::make_unique<env::EmptyIterator>();
  return engine_->Iterate(lower, upper);
}

std::unique_ptr<env::KvReader> RestoreTarget::Snapshot() {
  GRAPHDB_CHECK(engine_ != nullptr);
  return engine_->Snapshot();
}

void RestoreTarget::RequestFlush(Done done) {
  GRAPHDB_CHECK(engine_ != nullptr);
  engine_->RequestFlush(std::move(done));
}

void RestoreTarget::SetDurableListener(DurableListener listener) {
  GRAPHDB_CHECK(engine_ != nullptr);
  engine_->SetDurableListener(std::move(listener));
}

}  // namespace graphdb::prod
