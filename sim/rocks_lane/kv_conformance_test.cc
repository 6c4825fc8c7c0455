// Goal: the modelled engine and RocksDB keep the same contract (env::KvEngine),
// crashes included, so that what the simulator proves holds on the real one.
// Method: rapidcheck makes sequences of writes, flushes, snapshots and crashes;
// each runs on SimKv and on RocksKv over a file system that loses what was not
// synced. Live reads have to equal the model's; after a crash each shard has to
// hold a prefix of its batches that is at least what was reported durable.
#include <gtest/gtest.h>
#include <rapidcheck.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "prod/rocks/rocks_kv.h"
#include "sim/env/sim_kv.h"
#include "sim/rocks_lane/crash_fs.h"
#include "sim/rocks_lane/lane_env.h"
#include "sim/rocks_lane/post_queue.h"

namespace graphdb::sim {
namespace {

constexpr uint16_t kShards = 3;
constexpr uint64_t kKeysPerShard = 12;

// One step of a sequence. `a` and `b` mean what the kind makes of them.
struct Op {
  enum Kind : int { kPut, kDelete, kRange, kFlush, kWait, kSnapshot, kCheck, kCrash, kKinds };
  int kind = 0;
  uint16_t shard = 0;
  uint32_t a = 0;
  uint32_t b = 0;
};

std::ostream& operator<<(std::ostream& out, const Op& op) {
  static const char* const kNames[] = {"put",  "delete",   "range", "flush",
                                       "wait", "snapshot", "check", "crash"};
  return out << kNames[op.kind] << "(" << op.shard << ", " << op.a << ", " << op.b << ")";
}

std::string Key(uint16_t shard, uint64_t n) {
  return absl::StrCat("s", shard, "/", n % 10, n / 10);
}
std::string AppliedKey(uint16_t shard) { return absl::StrCat("s", shard, "/applied"); }

// RocksDB's threads make a run on it hard to repeat, so a failure is told at once.
template <typename... Args>
void Expect(bool holds, const Args&... what) {
  if (holds) return;
  const std::string text = absl::StrCat(what...);
  std::fprintf(stderr, "not allowed: %s\n", text.c_str());
  RC_FAIL(text);
}

using Content = std::map<std::string, std::string>;

Content Read(const env::KvReader& reader, absl::string_view lower, absl::string_view upper) {
  Content content;
  auto it = reader.Iterate(lower, upper);
  for (; it->Valid(); it->Next()) content[std::string(it->key())] = std::string(it->value());
  Expect(it->status().ok(), it->status().ToString());
  return content;
}

// An engine in a world that can crash.
class World {
 public:
  virtual ~World() = default;
  virtual env::KvEngine& engine() = 0;
  // Lets the world go on until the flushes asked for are done.
  virtual void Settle() = 0;
  // Crashes and restarts; `when` moves the crash into the middle of what is going on.
  virtual void Crash(uint64_t seed, uint32_t when) = 0;

  std::map<ShardId, LogIndex> durable;
  int flushes = 0;  // asked for and not answered
};

class SimWorld : public World {
 public:
  SimWorld() { Begin(); }
  env::KvEngine& engine() override { return *kv_; }
  void Settle() override {
    while (loop_.RunOne()) {
    }
  }
  void Crash(uint64_t seed, uint32_t when) override {
    for (uint32_t i = 0; i < when % 4 && loop_.RunOne(); ++i) {
    }
    loop_.End(kActor);
    kv_.reset();
    Random random(seed);
    store_.Crash(random);
    Begin();
  }

 private:
  static constexpr ActorId kActor = NodeActor(NodeId(0));

  void Begin() {
    flushes = 0;
    scheduler_ = std::make_unique<SimScheduler>(loop_, clock_, loop_.Begin(kActor));
    kv_ = std::make_unique<SimKv>(*scheduler_, store_, Random(3), faults_);
    kv_->SetDurableListener([this](ShardId shard, LogIndex index) { durable[shard] = index; });
  }

