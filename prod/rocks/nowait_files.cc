#include "prod/rocks/nowait_files.h"

#include <fcntl.h>
#include <rocksdb/file_system.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <mutex>
#include <string>
#include <utility>

namespace graphdb::prod {
namespace {

constexpr char kRefusal[] = "the block is not in memory";

constinit thread_local bool avoids_disk = false;
constinit thread_local bool has_refused = false;

// RocksDB hides its descriptor, so the first read that may not wait opens another.
class NowaitFile final : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  NowaitFile(std::unique_ptr<rocksdb::FSRandomAccessFile> file, std::string path)
      : FSRandomAccessFileOwnerWrapper(std::move(file)), path_(std::move(path)) {}
  ~NowaitFile() override {
    if (descriptor_ >= 0) ::close(descriptor_);
  }
  NowaitFile(const NowaitFile&) = delete;
  NowaitFile& operator=(const NowaitFile&) = delete;

  rocksdb::IOStatus Read(uint64_t offset, size_t bytes, const rocksdb::IOOptions& options,
                         rocksdb::Slice* result, char* scratch,
                         rocksdb::IODebugContext* context) const override {
    if (avoids_disk) {
      std::call_once(opened_,
                     [this] { descriptor_ = ::open(path_.c_str(), O_RDONLY | O_CLOEXEC); });
      const iovec target{scratch, bytes};
      const ssize_t read =
          ::preadv2(descriptor_, &target, 1, static_cast<off_t>(offset), RWF_NOWAIT);
      if (read == static_cast<ssize_t>(bytes)) {
        *result = rocksdb::Slice(scratch, bytes);
        return rocksdb::IOStatus::OK();
      }
      if (read >= 0 || errno == EAGAIN) {
        has_refused = true;
        return rocksdb::IOStatus::IOError(kRefusal);
      }
    }
    return target()->Read(offset, bytes, options, result, scratch, context);
  }

 private:
  const std::string path_;
  mutable std::once_flag opened_;
  mutable int descriptor_ = -1;
};

class NowaitFiles final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  const char* Name() const override { return "graphdb.NowaitFiles"; }
  rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* context) override {
    rocksdb::IOStatus status = target()->NewRandomAccessFile(path, options, file, context);
    if (status.ok()) *file = std::make_unique<NowaitFile>(std::move(*file), path);
    return status;
  }
};

class NowaitEnv final : public rocksdb::EnvWrapper {
 public:
  explicit NowaitEnv(rocksdb::Env* base) : EnvWrapper(base) {
    file_system_ = std::make_shared<NowaitFiles>(base->GetFileSystem());
    system_clock_ = base->GetSystemClock();
  }
};

}  // namespace

std::unique_ptr<rocksdb::Env> NewNowaitEnv(rocksdb::Env* base) {
  return std::make_unique<NowaitEnv>(base != nullptr ? base : rocksdb::Env::Default());
}

bool AvoidDiskOnThisThread(bool avoid) {
  avoids_disk = avoid;
  return std::exchange(has_refused, false);
}

bool IsRefusedDiskRead(const rocksdb::Status& status) {
  return status.IsIOError() && status.getState() != nullptr &&
         std::strcmp(status.getState(), kRefusal) == 0;
}

}  // namespace graphdb::prod
