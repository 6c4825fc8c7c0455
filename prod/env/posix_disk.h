// PosixDisk: env::Disk on the files of one folder. System calls run on a small
// pool of I/O threads; completions come back through `post`.
//
//   auto disk = PosixDisk::Open(folder, [&](auto callback) { loop.Post(std::move(callback)); });
//
// A file belongs to one I/O thread, so its calls keep their order; names belong
// to the first one. List, Read and Size block the caller (contract 5 of Disk).
//
// Errors: ENOENT kNotFound, EEXIST kAlreadyExists, ENOSPC and EDQUOT
// kResourceExhausted, EIO kDataLoss, others kUnavailable; the message names
// call, file and errno. A name outside [A-Za-z0-9._-] is kInvalidArgument.
//
// Methods on the deterministic thread only; `post` must be thread-safe and must
// accept callbacks until the disk is destroyed. The destructor waits for the
// calls in progress and drops the others.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/env/disk.h"

namespace graphdb::prod {

class JobThread;

class PosixDisk : public env::Disk {
 public:
  using Callback = absl::AnyInvocable<void()>;
  using Post = std::function<void(Callback)>;

  // Makes the folder, mode 0700, where it is missing (its parent must exist).
  static absl::StatusOr<std::unique_ptr<PosixDisk>> Open(const std::string& folder, Post post,
                                                         int threads = 2);
  ~PosixDisk() override;
  PosixDisk(const PosixDisk&) = delete;
  PosixDisk& operator=(const PosixDisk&) = delete;

  void Create(const std::string& name, uint64_t bytes, OpenDone done) override;
  void Open(const std::string& name, OpenDone done) override;
  void Write(env::FileId file, uint64_t offset, std::string bytes, Done done) override;
  void Sync(env::FileId file, Done done) override;
  void WriteSynced(env::FileId file, uint64_t offset, std::string bytes, Done done) override;
  void Close(env::FileId file) override;
  void Rename(const std::string& from, const std::string& to, Done done) override;
  void Remove(const std::string& name, Done done) override;
  void SyncDir(Done done) override;
  absl::StatusOr<std::vector<std::string>> List() override;
  absl::StatusOr<std::string> Read(const std::string& name, uint64_t offset,
                                   uint64_t bytes) override;
  absl::StatusOr<uint64_t> Size(const std::string& name) override;
  uint64_t FreeBytes() override { return free_bytes_ ? free_bytes_() : UINT64_MAX; }
  Duration LastSyncTime() const override { return Duration::Nanoseconds(last_sync_ns_); }

  // Both are set before the first call. The observer runs on an I/O thread after each sync.
  void SetFreeBytes(std::function<uint64_t()> source) { free_bytes_ = std::move(source); }
  void SetSyncObserver(std::function<void(double seconds)> observer) {
    sync_observer_ = std::move(observer);
  }

 private:
  class Descriptor;
  struct OpenedFile {
    std::shared_ptr<Descriptor> descriptor;
    std::string name;
  };

  PosixDisk(std::string folder, int folder_descriptor, Post post, int threads);
  JobThread& WorkerOf(env::FileId file);
  // REQUIRES: it is open.
  const OpenedFile& Opened(env::FileId file) const;
  void Run(JobThread& worker, std::function<absl::Status()> call, Done done);
  void RunSync(JobThread& worker, std::function<absl::Status()> call, Done done);
  void OpenFile(const std::string& name, bool create, uint64_t bytes, OpenDone done);

  const std::string folder_;
  const int folder_descriptor_;
  const Post post_;
  std::function<uint64_t()> free_bytes_;
  std::function<void(double)> sync_observer_;
  std::atomic<int64_t> last_sync_ns_ = 0;
  uint64_t next_file_ = 1;
  std::map<env::FileId, OpenedFile> files_;
  std::vector<std::unique_ptr<JobThread>> workers_;
};

}  // namespace graphdb::prod
