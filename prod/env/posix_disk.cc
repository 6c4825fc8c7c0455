#include "prod/env/posix_disk.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "prod/env/job_thread.h"

namespace graphdb::prod {
namespace {

constexpr size_t kNameBytesMax = 200;
constexpr size_t kDirectAlign = 4096;
constexpr mode_t kFileMode = 0600;
constexpr mode_t kFolderMode = 0700;

absl::Status ErrnoStatus(int error, const char* call, absl::string_view name) {
  const std::string text = absl::StrCat(call, " ", name, ": ", std::strerror(error));
  switch (error) {
    case ENOENT:
      return absl::NotFoundError(text);
    case EEXIST:
      return absl::AlreadyExistsError(text);
    case ENOSPC:
    case EDQUOT:
      return absl::ResourceExhaustedError(text);
    case EIO:
      return absl::DataLossError(text);
    default:
      return absl::UnavailableError(text);
  }
}

// Repeats a call that a signal interrupted.
template <typename Call>
auto Retried(Call call) {
  auto result = call();
  while (result < 0 && errno == EINTR) result = call();
  return result;
}

absl::Status CheckName(const std::string& name) {
  const bool length_ok = !name.empty() && name.size() <= kNameBytesMax;
  const bool letters_ok = std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
  });
  if (length_ok && letters_ok && name[0] != '.') return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("file name '", name, "': expected 1 to ",
                                                 kNameBytesMax,
                                                 " of [A-Za-z0-9._-], not starting with a dot"));
}

absl::Status WriteAll(int descriptor, uint64_t offset, absl::string_view bytes,
                      const std::string& name) {
  while (!bytes.empty()) {
    const ssize_t n = Retried([&] {
      return ::pwrite(descriptor, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    });
    if (n < 0) return ErrnoStatus(errno, "write", name);
    if (n == 0) return absl::UnavailableError(absl::StrCat("write ", name, ": no progress"));
    bytes.remove_prefix(static_cast<size_t>(n));
    offset += static_cast<uint64_t>(n);
  }
  return absl::OkStatus();
}

// Never repeated after a failure: the kernel may have dropped the pages and would say yes the
// second time.
absl::Status SyncData(int descriptor, const std::string& name) {
  if (::fdatasync(descriptor) == 0) return absl::OkStatus();
  return ErrnoStatus(errno, "fdatasync", name);
}

}  // namespace

// An open file; closed with its last user. Only its I/O thread writes it.
class PosixDisk::Descriptor {
 public:
  explicit Descriptor(int value) : value_(value) {}
  ~Descriptor() { ::close(value_); }
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;
  int value() const { return value_; }

  absl::Status Write(uint64_t offset, absl::string_view bytes, const std::string& name) {
    SetDirect(false);
    zeros_from_ = std::max(zeros_from_, offset + bytes.size());
    return WriteAll(value_, offset, bytes, name);
  }

  // For data that is synced at once and seldom read. Whole blocks bypass the page cache, which
  // saves processor time, unless the file system refuses that.
  absl::Status WriteThrough(uint64_t offset, absl::string_view bytes, const std::string& name) {
    // Zeros may follow the data where the file has zeros anyway.
    const size_t padded = (bytes.size() + kDirectAlign - 1) / kDirectAlign * kDirectAlign;
    const bool fits =
        padded == bytes.size() || (offset >= zeros_from_ && offset + padded <= zeros_to_);
    if (padded == 0 || offset % kDirectAlign != 0 || !fits || refuses_direct_)
      return Write(offset, bytes, name);
    const std::unique_ptr<char, decltype(&std::free)> copy(
        static_cast<char*>(std::aligned_alloc(kDirectAlign, padded)), std::free);
    if (copy == nullptr || !SetDirect(true)) return Write(offset, bytes, name);
    std::memcpy(copy.get(), bytes.data(), bytes.size());
    std::memset(copy.get() + bytes.size(), 0, padded - bytes.size());
    zeros_from_ = std::max(zeros_from_, offset + bytes.size());
    const ssize_t n =
        Retried([&] { return ::pwrite(value_, copy.get(), padded, static_cast<off_t>(offset)); });
    if (n < 0 && errno != EINVAL) return ErrnoStatus(errno, "write", name);
    refuses_direct_ = n < 0;
    const auto written = static_cast<size_t>(std::max<ssize_t>(n, 0));
    if (written >= bytes.size()) return absl::OkStatus();
    return Write(offset + written, bytes.substr(written), name);
  }

  // Zeros that are really written: blocks that are only reserved would need a
  // journal entry at each first sync, and preallocation would gain nothing.
  absl::Status WriteZeros(uint64_t bytes, const std::string& name) {
    const std::string zeros(1 << 20, '\0');
    for (uint64_t at = 0; at < bytes; at += zeros.size()) {
      const uint64_t count = std::min<uint64_t>(zeros.size(), bytes - at);
      GRAPHDB_RETURN_IF_ERROR(WriteThrough(at, absl::string_view(zeros).substr(0, count), name));
    }
    zeros_from_ = 0;
    zeros_to_ = bytes;
    return absl::OkStatus();
  }

