#include "core/storage/write_back_table.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/env/random.h"
#include "core/storage/memory_kv.h"

namespace graphdb::storage {
namespace {

using KeysAndValues = std::vector<std::pair<std::string, std::string>>;

class RecordingKv final : public MemoryKv {
 public:
  absl::Status Write(ShardId shard, LogIndex index, env::KvBatch batch) override {
    if (!failure.ok()) return failure;
    std::string& text = writes.emplace_back(absl::StrCat(shard.value(), "@", index.value()));
    for (const env::KvBatch::Op& op : batch.ops()) {
      absl::StrAppend(&text, op.kind == env::KvBatch::Kind::kPut ? " +" : " -", op.key, op.value);
    }
    return MemoryKv::Write(shard, index, std::move(batch));
  }
  bool Stalled() const override { return stalled; }

  std::vector<std::string> writes;
  absl::Status failure;
  bool stalled = false;
};

class WriteBackTableTest : public testing::Test, public env::Scheduler, public env::Process {
 protected:
  env::TimerId After(Duration, const char*, Callback callback) override {
    timers_.push_back(std::move(callback));
    return env::kNoTimer;
  }
  void Cancel(env::TimerId) override {}
  void Post(const char*, Callback) override {}
  void Halt(const absl::Status& reason) override { halted_ = reason; }

  void FireTimers() {
    for (Callback& callback : std::exchange(timers_, {})) callback();
  }
  // A change is "+" or "-", a key of one letter, and the value.
  absl::Status Write(uint16_t shard, const std::vector<std::string>& changes) {
    env::KvBatch batch;
    for (const std::string& change : changes) {
      const std::string key = change.substr(1, 1);
      change[0] == '+' ? batch.Put(key, change.substr(2)) : batch.Delete(key);
    }
    return table_.Write(ShardId(shard), LogIndex(++index_), std::move(batch));
  }