  EventLoop loop_{1};
  SimClock clock_{loop_, ClockModel{}};
  KvFaults faults_{.flush_every_bytes = 2000, .behind_until = Duration()};
  SimKvState store_;
  std::unique_ptr<SimScheduler> scheduler_;
  std::unique_ptr<SimKv> kv_;
};

class RocksWorld : public World {
 public:
  RocksWorld() : fs_(std::make_shared<CrashFs>()), env_(rocksdb::NewCompositeEnv(fs_)) { Begin(); }
  ~RocksWorld() override { kv_.reset(); }
  env::KvEngine& engine() override { return *kv_; }
  void Settle() override {
    while (flushes > 0) posted_.RunOne(/*wait=*/true);
    while (posted_.RunOne(/*wait=*/false)) {
    }
  }
  void Crash(uint64_t seed, uint32_t when) override {
    // Some changes later the power goes; a flush may be half done then.
    fs_->PowerOffAfter(when % 24);
    if (when % 3 != 0) kv_->RequestFlush([](absl::Status) {});
    if (when % 3 == 1) {
      while (posted_.RunOne(/*wait=*/false)) {
      }
    }
    kv_.reset();
    // What was reported before the lights went out counts, even if heard late.
    while (posted_.RunOne(/*wait=*/false)) {
    }
    Random random(seed);
    fs_->PowerOffAfter(0);
    fs_->Restart(random);
    Begin();
  }

 private:
  void Begin() {
    flushes = 0;
    posted_.Clear();
    auto kv = prod::RocksKv::Open(
        {.folder = "/engine",
         .post = [this](PostQueue::Callback callback) { posted_.Post(std::move(callback)); },
         .block_cache_bytes = 1 << 20,
         .write_buffer_bytes = 64 << 10,
         .env = &env_});
    Expect(kv.ok(), kv.status().ToString());
    kv_ = *std::move(kv);
    kv_->SetDurableListener([this](ShardId shard, LogIndex index) { durable[shard] = index; });
  }

  std::shared_ptr<CrashFs> fs_;
  LaneEnv env_;
  PostQueue posted_;
  std::unique_ptr<prod::RocksKv> kv_;
};

// What the contract allows, and the run that compares.
class Conformance {
 public:
  explicit Conformance(World& world) : world_(world) {
    for (uint16_t shard = 0; shard < kShards; ++shard) history_[shard].push_back({});
  }

  void Run(const std::vector<Op>& ops) {
    for (const Op& op : ops) Step(op);
    snapshot_.reset();
    Check();
    Crash({Op::kCrash, 0, 7, 7});
  }

 private:
  void Step(const Op& op) {
    switch (op.kind) {
      case Op::kPut:
      case Op::kDelete:
      case Op::kRange:
        return Write(op);
      case Op::kFlush:
        ++world_.flushes;
        return world_.engine().RequestFlush([this](absl::Status) { --world_.flushes; });
      case Op::kWait:
        return world_.Settle();
      case Op::kSnapshot:
        snapshot_ = world_.engine().Snapshot();
        snapshot_content_ = Now();
        return;
      case Op::kCheck:
        return Check();
      default:
        return Crash(op);
    }
  }

  void Write(const Op& op) {
    env::KvBatch batch;
    Content content = history_[op.shard].back();
    const std::string key = Key(op.shard, op.a % kKeysPerShard);
    const std::string value = absl::StrCat(op.b, std::string(op.b % 400, 'v'));
    if (op.kind == Op::kPut) {
      batch.Put(key, value);
      content[key] = value;
    } else if (op.kind == Op::kDelete) {
      batch.Delete(key);
      content.erase(key);
    } else {
      const std::string end = Key(op.shard, op.b % kKeysPerShard);
      batch.DeleteRange(key, end);
      if (key < end) content.erase(content.lower_bound(key), content.lower_bound(end));
      batch.Put(key, value);  // order within the batch counts
      content[key] = value;
    }
    const uint64_t index = history_[op.shard].size();
    batch.Put(AppliedKey(op.shard), std::to_string(index));
    content[AppliedKey(op.shard)] = std::to_string(index);
    const absl::Status written = world_.engine().Write(ShardId(op.shard), LogIndex(index), batch);
    Expect(written.ok(), written.ToString());
    history_[op.shard].push_back(std::move(content));
  }

  Content Now() const {
    Content all;
    for (const auto& [shard, contents] : history_) {
      all.insert(contents.back().begin(), contents.back().end());
    }
    return all;
  }