 private:
  // Returns false if the file system has no direct I/O.
  bool SetDirect(bool direct) {
    if (direct == direct_) return true;
    if (::fcntl(value_, F_SETFL, direct ? O_DIRECT : 0) == 0) direct_ = direct;
    refuses_direct_ = refuses_direct_ || direct_ != direct;
    return direct_ == direct;
  }

  const int value_;
  uint64_t zeros_from_ = 0;  // the file is known to hold zeros in this range
  uint64_t zeros_to_ = 0;
  bool direct_ = false;
  bool refuses_direct_ = false;
};

absl::StatusOr<std::unique_ptr<PosixDisk>> PosixDisk::Open(const std::string& folder, Post post,
                                                           int threads) {
  if (threads < 1) return absl::InvalidArgumentError("threads: expected at least 1");
  if (::mkdir(folder.c_str(), kFolderMode) != 0 && errno != EEXIST) {
    return ErrnoStatus(errno, "mkdir", folder);
  }
  const int descriptor =
      Retried([&] { return ::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); });
  if (descriptor < 0) return ErrnoStatus(errno, "open", folder);
  return std::unique_ptr<PosixDisk>(new PosixDisk(folder, descriptor, std::move(post), threads));
}

PosixDisk::PosixDisk(std::string folder, int folder_descriptor, Post post, int threads)
    : folder_(std::move(folder)), folder_descriptor_(folder_descriptor), post_(std::move(post)) {
  for (int i = 0; i < threads; ++i) workers_.push_back(std::make_unique<JobThread>());
}

PosixDisk::~PosixDisk() {
  workers_.clear();
  ::close(folder_descriptor_);
}

JobThread& PosixDisk::WorkerOf(env::FileId file) {
  return *workers_[file.value() % workers_.size()];
}

void PosixDisk::Run(JobThread& worker, std::function<absl::Status()> call, Done done) {
  worker.Add([this, call = std::move(call), done = std::move(done)]() mutable {
    const absl::Status status = call();
    post_([done = std::move(done), status]() mutable { done(status); });
  });
}

// The id is given out at once; what it means follows when the call is done.
void PosixDisk::OpenFile(const std::string& name, bool create, uint64_t bytes, OpenDone done) {
  const absl::Status valid = CheckName(name);
  if (!valid.ok()) return post_([done = std::move(done), valid]() mutable { done(valid); });
  const env::FileId id(next_file_++);
  WorkerOf(id).Add([this, id, name, create, bytes, done = std::move(done)]() mutable {
    const int flags = O_RDWR | O_CLOEXEC | O_NOFOLLOW | (create ? O_CREAT | O_EXCL : 0);
    const int raw =
        Retried([&] { return ::openat(folder_descriptor_, name.c_str(), flags, kFileMode); });
    absl::Status status;
    if (raw < 0) status = ErrnoStatus(errno, create ? "create" : "open", name);
    std::shared_ptr<Descriptor> descriptor;
    if (raw >= 0) descriptor = std::make_shared<Descriptor>(raw);
    if (status.ok() && create) {
      const int error = bytes == 0 ? 0 : ::posix_fallocate(raw, 0, static_cast<off_t>(bytes));
      if (error != 0) status = ErrnoStatus(error, "preallocate", name);
      if (status.ok()) status = descriptor->WriteZeros(bytes, name);
      if (!status.ok()) ::unlinkat(folder_descriptor_, name.c_str(), 0);
    }
    post_([this, id, name, status, descriptor, done = std::move(done)]() mutable {
      if (!status.ok()) return done(status);
      files_[id] = OpenedFile{descriptor, name};
      done(id);
    });
  });
}

void PosixDisk::Create(const std::string& name, uint64_t bytes, OpenDone done) {
  OpenFile(name, /*create=*/true, bytes, std::move(done));
}

void PosixDisk::Open(const std::string& name, OpenDone done) {
  OpenFile(name, /*create=*/false, 0, std::move(done));
}

const PosixDisk::OpenedFile& PosixDisk::Opened(env::FileId file) const {
  const auto it = files_.find(file);
  GRAPHDB_CHECK(it != files_.end()) << "file " << file << " is not open";
  return it->second;
}

void PosixDisk::Write(env::FileId file, uint64_t offset, std::string bytes, Done done) {
  Run(
      WorkerOf(file),
      [opened = Opened(file), offset, bytes = std::move(bytes)] {
        return opened.descriptor->Write(offset, bytes, opened.name);
      },
      std::move(done));
}

