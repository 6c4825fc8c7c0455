// Goal: after a background error, stalls still bound the backlog, or writes fail.
// Method: a real RocksDB on a file system that fails the table files of compactions or of flushes.
#include <gtest/gtest.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <atomic>
#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "prod/rocks/rocks_kv.h"

namespace graphdb::prod {
namespace {

// Only the files of compactions have a low priority.
class FailingTables final : public rocksdb::FileSystemWrapper {
 public:
  FailingTables() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
  const char* Name() const override { return "FailingTables"; }

  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus status = target()->NewWritableFile(name, options, file, debug);
    if (status.ok() && absl::EndsWith(name, ".sst")) {
      *file = std::make_unique<Table>(std::move(*file), this);
    }
    return status;
  }

  rocksdb::IOStatus error;  // set before `failing`
  std::atomic<rocksdb::Env::IOPriority> failing{rocksdb::Env::IO_TOTAL};

 private:
  class Table final : public rocksdb::FSWritableFileOwnerWrapper {
   public:
    Table(std::unique_ptr<rocksdb::FSWritableFile> file, const FailingTables* owner)
        : FSWritableFileOwnerWrapper(std::move(file)), owner_(owner) {}
    void SetIOPriority(rocksdb::Env::IOPriority priority) override { priority_ = priority; }
    rocksdb::IOStatus Sync(const rocksdb::IOOptions&, rocksdb::IODebugContext*) override {
      return priority_ == owner_->failing ? owner_->error : rocksdb::IOStatus::OK();
    }

   private:
    const FailingTables* const owner_;
    rocksdb::Env::IOPriority priority_ = rocksdb::Env::IO_USER;
  };
};

class StallWatchTest : public ::testing::Test {
 protected:
  void Fail(rocksdb::Env::IOPriority priority, const rocksdb::IOStatus& error) {
    files_->error = error;
    files_->failing = priority;
  }

  // Adds a file to level 0 that overlaps all others.
  absl::Status WriteAndFlush(bool deletes_all = false) {
    env::KvBatch batch;
    batch.Put("a", "1");
    batch.Put("z", "1");
    if (deletes_all) batch.DeleteRange("a", "zz");
    absl::Status written = kv_->Write(ShardId(0), LogIndex(++index_), std::move(batch));
    if (!written.ok()) return written;
    std::promise<absl::Status> flushed;
    kv_->RequestFlush([&flushed](const absl::Status& status) { flushed.set_value(status); });
    return flushed.get_future().get();
  }

  absl::Status WriteNothing() { return kv_->Write(ShardId(0), LogIndex(++index_), {}); }

  const std::shared_ptr<FailingTables> files_ = std::make_shared<FailingTables>();
  const std::unique_ptr<rocksdb::Env> env_ = rocksdb::NewCompositeEnv(files_);
  uint64_t index_ = 0;
  std::mutex mutex_;
  // Callbacks run at once. Only the report of a flush and its completion can meet.
  const std::unique_ptr<RocksKv> kv_ =
      RocksKv::Open(
          {.folder = absl::StrCat(::testing::TempDir(), "/",
                                  ::testing::UnitTest::GetInstance()->current_test_info()->name()),
           .post =
               [this](RocksKv::Callback callback) {
                 const std::lock_guard<std::mutex> lock(mutex_);
                 callback();
               },
           .reports_stalls = true,
           .env = env_.get()})
          .value();
};

TEST_F(StallWatchTest, StallsGoOnWhileCompactionsLackSpaceAndEndWithTheLack) {
  Fail(rocksdb::Env::IO_LOW, rocksdb::IOStatus::NoSpace("injected"));
  for (int files = 0; files < 30; ++files) {
    EXPECT_FALSE(kv_->Stalled()) << files;
    ASSERT_EQ(WriteAndFlush(), absl::OkStatus());
    while (files == 3 && kv_->statistics().compactions == 0) std::this_thread::yield();
  }
  EXPECT_TRUE(kv_->Stalled());
  files_->failing = rocksdb::Env::IO_TOTAL;
  while (kv_->Stalled()) std::this_thread::yield();
  EXPECT_LT(kv_->statistics().level0_files, 30u);
  EXPECT_EQ(WriteAndFlush(), absl::OkStatus());
}

TEST_F(StallWatchTest, AHardErrorOfACompactionFailsWrites) {
  Fail(rocksdb::Env::IO_LOW, rocksdb::IOStatus::IOError("injected"));
  for (int files = 0; files < 4; ++files) WriteAndFlush().IgnoreError();
  while (WriteNothing().ok()) std::this_thread::yield();
  EXPECT_FALSE(kv_->Stalled());
  EXPECT_TRUE(absl::StrContains(WriteNothing().message(), "injected"));
}

// RocksDB would fail an assertion (empty_output.cc).
TEST_F(StallWatchTest, ACompactionThatLeavesNothingMayLackSpace) {
  Fail(rocksdb::Env::IO_LOW, rocksdb::IOStatus::NoSpace("injected"));
  for (int files = 0; files < 4; ++files) ASSERT_EQ(WriteAndFlush(true), absl::OkStatus());
  while (kv_->statistics().compactions == 0) std::this_thread::yield();
  EXPECT_EQ(kv_->statistics().level0_files, 4u);
  files_->failing = rocksdb::Env::IO_TOTAL;
  while (kv_->statistics().level0_files > 0) std::this_thread::yield();
  EXPECT_EQ(kv_->statistics().table_bytes, 0u);
  EXPECT_EQ(WriteAndFlush(), absl::OkStatus());
}

// RocksDB would accept writes without end, and flush none of them.
TEST_F(StallWatchTest, ASoftErrorOfAFlushFailsWrites) {
  rocksdb::IOStatus error = rocksdb::IOStatus::IOError("injected");
  error.SetRetryable(true);
  Fail(rocksdb::Env::IO_HIGH, error);
  EXPECT_FALSE(WriteAndFlush().ok());
  EXPECT_FALSE(kv_->Stalled());
  EXPECT_TRUE(absl::StrContains(WriteNothing().message(), "injected"));
}

}  // namespace
}  // namespace graphdb::prod
