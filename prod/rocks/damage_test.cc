// Goal: a read is complete or it fails, and a verification names the damaged file. Method: three
// table files in one level are damaged, at rest or while the engine is open.
#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/file_system.h>
#include <rocksdb/version.h>

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <deque>
#include <filesystem>
#include <fstream>
#include <functional>
#include <future>
#include <mutex>
#include <optional>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_format.h"
#include "prod/rocks/manifest_guard.h"
#include "prod/rocks/observed_env.h"
#include "prod/rocks/rocks_kv.h"
#include "prod/testing/fresh_folder.h"

namespace graphdb::prod {
namespace {

class DamageTest : public ::testing::Test {
 protected:
  using Path = std::filesystem::path;
  static constexpr int kKeysInFile = 1000;
  static constexpr int kKeys = 3 * kKeysInFile;

  void SetUp() override {
    ASSERT_TRUE(Open().ok());
    const std::string value(40, 'v');
    std::unique_ptr<env::SortedLoad> load = kv_->NewLoad();
    for (int i = 0; i < kKeys; ++i) {
      ASSERT_TRUE(load->Add(Key(i), value).ok());
      if (i % kKeysInFile == kKeysInFile - 1) {
        ASSERT_TRUE(load->EndRun().ok());
      }
    }
    ASSERT_TRUE(Await([&](auto done) {
                  kv_->Ingest(ShardId(1), LogIndex(1), std::move(load), std::move(done));
                }).ok());
    ASSERT_TRUE(Open().ok());
    tables_ = Files(".sst");
    ASSERT_EQ(tables_.size(), 3);
  }

  absl::Status Open() {
    kv_.reset();
    RocksKv::Options options;
    options.folder = folder_;
    options.post = [this](RocksKv::Callback callback) {
      const std::lock_guard<std::mutex> lock(mutex_);
      posted_.push_back(std::move(callback));
      wake_.notify_one();
    };
    options.env = &env_;
    auto kv = RocksKv::Open(options);
    if (!kv.ok()) return kv.status();
    kv_ = *std::move(kv);
    return absl::OkStatus();
  }
  absl::Status Await(const std::function<void(env::KvEngine::Done)>& start) {
    std::optional<absl::Status> result;
    start([&result](absl::Status status) { result = std::move(status); });
    while (!result.has_value()) {
      std::unique_lock<std::mutex> lock(mutex_);
      wake_.wait(lock, [this] { return !posted_.empty(); });
      RocksKv::Callback callback = std::move(posted_.front());
      posted_.pop_front();
      lock.unlock();
      callback();
    }
    return *result;
  }
  absl::Status Verify(const env::KvVerification& what = {}) {
    return Await([&](auto done) { kv_->Verify(what, std::move(done)); });
  }
  absl::Status WriteAndFlush(env::KvBatch batch) {
    const absl::Status written = kv_->Write(ShardId(1), LogIndex(1), std::move(batch));
    return written.ok() ? Await([this](auto done) { kv_->RequestFlush(std::move(done)); })
                        : written;
  }
  // Each such file overlaps all others, so a few of them start a compaction of everything.
  absl::Status FlushWideFile() {
    env::KvBatch batch;
    batch.Put(Key(0), "new");
    batch.Put(Key(kKeys - 1), "new");
    return WriteAndFlush(std::move(batch));
  }
  std::vector<Path> Files(absl::string_view part) const {
    std::vector<Path> paths;
    for (const auto& entry : std::filesystem::directory_iterator(folder_)) {
      if (absl::StrContains(entry.path().filename().string(), part)) paths.push_back(entry.path());
    }
    std::ranges::sort(paths);
    return paths;
  }
  // RocksDB deletes the previous manifest in the background, so it may still be there.
  Path Manifest() const {
    std::string name;
    std::ifstream(folder_ + "/CURRENT") >> name;
    return Path(folder_) / name;
  }