void PosixDisk::RunSync(JobThread& worker, std::function<absl::Status()> call, Done done) {
  if (!sync_observer_) return Run(worker, std::move(call), std::move(done));
  const auto timed = [this, call = std::move(call)] {
    const auto begun = std::chrono::steady_clock::now();
    absl::Status status = call();
    sync_observer_(std::chrono::duration<double>(std::chrono::steady_clock::now() - begun).count());
    return status;
  };
  Run(worker, timed, std::move(done));
}

void PosixDisk::Sync(env::FileId file, Done done) {
  RunSync(
      WorkerOf(file),
      [opened = Opened(file)] { return SyncData(opened.descriptor->value(), opened.name); },
      std::move(done));
}

// One turn of the I/O thread where Write and Sync take two.
void PosixDisk::WriteSynced(env::FileId file, uint64_t offset, std::string bytes, Done done) {
  RunSync(
      WorkerOf(file),
      [this, opened = Opened(file), offset, bytes = std::move(bytes)] {
        const auto begun = std::chrono::steady_clock::now();
        absl::Status status = opened.descriptor->WriteThrough(offset, bytes, opened.name);
        if (status.ok()) status = SyncData(opened.descriptor->value(), opened.name);
        last_sync_ns_ = std::chrono::nanoseconds(std::chrono::steady_clock::now() - begun).count();
        return status;
      },
      std::move(done));
}

void PosixDisk::Close(env::FileId file) { files_.erase(file); }

void PosixDisk::Rename(const std::string& from, const std::string& to, Done done) {
  Run(
      *workers_[0],
      [this, from, to] {
        for (const std::string& name : {from, to}) {
          const absl::Status valid = CheckName(name);
          if (!valid.ok()) return valid;
        }
        if (::renameat(folder_descriptor_, from.c_str(), folder_descriptor_, to.c_str()) == 0) {
          return absl::OkStatus();
        }
        return ErrnoStatus(errno, "rename", from);
      },
      std::move(done));
}

void PosixDisk::Remove(const std::string& name, Done done) {
  Run(
      *workers_[0],
      [this, name] {
        const absl::Status valid = CheckName(name);
        if (!valid.ok()) return valid;
        if (::unlinkat(folder_descriptor_, name.c_str(), 0) == 0) return absl::OkStatus();
        return ErrnoStatus(errno, "remove", name);
      },
      std::move(done));
}

void PosixDisk::SyncDir(Done done) {
  Run(
      *workers_[0],
      [this] {
        if (::fsync(folder_descriptor_) == 0) return absl::OkStatus();
        return ErrnoStatus(errno, "fsync", folder_);
      },
      std::move(done));
}

absl::StatusOr<std::vector<std::string>> PosixDisk::List() {
  DIR* dir = ::opendir(folder_.c_str());
  if (dir == nullptr) return ErrnoStatus(errno, "opendir", folder_);
  std::vector<std::string> names;
  errno = 0;
  while (const dirent* entry = ::readdir(dir)) {
    // Folders and names that this disk would not make belong to somebody else.
    if (entry->d_type != DT_DIR && CheckName(entry->d_name).ok()) names.push_back(entry->d_name);
    errno = 0;
  }
  const int error = errno;
  ::closedir(dir);
  if (error != 0) return ErrnoStatus(error, "readdir", folder_);
  std::sort(names.begin(), names.end());
  return names;
}

absl::StatusOr<std::string> PosixDisk::Read(const std::string& name, uint64_t offset,
                                            uint64_t bytes) {
  const absl::Status valid = CheckName(name);
  if (!valid.ok()) return valid;
  const absl::StatusOr<uint64_t> size = Size(name);
  if (!size.ok()) return size.status();
  if (offset >= *size) return std::string();
  const int raw =
      Retried([&] { return ::openat(folder_descriptor_, name.c_str(), O_RDONLY | O_CLOEXEC); });
  if (raw < 0) return ErrnoStatus(errno, "open", name);
  const Descriptor descriptor(raw);
  std::string out(std::min(bytes, *size - offset), '\0');
  size_t have = 0;
  while (have < out.size()) {
    const ssize_t n = Retried([&] {
      return ::pread(raw, out.data() + have, out.size() - have, static_cast<off_t>(offset + have));
    });
    if (n < 0) return ErrnoStatus(errno, "read", name);
    if (n == 0) break;
    have += static_cast<size_t>(n);
  }
  out.resize(have);
  return out;
}

absl::StatusOr<uint64_t> PosixDisk::Size(const std::string& name) {
  const absl::Status valid = CheckName(name);
  if (!valid.ok()) return valid;
  struct stat info;
  if (::fstatat(folder_descriptor_, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) {
    return ErrnoStatus(errno, "stat", name);
  }
  return static_cast<uint64_t>(info.st_size);
}

}  // namespace graphdb::prod
