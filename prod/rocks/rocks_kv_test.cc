// Goal: env::KvEngine on real files, its format marker and its errors. Crashes
// and the agreement with the model: sim/rocks_lane.
#include "prod/rocks/rocks_kv.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <rocksdb/env.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <deque>
#include <filesystem>
#include <fstream>
#include <future>
#include <map>
#include <mutex>
#include <thread>

#include "absl/strings/escaping.h"
#include "core/env/random.h"
#include "prod/env/thread_priority.h"
#include "prod/rocks/tag_partitioner.h"

namespace graphdb::prod {
namespace {

class RocksKvTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string folder = std::string(std::getenv("TEST_TMPDIR")) + "/rocks-XXXXXX";
    ASSERT_NE(::mkdtemp(folder.data()), nullptr);
    folder_ = folder + "/engine";
  }
  absl::Status Open() {
    auto kv = RocksKv::Open({.folder = folder_,

                             .post =
                                 [this](RocksKv::Callback callback) {
                                   const std::lock_guard<std::mutex> lock(mutex_);
                                   queue_.push_back(std::move(callback));
                                   wake_.notify_one();
                                 },
                             .block_cache_bytes = block_cache_bytes_,
                             .reports_stalls = reports_stalls_,
                             .queues_large_writes = as_server_,
                             .compacts_when_idle = as_server_});
    if (!kv.ok()) return kv.status();
    kv_ = *std::move(kv);
    kv_->SetDurableListener([this](ShardId shard, LogIndex through) { durable_[shard] = through; });
    return absl::OkStatus();
  }
  void RunOne() {
    RocksKv::Callback callback;
    {
      std::unique_lock<std::mutex> lock(mutex_);
      wake_.wait(lock, [this] { return !queue_.empty(); });
      callback = std::move(queue_.front());
      queue_.pop_front();
    }
    callback();
  }
  absl::Status Flush() {
    std::optional<absl::Status> result;
    kv_->RequestFlush([&](absl::Status status) { result = status; });
    while (!result.has_value()) RunOne();
    return *result;
  }
  absl::Status Put(uint16_t shard, uint64_t index, std::string key, std::string value) {
    env::KvBatch batch;
    batch.Put(std::move(key), std::move(value));
    return kv_->Write(ShardId(shard), LogIndex(index), std::move(batch));
  }
  static std::string Scan(const env::KvReader& reader, absl::string_view lower,
                          absl::string_view upper) {
    std::string out;
    for (auto it = reader.Iterate(lower, upper); it->Valid(); it->Next()) {
      out += std::string(it->key()) + "=" + std::string(it->value()) + " ";
    }
    return out;
  }
  std::string MarkerPath() const { return folder_ + "/" + kEngineMarkerName; }

  uint64_t block_cache_bytes_ = RocksKv::Options().block_cache_bytes;
  bool as_server_ = false;
  bool reports_stalls_ = false;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<RocksKv::Callback> queue_;
  std::string folder_;
  std::map<ShardId, LogIndex> durable_;
  std::unique_ptr<RocksKv> kv_;
};

// Returns false if the file system keeps the pages, or cannot tell whether it has them.
bool EvictTableFiles(const std::string& folder) {
  bool evicted = true;
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    if (entry.path().extension() != ".sst") continue;
    const int file = ::open(entry.path().c_str(), O_RDONLY | O_CLOEXEC);
    ::posix_fadvise(file, 0, 0, POSIX_FADV_RANDOM);
    ::posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED);
    char byte = 0;
    const iovec target{&byte, 1};
    evicted = evicted && ::preadv2(file, &target, 1, 0, RWF_NOWAIT) < 0 && errno == EAGAIN;
    ::close(file);
  }
  return evicted;
}