  static std::string Key(int i) { return absl::StrFormat("key%05d", i); }
  static void Flip(const Path& path, uint64_t offset) {
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    const int byte = file.seekg(static_cast<std::streamoff>(offset)).get();
    file.seekp(static_cast<std::streamoff>(offset)).put(static_cast<char>(byte ^ 0x10));
  }
  // Requires that the keys arrive without a gap, and returns the status at their end.
  static absl::Status Scan(const env::KvReader& reader, int from = 0) {
    const std::unique_ptr<env::KvIterator> it = reader.Iterate(Key(from), "z");
    for (; it->Valid(); it->Next()) EXPECT_EQ(it->key(), Key(from++));
    EXPECT_EQ(it->status().ok(), from == kKeys) << from;
    return it->status();
  }
  static ::testing::AssertionResult Names(const absl::Status& status, const Path& path) {
    return ::testing::AssertionResult(absl::IsDataLoss(status) &&
                                      absl::StrContains(status.message(), path.filename().string()))
           << status << " for " << path;
  }

  const std::string folder_ = FreshFolder() + "/engine";
  std::vector<Path> tables_;
  std::function<rocksdb::IOStatus()> on_read_ = [] { return rocksdb::IOStatus::OK(); };
  ObservedEnv env_{nullptr, [this](const rocksdb::IOStatus& status, size_t bytes) {
                     return status.ok() && bytes > 0 ? on_read_() : status;
                   }};
  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<RocksKv::Callback> posted_;
  std::unique_ptr<RocksKv> kv_;
};

#if ROCKSDB_MAJOR == 7
// If this fails, the other tests no longer reach the library's fault.
TEST_F(DamageTest, TheLibraryAloneDropsTheRestOfALevel) {
  kv_.reset();
  Flip(tables_[1], 20);
  rocksdb::DB* opened = nullptr;
  ASSERT_TRUE(rocksdb::DB::OpenForReadOnly(rocksdb::Options(), folder_, &opened).ok());
  const std::unique_ptr<rocksdb::DB> db(opened);
  const std::unique_ptr<rocksdb::Iterator> it(db->NewIterator(rocksdb::ReadOptions()));
  int keys = 0;
  for (it->SeekToFirst(); it->Valid(); it->Next()) ++keys;
  EXPECT_EQ(keys, kKeysInFile);
  EXPECT_TRUE(it->status().ok());
}
#endif

TEST_F(DamageTest, AScanFailsAtTheDamagedFirstBlockOfALaterFile) {
  kv_.reset();
  Flip(tables_[1], 20);
  ASSERT_TRUE(Open().ok());
  EXPECT_TRUE(Names(Scan(*kv_), tables_[1]));
  EXPECT_TRUE(Names(Scan(*kv_->Snapshot()), tables_[1]));
  EXPECT_TRUE(Names(Scan(*kv_, kKeysInFile), tables_[1]));
  EXPECT_TRUE(Names(kv_->Get(Key(kKeysInFile)).status(), tables_[1]));
  EXPECT_TRUE(Scan(*kv_, 2 * kKeysInFile).ok());
}

TEST_F(DamageTest, AScanFailsAtDamageThatArisesWhileItRuns) {
  const std::unique_ptr<env::KvIterator> it = kv_->Iterate("", "z");
  Flip(tables_[2], 20);
  while (it->Valid()) it->Next();
  EXPECT_TRUE(Names(it->status(), tables_[2]));
}

TEST_F(DamageTest, AScanFailsAtAFileThatWasTruncatedAfterItWasOpened) {
  for (const uint64_t size : {std::filesystem::file_size(tables_[1]) / 2, uint64_t{0}}) {
    std::filesystem::resize_file(tables_[1], size);
    EXPECT_TRUE(Names(Scan(*kv_), tables_[1]));
  }
}

TEST_F(DamageTest, OpeningNamesATableThatHasLostTheEndOfItsFooter) {
  kv_.reset();
  for (int cut = 1; cut <= 8; ++cut) {
    std::filesystem::resize_file(tables_[1], std::filesystem::file_size(tables_[1]) - 1);
    EXPECT_TRUE(Names(Open(), tables_[1])) << cut;
  }
}

TEST_F(DamageTest, AScanFailsWhicheverOfItsReadsFails) {
  for (int failing = 1;; ++failing) {
    ASSERT_TRUE(Open().ok());
    int reads = 0;
    on_read_ = [&] {
      return ++reads == failing ? rocksdb::IOStatus::IOError("injected") : rocksdb::IOStatus::OK();
    };
    const absl::Status status = Scan(*kv_);
    on_read_ = [] { return rocksdb::IOStatus::OK(); };
    ASSERT_EQ(absl::IsUnavailable(status), reads >= failing) << status;
    if (status.ok()) break;
    EXPECT_TRUE(Scan(*kv_).ok());
  }
}

TEST_F(DamageTest, ASeekThatStepsOverADeletedRangeIntoDamageFails) {
  env::KvBatch batch;
  batch.DeleteRange(Key(500), Key(kKeysInFile - 1) + "x");
  ASSERT_TRUE(WriteAndFlush(batch).ok());
  Flip(tables_[1], 20);
  for (const int from : {0, 500}) {
    const std::unique_ptr<env::KvIterator> it = kv_->Iterate(Key(from), "z");
    while (it->Valid()) it->Next();
    EXPECT_TRUE(Names(it->status(), tables_[1]));
  }
}

TEST_F(DamageTest, ACompactionFailsAndKeepsItsInput) {
  Flip(tables_[1], 20);
  absl::Status status;
  while (status.ok() && std::filesystem::exists(tables_[1])) status = FlushWideFile();
  EXPECT_TRUE(Names(status, tables_[1]));
  kv_.reset();
  Flip(tables_[1], 20);
  ASSERT_TRUE(Open().ok());
  EXPECT_TRUE(Scan(*kv_).ok());
}

TEST_F(DamageTest, ADamagedLoadIsNotIngested) {
  std::unique_ptr<env::SortedLoad> load = kv_->NewLoad();
  for (int i = 0; i < kKeys; ++i) ASSERT_TRUE(load->Add(Key(i), std::string(99, 'w')).ok());
  ASSERT_TRUE(load->EndRun().ok());
  const Path file = Files("load-").at(0);
  Flip(file, std::filesystem::file_size(file) / 3);
  EXPECT_TRUE(Names(Await([&](auto done) {
                      kv_->Ingest(ShardId(1), LogIndex(2), std::move(load), std::move(done));
                    }),
                    file));
  EXPECT_TRUE(Scan(*kv_).ok());
}

TEST_F(DamageTest, AVerificationFindsDamageInEveryPartOfACachedFile) {
  constexpr uint64_t kFooterBytes = 53;  // mostly padding
  ASSERT_TRUE(Scan(*kv_).ok());
  ASSERT_TRUE(Verify().ok());
  const uint64_t bytes = std::filesystem::file_size(tables_[1]);
  for (uint64_t offset = 0; offset < bytes - kFooterBytes; offset += 61) {
    Flip(tables_[1], offset);
    EXPECT_TRUE(Names(Verify(), tables_[1])) << offset << " of " << bytes;
    Flip(tables_[1], offset);
  }
  EXPECT_TRUE(kv_->VerifyFiles().ok());
  std::filesystem::resize_file(tables_[1], bytes - 1);
  EXPECT_TRUE(Names(Verify(), tables_[1]));
  std::filesystem::remove(tables_[1]);
  EXPECT_TRUE(Names(kv_->VerifyFiles(), tables_[1]));
}

TEST_F(DamageTest, AVerificationOfARangeReadsTheFilesThatOverlapIt) {
  Flip(tables_[1], 20);
  const auto of = [](int begin, int end) {
    return env::KvVerification{.ranges = {{Key(begin), Key(end)}}};
  };
  EXPECT_TRUE(Verify(of(0, kKeysInFile)).ok());
  EXPECT_TRUE(Names(Verify(of(0, kKeysInFile + 1)), tables_[1]));
  EXPECT_TRUE(Names(Verify(of(2 * kKeysInFile - 1, kKeys)), tables_[1]));
  EXPECT_TRUE(Verify(of(2 * kKeysInFile, kKeys)).ok());
}

TEST_F(DamageTest, AVerificationFindsDamageInTheManifestAndInItsName) {
  for (const Path& file : {Manifest(), Files("CURRENT").at(0)}) {
    Flip(file, std::filesystem::file_size(file) - 2);
    EXPECT_TRUE(Names(Verify(), file));
    Flip(file, std::filesystem::file_size(file) - 2);
  }
  EXPECT_TRUE(Verify().ok());
}

TEST_F(DamageTest, AReadThatFailsInAVerificationIsNoEvidenceOfDamage) {
  on_read_ = [] { return rocksdb::IOStatus::IOError("injected"); };
  EXPECT_TRUE(absl::IsUnavailable(Verify()));
}

TEST_F(DamageTest, AnErrorOfTheDeviceIsDamageIfItRepeats) {
  // RocksDB words the failure of a read like this.
  const auto bad_sector = [this] {
    return rocksdb::IOStatus::IOError("While pread offset 0 len 4096: " + tables_[1].string(),
                                      "Input/output error");
  };
  std::atomic<bool> first = true;
  on_read_ = [&] { return first.exchange(false) ? bad_sector() : rocksdb::IOStatus::OK(); };
  EXPECT_TRUE(Verify().ok());
  on_read_ = bad_sector;
  EXPECT_TRUE(Names(Verify(), tables_[1]));
}

TEST_F(DamageTest, AVerificationSkipsFilesThatACompactionDeletes) {
  std::promise<void> begun;
  std::promise<void> compacted;
  std::atomic<bool> first = true;
  on_read_ = [&] {
    if (first.exchange(false)) {
      begun.set_value();
      compacted.get_future().wait();
    }
    return rocksdb::IOStatus::OK();
  };
  EXPECT_TRUE(Await([&](auto done) {
                kv_->Verify({}, std::move(done));
                begun.get_future().wait();
                while (std::filesystem::exists(tables_[1]) && FlushWideFile().ok()) continue;
                compacted.set_value();
              }).ok());
  EXPECT_FALSE(std::filesystem::exists(tables_[1]));
  kv_.reset();
}

// At this rate the verification would take hours.
TEST_F(DamageTest, AThrottledVerificationDelaysNeitherAnotherOneNorClosing) {
  std::promise<void> begun;
  std::atomic<int> reads = 0;
  on_read_ = [&] {
    if (++reads == 1) begun.set_value();
    return rocksdb::IOStatus::OK();
  };
  kv_->Verify({1}, [](const absl::Status&) { ADD_FAILURE(); });
  begun.get_future().wait();
  ASSERT_TRUE(kv_->Write(ShardId(1), LogIndex(1), env::KvBatch()).ok());
  EXPECT_EQ(reads, 1);
  EXPECT_TRUE(Verify().ok());
  kv_.reset();
  for (RocksKv::Callback& callback : posted_) callback();
}

TEST_F(DamageTest, AManifestThatHasLostItsEndIsRefused) {
  ASSERT_TRUE(FlushWideFile().ok());
  kv_.reset();
  const Path manifest = Manifest();
  const uint64_t bytes = std::filesystem::file_size(manifest);
  for (uint64_t offset = 0; offset < bytes; ++offset) {
    Flip(manifest, offset);
    ASSERT_TRUE(Names(Open(), manifest)) << offset;
    Flip(manifest, offset);
  }
  for (uint64_t size = bytes; size-- > 0;) {
    std::filesystem::resize_file(manifest, size);
    ASSERT_TRUE(Names(Open(), manifest)) << size;
  }
  std::filesystem::remove(folder_ + "/CURRENT");
  EXPECT_TRUE(Names(Open(), "CURRENT"));
  EXPECT_EQ(Files(".sst").size(), 4);
}

TEST_F(DamageTest, AManifestOfSeveralBlocksAndATornEndAreAccepted) {
  env::KvBatch batch;
  batch.Put(std::string(50'000, 'a'), "The manifest records the first key of each file.");
  ASSERT_TRUE(WriteAndFlush(batch).ok());
  EXPECT_TRUE(Verify().ok());
  kv_.reset();
  std::ofstream(Manifest(), std::ios::app) << "torn";
  ASSERT_TRUE(Open().ok());
  ASSERT_TRUE(Open().ok());
  kv_.reset();
  Flip(Files(kManifestExtentName).at(0), 14);
  ASSERT_TRUE(Open().ok());
  EXPECT_TRUE(Scan(*kv_).ok());
}

TEST(ManifestGuardTest, TheExtentHasItsGoldenBytes) {
  EXPECT_EQ(absl::BytesToHexString(EncodeManifestExtent({"MANIFEST-000005", 258})),
            "4744424558544e540100000002010000000000004d414e49464553542d303030303035ecc40e06");
}

}  // namespace
}  // namespace graphdb::prod