  RecordingKv engine_;
  WriteBackTable table_{engine_, *this, *this, {.keys = 16, .bytes = 400}};
  std::vector<Callback> timers_;
  absl::Status halted_;
  uint64_t index_ = 0;
};

KeysAndValues RestOf(env::KvIterator& it) {
  KeysAndValues rest;
  for (; it.Valid(); it.Next()) rest.emplace_back(it.key(), it.value());
  return rest;
}

TEST_F(WriteBackTableTest, EachShardGetsOneBatchWithoutWhatWasOverwrittenOrCancelled) {
  engine_.mutable_map() = {{"s", "old"}, {"t", "old"}};
  ASSERT_TRUE(Write(1, {"+b1", "+i1", "+s1"}).ok());
  ASSERT_TRUE(Write(0, {"+z1", "-t"}).ok());
  ASSERT_TRUE(Write(1, {"+b2", "-i", "-s", "+a2"}).ok());
  ASSERT_TRUE(Write(2, {"+j1", "-j"}).ok());
  EXPECT_TRUE(engine_.writes.empty());
  FireTimers();
  EXPECT_EQ(engine_.writes, (std::vector<std::string>{"0@2 -t +z1", "1@3 +a2 +b2 -s", "2@4"}));
}

TEST_F(WriteBackTableTest, AKeyThatAnotherShardHasWrittenDoesNotSplitThatShardsBatch) {
  ASSERT_TRUE(Write(1, {"+a1", "+b1"}).ok());
  ASSERT_TRUE(Write(0, {"+c2", "+b2"}).ok());
  FireTimers();
  EXPECT_EQ(engine_.writes, (std::vector<std::string>{"1@1 +a1 +b1", "0@2 +b2 +c2"}));
}

TEST_F(WriteBackTableTest, ItDrainsAtItsLimitsAndLetsLargeBatchesPass) {
  for (const char key : std::string("abcdefghijklmnop")) {
    EXPECT_TRUE(engine_.writes.empty());
    ASSERT_TRUE(Write(0, {{'+', key}}).ok());
  }
  for (int i = 0; i < 4; ++i) {
    EXPECT_EQ(engine_.writes.size(), 1u);
    ASSERT_TRUE(Write(0, {"+a" + std::string(99, 'v')}).ok());
  }
  EXPECT_EQ(engine_.writes.size(), 2u);
  ASSERT_TRUE(Write(0, {"+a" + std::string(100, 'v')}).ok());
  ASSERT_TRUE(Write(0, {"+e", "+d", "+c", "+b", "+a"}).ok());
  EXPECT_EQ(engine_.writes.size(), 4u);
}

TEST_F(WriteBackTableTest, TheTimerWaitsForTheEndOfAStall) {
  ASSERT_TRUE(Write(0, {"+a1"}).ok());
  engine_.stalled = true;
  FireTimers();
  EXPECT_TRUE(engine_.writes.empty());
  engine_.stalled = false;
  FireTimers();
  EXPECT_EQ(engine_.writes.size(), 1u);
  EXPECT_TRUE(timers_.empty());
}

TEST_F(WriteBackTableTest, AFailedDrainHaltsAndNoFlushSucceedsAfterIt) {
  ASSERT_TRUE(Write(0, {"+a1"}).ok());
  engine_.failure = absl::ResourceExhaustedError("no space");
  FireTimers();
  EXPECT_EQ(halted_, absl::ResourceExhaustedError("the engine cannot be written: no space"));
  engine_.failure = absl::OkStatus();
  EXPECT_EQ(Write(0, {"+b1"}), halted_);
  EXPECT_EQ(table_.Snapshot()->Get("a").status(), halted_);
  table_.RequestFlush([](const absl::Status& status) { EXPECT_FALSE(status.ok()); });
  EXPECT_TRUE(engine_.writes.empty());
}

// Iterators and snapshots stay open across writes and drains.
TEST_F(WriteBackTableTest, ReadsEqualThoseOfAnEngineWithoutATable) {
  Random random(1);
  MemoryKv model;
  const auto any_key = [&random] {
    return absl::StrCat(random.Chance(1, 2) ? "" : "a long prefix/", random.Below(12));
  };
  std::unique_ptr<env::KvIterator> ours = table_.Iterate("", "z");
  std::unique_ptr<env::KvIterator> theirs = model.Iterate("", "z");
  for (uint64_t step = 1; step <= 50'000; ++step) {
    env::KvBatch batch;
    for (uint64_t left = random.Below(6); left > 0; --left) {
      random.Chance(1, 2) ? batch.Put(any_key(), absl::StrCat(step)) : batch.Delete(any_key());
    }
    const std::string a = any_key();
    const std::string b = any_key();
    const auto [lower, upper] = std::minmax(a, b);
    if (random.Chance(1, 50)) batch.DeleteRange(lower, upper);
    const ShardId shard(random.Chance(1, 20) ? 1 : 0);
    ASSERT_TRUE(model.Write(shard, LogIndex(step), batch).ok());
    ASSERT_TRUE(table_.Write(shard, LogIndex(step), batch).ok());
    ASSERT_EQ(table_.Get(a), model.Get(a));
    ASSERT_EQ(RestOf(*ours), RestOf(*theirs));
    ours->Seek(b);
    theirs->Seek(b);
    ASSERT_EQ(RestOf(*ours), RestOf(*theirs));
    ours = table_.Iterate(lower, upper);
    theirs = model.Iterate(lower, upper);
    if (random.Chance(1, 30)) {
      ASSERT_EQ(RestOf(*table_.Snapshot()->Iterate("", "z")), RestOf(*model.Iterate("", "z")));
    } else if (random.Chance(1, 30)) {
      table_.RequestFlush([](const absl::Status&) {});
      ASSERT_EQ(engine_.map(), model.map());
    }
  }
}

}  // namespace
}  // namespace graphdb::storage