TEST_F(RocksKvTest, AReadThatAvoidsTheDiskIsRefusedUntilItsBlockIsInMemory) {
  constexpr int kKeys = 20'000;
  const auto key = [](int number) { return "key" + std::to_string(100'000 + number); };
  ASSERT_TRUE(Open().ok());
  Random random(1);
  for (int number = 0; number < kKeys; ++number) {
    std::string value;
    while (value.size() < 400) value += std::to_string(random.Below(UINT64_MAX));
    ASSERT_TRUE(Put(1, number + 1, key(number), value).ok());
  }
  ASSERT_TRUE(Flush().ok());
  kv_.reset();
  ASSERT_TRUE(Open().ok());
  if (!EvictTableFiles(folder_)) GTEST_SKIP() << "skipped: the file system has no RWF_NOWAIT";

  // A refused read starts to load its block, and a fast disk may finish before the call returns.
  int refusals = 0;
  for (int number = 1'000; number < kKeys; number += 1'000) {
    kv_->AvoidDisk(true);
    const absl::Status status = kv_->Get(key(number)).status();
    const bool refused = kv_->AvoidDisk(false);
    EXPECT_EQ(status.code(), refused ? absl::StatusCode::kCancelled : absl::StatusCode::kOk);
    refusals += refused ? 1 : 0;
    ASSERT_TRUE(kv_->Snapshot()->Get(key(number)).value().has_value());
    kv_->AvoidDisk(true);
    EXPECT_TRUE(kv_->Get(key(number)).value().has_value());
    EXPECT_FALSE(kv_->AvoidDisk(false));
  }
  EXPECT_GT(refusals, 0);
  EXPECT_EQ(kv_->statistics().deferred_reads, static_cast<uint64_t>(refusals));

  for (const bool avoid : {true, false}) {
    kv_->AvoidDisk(avoid);
    int found = 0;
    const auto it = kv_->Iterate("", "z");
    for (; it->Valid(); it->Next()) ASSERT_EQ(it->key(), key(found++));
    const bool refused = kv_->AvoidDisk(false);
    EXPECT_EQ(absl::IsCancelled(it->status()), refused);
    EXPECT_TRUE(found == kKeys || (refused && avoid));
  }
}

TEST_F(RocksKvTest, BatchesSnapshotsAndBoundsAreAsThePortSays) {
  ASSERT_TRUE(Open().ok());
  ASSERT_TRUE(Put(1, 1, "a", "1").ok());
  ASSERT_TRUE(Put(1, 2, "b", "2").ok());
  auto snapshot = kv_->Snapshot();
  env::KvBatch batch;
  batch.DeleteRange("a", "c");
  batch.Put("b", "3");
  batch.Put("c", "4");
  batch.Delete("nothing");
  ASSERT_TRUE(kv_->Write(ShardId(1), LogIndex(3), batch).ok());
  EXPECT_EQ(Scan(*kv_, "", "z"), "b=3 c=4 ");
  EXPECT_EQ(Scan(*kv_, "b", "c"), "b=3 ");
  EXPECT_EQ(Scan(*kv_, "c", "b"), "");
  EXPECT_EQ(Scan(*snapshot, "", "z"), "a=1 b=2 ");
  EXPECT_EQ(**snapshot->Get("a"), "1");
  EXPECT_FALSE(kv_->Get("a")->has_value());
  auto it = kv_->Iterate("b", "z");
  it->Seek("a");
  EXPECT_EQ(it->key(), "b") << "never below its lower bound";
  it.reset();
  snapshot.reset();
}

TEST_F(RocksKvTest, AFlushReportsTheTokensAndSurvivesReopening) {
  ASSERT_TRUE(Open().ok());
  ASSERT_TRUE(Put(1, 5, "a", "1").ok());
  ASSERT_TRUE(Put(2, 9, "b", "1").ok());
  EXPECT_TRUE(Flush().ok());
  EXPECT_EQ(durable_[ShardId(1)], LogIndex(5));
  EXPECT_EQ(durable_[ShardId(2)], LogIndex(9));
  kv_.reset();
  queue_.clear();
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Scan(*kv_, "", "z"), "a=1 b=1 ");
}

TEST_F(RocksKvTest, ClosesWithTheReadersOfAbandonedTasks) {
  ASSERT_TRUE(Open().ok());
  ASSERT_TRUE(Put(1, 1, "a", "1").ok());
  ASSERT_TRUE(Flush().ok());
  // Static, so that LeakSanitizer finds them reachable.
  static const env::KvReader* volatile snapshot = nullptr;
  static const env::KvIterator* volatile iterator = nullptr;
  snapshot = kv_->Snapshot().release();
  EXPECT_EQ(Scan(*snapshot, "", "z"), "a=1 ");
  iterator = kv_->Iterate("", "z").release();
  EXPECT_TRUE(iterator->Valid());
  kv_.reset();
  queue_.clear();
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(Scan(*kv_, "", "z"), "a=1 ");
}

// The golden bytes of docs/formats/engine.md.
TEST_F(RocksKvTest, TheMarkerHasItsGoldenBytes) {
  EXPECT_EQ(absl::BytesToHexString(EncodeEngineMarker(1)), "474442454e47494e0100000057d3751b");
  EXPECT_EQ(*DecodeEngineMarker(EncodeEngineMarker(7)), 7u);
  std::string bytes = EncodeEngineMarker(1);
  for (size_t i = 0; i < bytes.size(); ++i) {
    std::string bad = bytes;
    bad[i] = static_cast<char>(bad[i] ^ 1);
    EXPECT_EQ(DecodeEngineMarker(bad).status().code(), absl::StatusCode::kDataLoss);
  }
  EXPECT_FALSE(DecodeEngineMarker(bytes.substr(1)).ok());
}

TEST_F(RocksKvTest, ANewerFormatIsRefusedNamingBothVersions) {
  ASSERT_TRUE(Open().ok());
  kv_.reset();
  std::ofstream(MarkerPath(), std::ios::binary) << EncodeEngineMarker(2);
  const absl::Status status = Open();
  EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_NE(status.message().find("format version 2; this program reads version 1"),
            absl::string_view::npos)
      << status;
}

TEST_F(RocksKvTest, ADatabaseWithoutTheMarkerIsRefused) {
  ASSERT_TRUE(Open().ok());
  kv_.reset();
  ASSERT_EQ(std::remove(MarkerPath().c_str()), 0);
  EXPECT_EQ(Open().code(), absl::StatusCode::kFailedPrecondition);
}

TEST_F(RocksKvTest, CallbacksOfADestroyedEngineDoNothing) {
  ASSERT_TRUE(Open().ok());
  ASSERT_TRUE(Put(1, 5, "a", "1").ok());
  bool done = false;
  kv_->RequestFlush([&](absl::Status) { done = true; });
  kv_.reset();
  while (!queue_.empty()) RunOne();
  EXPECT_FALSE(done);
  EXPECT_TRUE(durable_.empty());
}

TEST_F(RocksKvTest, WhileFlushesHangItReportsAStallAndNoWriteWaits) {
  std::promise<void> release;
  std::shared_future<void> released = release.get_future().share();
  kv_ = RocksKv::Open({.folder = folder_,
                       .post = [](RocksKv::Callback) {},
                       .write_buffer_bytes = 64 << 10,
                       .reports_stalls = true})
            .value();
  rocksdb::Env* const env = rocksdb::Env::Default();
  for (int i = 0; i < env->GetBackgroundThreads(rocksdb::Env::HIGH); ++i) {
    env->Schedule([](void* future) { static_cast<std::shared_future<void>*>(future)->wait(); },
                  &released, rocksdb::Env::HIGH);
  }
  EXPECT_FALSE(kv_->Stalled());
  for (uint64_t i = 1; i <= 20; ++i) {
    EXPECT_TRUE(Put(0, i, std::to_string(i), std::string(100 << 10, 'x')).ok());
  }
  EXPECT_TRUE(kv_->Stalled());
  release.set_value();
  while (kv_->Stalled()) std::this_thread::yield();
}

TEST_F(RocksKvTest, OnlyOverlappingFilesInLevel0CauseAStall) {
  reports_stalls_ = true;
  ASSERT_TRUE(Open().ok());
  std::promise<void> release;
  std::shared_future<void> released = release.get_future().share();
  rocksdb::Env* const env = rocksdb::Env::Default();
  for (int i = 0; i < env->GetBackgroundThreads(rocksdb::Env::LOW); ++i) {
    env->Schedule([](void* future) { static_cast<std::shared_future<void>*>(future)->wait(); },
                  &released, rocksdb::Env::LOW);
  }
  const auto await = [this](const auto& start) {
    bool done = false;
    start([&done](const absl::Status& status) {
      EXPECT_TRUE(status.ok()) << status;
      done = true;
    });
    while (!done) RunOne();
  };
  const auto flush = [this](env::KvEngine::Done done) { kv_->RequestFlush(std::move(done)); };
  // Each ingested file covers a key of a flushed one, and so has to stay in level 0.
  uint64_t index = 0;
  std::unique_ptr<env::SortedLoad> load = kv_->NewLoad();
  for (int key = 10; key < 60; ++key) {
    EXPECT_TRUE(Put(0, ++index, std::to_string(key), "old").ok());
    EXPECT_TRUE(load->Add(std::to_string(key), "new").ok());
    EXPECT_TRUE(load->EndRun().ok());
  }
  await(flush);
  await([&](env::KvEngine::Done done) {
    kv_->Ingest(ShardId(0), LogIndex(++index), std::move(load), std::move(done));
  });
  EXPECT_GT(kv_->statistics().level0_files, 50u);
  for (int depth = 3; depth <= 30; ++depth) {
    EXPECT_FALSE(kv_->Stalled()) << "at depth " << depth - 1;
    EXPECT_TRUE(Put(0, ++index, "20", "newer").ok());
    await(flush);
  }
  EXPECT_TRUE(kv_->Stalled());
  release.set_value();
  while (kv_->Stalled()) std::this_thread::yield();
}

// Iterators are reused, and ranges within the first 13 bytes of a key use Bloom filters.
TEST_F(RocksKvTest, CompactionsRunAtThePriorityOfTheWorkers) {
  reports_stalls_ = true;
  ASSERT_TRUE(Open().ok());
  for (uint64_t index = 1; kv_->statistics().compactions == 0; ++index) {
    ASSERT_TRUE(Put(0, index, "key", std::to_string(index)).ok());
    ASSERT_TRUE(Flush().ok());
  }
  std::promise<int> nice;
  rocksdb::Env::Default()->Schedule(
      [](void* promise) {
        static_cast<std::promise<int>*>(promise)->set_value(getpriority(PRIO_PROCESS, 0));
      },
      &nice, rocksdb::Env::LOW);
  EXPECT_EQ(nice.get_future().get(),
            std::min(getpriority(PRIO_PROCESS, 0) + kBackgroundNiceIncrement, PRIO_MAX - 1));
}

TEST_F(RocksKvTest, RangesOfEveryShapeEqualThoseOfAMap) {
  ASSERT_TRUE(Open().ok());
  Random random(7);
  const auto draw = [&random] {
    std::string key(11, 'k');
    for (uint64_t n = random.Below(5); n > 0; --n) key.push_back("abc\xff"[random.Below(4)]);
    return key;
  };
  std::map<std::string, std::string> model;
  for (uint64_t step = 1; step <= 600; ++step) {
    const std::unique_ptr<env::KvIterator> older = kv_->Iterate("k", "l");
    const std::string key = draw();
    ASSERT_TRUE(Put(0, step, key, model[key] = std::to_string(step)).ok());
    if (step % 50 == 0) {
      ASSERT_TRUE(Flush().ok());
    }
    const std::unique_ptr<env::KvReader> snapshot = kv_->Snapshot();
    for (int i = 0; i < 20; ++i) {
      const std::string lower = draw();
      const std::string upper = draw();
      std::string expected;
      for (auto it = model.lower_bound(lower); it != model.end() && it->first < upper; ++it) {
        expected += it->first + "=" + it->second + " ";
      }
      ASSERT_EQ(Scan(*kv_, lower, upper), expected) << lower << " " << upper;
      ASSERT_EQ(Scan(*snapshot, lower, upper), expected) << lower << " " << upper;
    }
  }
}

TEST_F(RocksKvTest, ASnapshotStaysTheSameOnAnotherThreadWhileKeysAreInserted) {
  ASSERT_TRUE(Open().ok());
  Random random(7);
  uint64_t index = 0;
  const auto insert = [&] {
    return Put(0, ++index, "k" + std::to_string(random.Below(20'000)), "v").ok();
  };
  while (index < 2'000) ASSERT_TRUE(insert());
  const std::unique_ptr<env::KvReader> snapshot = kv_->Snapshot();
  const std::string expected = Scan(*snapshot, "k", "l");
  std::future<int> differences = std::async(std::launch::async, [&] {
    int count = 0;
    for (int i = 0; i < 100; ++i) count += Scan(*snapshot, "k", "l") != expected;
    return count;
  });
  while (index < 60'000) ASSERT_TRUE(insert());
  EXPECT_EQ(differences.get(), 0);
}

uint64_t BytesReadByThisThread() {
  std::string name;
  uint64_t bytes = 0;
  std::ifstream("/proc/thread-self/io") >> name >> bytes;
  return bytes;
}

TEST_F(RocksKvTest, ALookupReadsLittleOfAFilterThatIsLargerThanTheCache) {
  constexpr uint64_t kElements = 600'000;
  block_cache_bytes_ = 1 << 20;
  ASSERT_TRUE(Open().ok());
  const auto element = [](uint64_t i) { return std::to_string(1'000'000'000'000 + i); };
  // Overlapping files are merged into one below level 0, whose filter is not pinned.
  for (uint64_t file = 0; file < 4; ++file) {
    env::KvBatch batch;
    for (uint64_t i = file; i < kElements; i += 4) batch.Put(element(i) + "m", "v");
    ASSERT_TRUE(kv_->Write(ShardId(0), LogIndex(file + 1), std::move(batch)).ok());
    ASSERT_TRUE(Flush().ok());
  }
  const auto tables = [this] {
    int count = 0;
    for (const auto& file : std::filesystem::directory_iterator(folder_)) {
      count += file.path().extension() == ".sst";
    }
    return count;
  };
  while (tables() > 1) std::this_thread::yield();
  const uint64_t before = BytesReadByThisThread();
  for (uint64_t i = 0; i < kElements; ++i) {
    ASSERT_EQ(Scan(*kv_, element(i) + "a", element(i) + "z"), element(i) + "m=v ");
    ASSERT_LT(i % 1000 == 0 ? BytesReadByThisThread() - before : 0, (i + 20) * 50'000);
  }
}

TEST_F(RocksKvTest, AnIngestedLoadReplacesOlderValuesAndSurvivesARestart) {
  ASSERT_TRUE(Open().ok());
  ASSERT_TRUE(Put(0, 1, "a", "old").ok());
  ASSERT_TRUE(Put(1, 1, "m", "between").ok());
  ASSERT_TRUE(Flush().ok());
  std::unique_ptr<env::SortedLoad> load = kv_->NewLoad();
  for (const char* key : {"a", "z"}) {
    ASSERT_TRUE(load->Add(key, "new").ok());
    ASSERT_TRUE(load->EndRun().ok());
  }
  std::optional<absl::Status> result;
  kv_->Ingest(ShardId(0), LogIndex(2), std::move(load),
              [&](absl::Status status) { result = status; });
  while (!result.has_value()) RunOne();
  ASSERT_TRUE(result->ok()) << *result;
  kv_.reset();
  ASSERT_TRUE(Open().ok());
  EXPECT_EQ(*kv_->Get("a"), "new");
  EXPECT_EQ(*kv_->Get("m"), "between");
  EXPECT_EQ(*kv_->Get("z"), "new");
}

TEST(TagPartitionerTest, CutsOnlyBetweenTagsOfTheGraph) {
  const auto partitioner = NewTagPartitionerFactory()->CreatePartitioner({});
  const auto cuts = [&](const std::string& before, const std::string& after) {
    const rocksdb::Slice first(before);
    const rocksdb::Slice second(after);
    const bool cut = partitioner->ShouldPartition({first, second, 0}) == rocksdb::kRequired;
    EXPECT_NE(partitioner->CanDoTrivialMove(first, second), cut);
    return cut;
  };
  const std::string graph(2, '\0');
  EXPECT_TRUE(cuts(graph + "Mz", graph + "Na"));
  EXPECT_FALSE(cuts(graph + "Na", graph + "Nz"));
  EXPECT_FALSE(cuts("", "other"));
}

TEST_F(RocksKvTest, ReadsSeeWritesThatAreStillQueued) {
  as_server_ = true;
  ASSERT_TRUE(Open().ok());
  Random random(7);
  std::map<std::string, std::string> model;
  const auto element = [&] { return "element-" + std::to_string(10'000 + random.Below(3000)); };
  const auto scan = [](const env::KvReader& reader, const std::string& from,
                       const std::string& to) {
    std::map<std::string, std::string> found;
    for (auto it = reader.Iterate(from, to); it->Valid(); it->Next()) {
      found.emplace(it->key(), it->value());
    }
    return found;
  };
  constexpr uint64_t kSteps = 400;
  for (uint64_t step = 1; step <= kSteps; ++step) {
    env::KvBatch batch;
    std::string key;
    for (uint64_t ops = random.Chance(1, 2) ? 2 : 600; ops > 0; --ops) {
      key = element() + "/" + std::to_string(random.Below(3));
      batch.Put(key, model[key] = std::to_string(step));
    }
    if (random.Chance(1, 8)) {
      key = element() + "/0";
      const std::string from = key.substr(0, 12);
      batch.DeleteRange(from, from + "z");
      model.erase(model.lower_bound(from), model.lower_bound(from + "z"));
    }
    ASSERT_TRUE(kv_->Write(ShardId(1), LogIndex(step), std::move(batch)).ok());
    if (random.Chance(1, 2)) key = element() + "/0";
    const uint64_t kind = random.Below(5);
    const std::string from = key.substr(0, kind == 1 ? 13 : 12);
    const std::map expected(model.lower_bound(from), model.lower_bound(from + "z"));
    if (kind == 0) {
      ASSERT_EQ(kv_->Get(key)->value_or(""), model.contains(key) ? model[key] : "") << step;
    } else if (kind <= 2) {
      ASSERT_EQ(scan(*kv_, from, from + "z"), expected) << step;
    } else if (kind == 3) {
      ASSERT_EQ(scan(*kv_->Snapshot(), from, from + "z"), expected) << step;
    }
  }
  ASSERT_TRUE(Flush().ok());
  EXPECT_EQ(durable_[ShardId(1)], LogIndex(kSteps));
}

TEST_F(RocksKvTest, AnIdleEngineMergesItsNewFiles) {
  as_server_ = true;
  ASSERT_TRUE(Open().ok());
  const auto tables = [this] {
    return std::ranges::count_if(
        std::filesystem::directory_iterator(folder_),
        [](const auto& file) { return file.path().extension() == ".sst"; });
  };
  for (uint64_t round = 1; round <= 3; ++round) {
    env::KvBatch batch;
    for (int key = 0; key < 170'000; ++key) batch.Put(std::to_string(key), std::to_string(round));
    ASSERT_TRUE(kv_->Write(ShardId(1), LogIndex(round), std::move(batch)).ok());
    if (round < 3) {
      ASSERT_TRUE(Flush().ok());
    }
  }
  EXPECT_EQ(*kv_->Get("7"), "3");
  while (durable_[ShardId(1)] < LogIndex(3)) RunOne();
  for (int tries = 0; tries < 600 && tables() > 1; ++tries) {
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
  EXPECT_EQ(tables(), 1);
  EXPECT_EQ(*kv_->Get("7"), "3");
}

}  // namespace
}  // namespace graphdb::prod
