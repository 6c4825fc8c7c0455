#include "prod/rocks/file_verifier.h"

#include <rocksdb/sst_file_reader.h>

#include <algorithm>
#include <cerrno>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "prod/rocks/manifest_guard.h"
#include "prod/rocks/read_watch.h"
#include "prod/rocks/rocks_common.h"

namespace graphdb::prod {
namespace {

constexpr size_t kVerifyReadBytes = size_t{1} << 20;
// Holds the index and the filters of one file. Without a cache, RocksDB would not read the filters.
constexpr uint64_t kVerifyCacheBytes = uint64_t{4} << 20;

bool RefusesDirectReads(const rocksdb::Status& status) {
  return status.IsNotSupported() ||
         (status.IsIOError() &&
          absl::StrContains(status.ToString(), std::generic_category().message(EINVAL)));
}

bool Selects(const env::KvVerification& what, const rocksdb::LiveFileMetaData& file) {
  return what.ranges.empty() || std::ranges::any_of(what.ranges, [&file](const auto& range) {
           return file.smallestkey < range.second && file.largestkey >= range.first;
         });
}

}  // namespace

std::vector<std::string> TablesThatDoNotOpen(const rocksdb::Options& options,
                                             const std::string& folder) {
  std::vector<std::string> names;
  std::vector<std::string> paths;
  if (!options.env->GetChildren(folder, &names).ok()) return paths;
  std::ranges::sort(names);
  for (const std::string& name : names) {
    if (!name.ends_with(".sst")) continue;
    std::string path = absl::StrCat(folder, "/", name);
    if (rocksdb::SstFileReader(options).Open(path).IsCorruption()) paths.push_back(std::move(path));
  }
  return paths;
}

FileVerifier::FileVerifier(rocksdb::DB& db, std::function<void()> after_read)
    : db_(db),
      env_(db.GetEnv(),
           [this, after_read = std::move(after_read)](rocksdb::IOStatus status, size_t bytes) {
             after_read();
             if (!Pace(bytes))
               status = rocksdb::IOStatus::IOError("the verification was cancelled");
             ReadWatch::Note(status);
             return status;
           }) {}

absl::Status FileVerifier::Run(const env::KvVerification& what) {
  bytes_per_second_ = what.bytes_per_second;
  paid_until_ = Clock::now();
  std::vector<rocksdb::LiveFileMetaData> files;
  db_.GetLiveFilesMetaData(&files);
  std::erase_if(files, [&what](const auto& file) { return !Selects(what, file); });
  // A file that cannot be read must not hide damage in the others.
  absl::Status result = VerifyManifest();
  for (size_t i = 0; i < files.size() && !absl::IsDataLoss(result) && Pace(0); ++i) {
    const absl::Status status = VerifyTable(files[i]);
    if (status.ok() || !IsLive(files[i])) continue;
    if (result.ok() || absl::IsDataLoss(status)) result = status;
  }
  return Pace(0) ? result : absl::CancelledError("engine: the verification was cancelled");
}

void FileVerifier::Cancel() {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    cancelled_ = true;
  }
  wake_.notify_all();
}

absl::Status FileVerifier::VerifyManifest() {
  const auto check = [this] {
    const std::optional<ManifestExtent> extent = SyncedExtent(db_);
    return extent.has_value() ? CheckManifest(env_, db_.GetName(), *extent) : absl::OkStatus();
  };
  // RocksDB may have begun a new manifest during the first attempt.
  return check().ok() ? absl::OkStatus() : check();
}

absl::Status FileVerifier::VerifyTable(const rocksdb::LiveFileMetaData& file) {
  const std::string path = absl::StrCat(file.directory, "/", file.relative_filename);
  const auto damaged = [&path](const auto&... reason) {
    return absl::DataLossError(absl::StrCat("engine: ", path, " is damaged: ", reason...));
  };
  if (env_.FileExists(path).IsNotFound()) return damaged("the file is missing");
  uint64_t bytes = 0;
  GRAPHDB_RETURN_IF_ERROR(ToStatus(env_.GetFileSize(path, &bytes)));
  if (bytes != file.size) return damaged("it has ", bytes, " bytes instead of ", file.size);
  rocksdb::Status status = ReadTable(path, /*direct=*/true);
  if (RefusesDirectReads(status)) status = ReadTable(path, /*direct=*/false);
  // An error of the device is damage only if it repeats.
  if (status.IsIOError() && Pace(0)) status = ReadTable(path, /*direct=*/false);
  // The engine has opened this file, so a format that it does not support is damage too.
  return status.ok() || status.IsIOError() ? ToStatus(status) : damaged(status.ToString());
}

rocksdb::Status FileVerifier::ReadTable(const std::string& path, bool direct) {
  RocksKv::Options engine;
  engine.block_cache_bytes = kVerifyCacheBytes;
  engine.env = &env_;
  rocksdb::Options options = EngineOptions(engine);
  options.use_direct_reads = direct;
  rocksdb::ReadOptions read;
  read.readahead_size = kVerifyReadBytes;
  const ReadWatch watch;
  rocksdb::SstFileReader reader(options);
  const rocksdb::Status opened = reader.Open(path);
  return watch.Or(opened.ok() ? reader.VerifyChecksum(read) : opened);
}

bool FileVerifier::IsLive(const rocksdb::LiveFileMetaData& file) {
  std::vector<rocksdb::LiveFileMetaData> files;
  db_.GetLiveFilesMetaData(&files);
  return std::ranges::any_of(
      files, [&file](const auto& live) { return live.file_number == file.file_number; });
}

bool FileVerifier::Pace(size_t bytes) {
  std::unique_lock<std::mutex> lock(mutex_);
  if (bytes_per_second_ == 0 || bytes == 0) return !cancelled_;
  const std::chrono::duration<double> cost(static_cast<double>(bytes) /
                                           static_cast<double>(bytes_per_second_));
  // Time that was lost to a slow disk is not made up with a burst.
  paid_until_ = std::max(paid_until_ + std::chrono::ceil<Clock::duration>(cost), Clock::now());
  return !wake_.wait_until(lock, paid_until_, [this] { return cancelled_; });
}

}  // namespace graphdb::prod
