#include "prod/rocks/observed_env.h"

#include <rocksdb/file_system.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

namespace graphdb::prod {
namespace {

// MultiRead and ReadAsync serve only MultiGet and ReadOptions::async_io, which are not used.
class ObservedFile final : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  ObservedFile(std::unique_ptr<rocksdb::FSRandomAccessFile> file, std::string path, uint64_t size,
               ObservedEnv::Observer observer)
      : FSRandomAccessFileOwnerWrapper(std::move(file)),
        path_(std::move(path)),
        size_(size),
        observer_(std::move(observer)) {}

  rocksdb::IOStatus Read(uint64_t offset, size_t bytes, const rocksdb::IOOptions& options,
                         rocksdb::Slice* result, char* scratch,
                         rocksdb::IODebugContext* context) const override {
    rocksdb::IOStatus status = target()->Read(offset, bytes, options, result, scratch, context);
    if (status.ok() && result->size() < bytes && offset + result->size() < size_) {
      status = rocksdb::IOStatus::Corruption(path_, "the file has been truncated");
    }
    return observer_(std::move(status), bytes);
  }

 private:
  const std::string path_;
  const uint64_t size_;  // when it was opened
  const ObservedEnv::Observer observer_;
};

class ObservedFiles final : public rocksdb::FileSystemWrapper {
 public:
  ObservedFiles(const std::shared_ptr<rocksdb::FileSystem>& base, ObservedEnv::Observer observer)
      : FileSystemWrapper(base), observer_(std::move(observer)) {}

  const char* Name() const override { return "graphdb.ObservedFiles"; }
  rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* context) override {
    rocksdb::IOStatus status = target()->NewRandomAccessFile(path, options, file, context);
    uint64_t size = 0;
    if (status.ok()) status = target()->GetFileSize(path, options.io_options, &size, context);
    if (status.ok())
      *file = std::make_unique<ObservedFile>(std::move(*file), path, size, observer_);
    return observer_(std::move(status), 0);
  }

 private:
  const ObservedEnv::Observer observer_;
};

}  // namespace

ObservedEnv::ObservedEnv(rocksdb::Env* base, Observer observer)
    : EnvWrapper(base != nullptr ? base : rocksdb::Env::Default()) {
  file_system_ = std::make_shared<ObservedFiles>(target()->GetFileSystem(), std::move(observer));
  system_clock_ = target()->GetSystemClock();
}

}  // namespace graphdb::prod