  void Check() {
    Expect(Read(world_.engine(), "", "z") == Now(), "a live read differs");
    for (uint16_t shard = 0; shard < kShards; ++shard) {
      const Content& expected = history_[shard].back();
      Expect(Read(world_.engine(), absl::StrCat("s", shard, "/"), absl::StrCat("s", shard, "0")) ==
                 expected,
             "a live read of shard ", shard, " differs");
      const auto applied = world_.engine().Get(AppliedKey(shard));
      Expect(applied.ok(), applied.status().ToString());
      Expect(applied->has_value() == (expected.count(AppliedKey(shard)) > 0), "Get differs");
    }
    if (snapshot_ != nullptr) {
      Expect(Read(*snapshot_, "", "z") == snapshot_content_, "a snapshot changed");
    }
    for (const auto& [shard, index] : world_.durable) {
      Expect(index.value() < history_[shard.value()].size(), "durable before it was written");
    }
  }

  void Crash(const Op& op) {
    snapshot_.reset();
    world_.Crash(op.b, op.a);
    for (uint16_t shard = 0; shard < kShards; ++shard) {
      const Content found =
          Read(world_.engine(), absl::StrCat("s", shard, "/"), absl::StrCat("s", shard, "0"));
      const auto applied = found.find(AppliedKey(shard));
      const uint64_t kept = applied == found.end() ? 0 : std::stoull(applied->second);
      std::vector<Content>& history = history_[shard];
      const uint64_t durable = world_.durable[ShardId(shard)].value();
      Expect(kept < history.size(), "shard ", shard, " holds batch ", kept, ", never written");
      Expect(kept >= durable, "shard ", shard, " holds ", kept, "; durable was ", durable);
      Expect(found == history[kept], "shard ", shard, " is no state after batch ", kept);
      lost_ += history.size() - 1 - kept;
      history.resize(kept + 1);
      world_.durable[ShardId(shard)] =
          LogIndex(std::min(kept, world_.durable[ShardId(shard)].value()));
    }
  }

  World& world_;
  std::map<uint16_t, std::vector<Content>> history_;  // by shard: after each batch
  std::unique_ptr<env::KvReader> snapshot_;
  Content snapshot_content_;

 public:
  uint64_t lost_ = 0;  // batches that crashes took
};

rc::Gen<std::vector<Op>> Sequences() {
  const auto kind = rc::gen::weightedElement<int>({{30, Op::kPut},
                                                   {6, Op::kDelete},
                                                   {6, Op::kRange},
                                                   {6, Op::kFlush},
                                                   {3, Op::kWait},
                                                   {3, Op::kSnapshot},
                                                   {5, Op::kCheck},
                                                   {4, Op::kCrash}});
  const auto op = rc::gen::apply(
      [](int k, uint16_t shard, uint32_t a, uint32_t b) { return Op{k, shard, a, b}; }, kind,
      rc::gen::inRange<uint16_t>(0, kShards), rc::gen::inRange<uint32_t>(0, 1000),
      rc::gen::inRange<uint32_t>(0, 1000));
  return rc::gen::container<std::vector<Op>>(op);
}

TEST(KvConformanceTest, TheModelKeepsTheContract) {
  uint64_t lost = 0;
  const bool ok = rc::check("the modelled engine", [&] {
    SimWorld world;
    Conformance conformance(world);
    conformance.Run(*Sequences());
    lost += conformance.lost_;
  });
  EXPECT_TRUE(ok);
  std::printf("batches lost in crashes: %llu\n", static_cast<unsigned long long>(lost));
  EXPECT_GT(lost, 0u);
}

TEST(KvConformanceTest, RocksDbKeepsTheContract) {
  uint64_t lost = 0;
  const bool ok = rc::check("RocksDB over a file system that loses", [&] {
    RocksWorld world;
    Conformance conformance(world);
    conformance.Run(*Sequences());
    lost += conformance.lost_;
  });
  EXPECT_TRUE(ok);
  std::printf("batches lost in crashes: %llu\n", static_cast<unsigned long long>(lost));
  EXPECT_GT(lost, 0u);
}

}  // namespace
}  // namespace graphdb::sim

int main(int argc, char** argv) {
  // A fixed seed for the gate; RC_PARAMS from outside wins.
  setenv("RC_PARAMS", "seed=20 max_success=300 max_size=120", /*replace=*/0);
  testing::InitGoogleTest(&argc, argv);
  return RUN_ALL_TESTS();
}
