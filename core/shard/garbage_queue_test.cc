// Collection through the queue, and the expiry of retry records, on one shard (rules L5 and T7).
// The expected versions follow from the writes and the floor alone.
#include "core/shard/garbage_queue.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <string>

#include "absl/strings/escaping.h"
#include "core/env/random.h"
#include "core/graph/codec.h"
#include "core/shard/planted.h"
#include "core/shard/records.h"
#include "core/shard/testing/machine.h"
#include "core/shard/unique_keys.h"

namespace graphdb::shard {
namespace {

class QueueShard : public Machine {
 public:
  explicit QueueShard(uint32_t version = VersionWith(&Features::garbage_queue)) {
    SwitchTo(version);
  }

  static std::string KeyOf(uint64_t node) { return storage::NodeKey(ElementId(node)); }
  void SwitchTo(uint32_t version) {
    v1::ShardCommand command;
    command.mutable_cluster_version()->set_version(version);
    Run(command);
  }
  // Odd nodes are written by prepared transactions.
  void Write(uint64_t node, uint64_t ts, bool tombstone = false) {
    v1::TxnPart part;
    v1::TxnWrite* const write = part.add_writes();
    write->set_key(KeyOf(node));
    write->set_tombstone(tombstone);
    write->set_create(!tombstone && !Live(KeyOf(node)));
    if (!tombstone) write->set_value(graph::EncodeNode(graph::Node{}));
    if (node % 2 == 0) {
      ASSERT_EQ(Commit(ts - 1, ts, part), v1::VERDICT_DONE);
      return;
    }
    ASSERT_EQ(Prepare(ts - 1, part), v1::VERDICT_DONE);
    Resolve(ts - 1, v1::TXN_COMMITTED, ts);
  }
  void Import(v1::ImportStep step) {
    v1::ShardCommand command;
    command.mutable_control()->mutable_import_step()->set_token(1);
    command.mutable_control()->mutable_import_step()->set_step(step);
    Run(command);
  }
  void Copy(uint64_t node, uint64_t ts) {
    v1::ShardCommand command;
    command.mutable_control()->mutable_import_versions()->set_token(1);
    v1::ImportedVersion* const version =
        command.mutable_control()->mutable_import_versions()->add_versions();
    version->set_key(KeyOf(node));
    version->set_commit_ts(ts);
    version->set_value(graph::EncodeNode(graph::Node{}));
    EXPECT_FALSE(Run(command).control_refused);
  }
  void Floors(uint64_t floor, uint64_t session_floor = 0) {
    v1::ShardCommand command;
    v1::RaiseFloors* const floors = command.mutable_raise_floors();
    floors->set_start_ts_floor(floor);
    floors->set_dedupe_floor(floor);
    floors->set_read_floor(floor);
    floors->set_session_floor(session_floor);
    floors->mutable_clock()->add_timestamps(floor + 1000);
    Run(command);
  }
  // Returns the number of steps.
  int Drain(uint64_t floor, uint32_t entries_max = 1) {
    Floors(floor);
    int steps = 0;
    for (; steps < 1000; ++steps) {
      const ShardStateView state = State();
      const bool due = state.collect_due != Timestamp() && state.collect_due <= state.read_floor;
      if (!due && !state.walking) break;
      Collect(entries_max, state.collect_after);
    }
    return steps;
  }
  size_t Entries(const storage::KeyRange& range) const {
    size_t count = 0;
    for (auto it = engine().Iterate(range.begin, range.end); it->Valid(); it->Next()) ++count;
    return count;
  }
  size_t Versions(uint64_t node) const { return Entries(storage::PrefixRange(KeyOf(node))); }
  bool HasMark() const { return engine().map().count(DroppedKey(kShard, 5)) > 0; }
};

TEST(GarbageQueueTest, CreationsQueueNothingAndStepsFollowTheGarbage) {
  QueueShard m;
  for (uint64_t node = 1; node <= 200; ++node) m.Write(node, 2 * node);
  EXPECT_EQ(m.Entries(GarbageRange(kShard)), 0u);
  EXPECT_EQ(m.Drain(500), 0);
  m.Write(7, 600);
  m.Write(8, 610, /*tombstone=*/true);
  EXPECT_EQ(m.Drain(599), 0);
  EXPECT_EQ(m.State().collect_backlog, 2u);
  EXPECT_EQ(m.Drain(600), 1);
  EXPECT_EQ(m.State().collect_backlog, 1u);
  EXPECT_EQ(m.Drain(610), 1);
  EXPECT_EQ(m.Versions(7), 1u);
  EXPECT_EQ(m.Versions(8), 0u);
  EXPECT_EQ(m.Entries(GarbageRange(kShard)), 0u);
}

TEST(GarbageQueueTest, BuiltKeysQueueNothingAndAWalkRemovesWhatTheyHide) {
  QueueShard m;
  const auto publish = [&m](uint64_t revision, uint64_t complete_from) {
    v1::ShardCommand command;
    v1::Schema* const schema = command.mutable_control()->mutable_schema();
    schema->set_revision(revision);
    schema->add_key_sets()->set_generation(KeyGeneration(1, 0));
    schema->mutable_key_sets(0)->set_complete_from(complete_from);
    m.Run(command);
  };
  const std::string key = UniqueKeyOf("value", KeyGeneration(1, 0));
  v1::TxnPart batch;
  batch.set_builds_keys(true);
  batch.add_writes()->set_key(key);
  batch.mutable_writes(0)->set_value(EncodeHolder(ElementId(3)));
  publish(1, 0);
  ASSERT_EQ(m.Commit(9, 10, batch), v1::VERDICT_DONE);
  m.Drain(15);
  ASSERT_EQ(m.Prepare(19, batch), v1::VERDICT_DONE);
  m.Resolve(19, v1::TXN_COMMITTED, 20);
  EXPECT_EQ(m.Entries(GarbageRange(kShard)), 0u);
  m.Drain(25);
  EXPECT_EQ(m.Entries(storage::PrefixRange(key)), 1u);
  publish(2, 26);
  ASSERT_EQ(m.Commit(29, 30, batch), v1::VERDICT_DONE);
  EXPECT_FALSE(m.State().walking);
  m.Drain(35);
  EXPECT_EQ(m.Entries(storage::PrefixRange(key)), 1u);
  EXPECT_TRUE(m.HasVersion(key, 30));
}

TEST(GarbageQueueTest, ARunWithUniqueKeysSchedulesAWalk) {
  QueueShard m;
  m.Import(v1::IMPORT_COPY);
  v1::ShardCommand command;
  v1::IngestRun* const run = command.mutable_control()->mutable_ingest_run();
  run->set_run(1);
  run->mutable_owner()->set_import_token(1);
  run->mutable_summary()->set_valid(true);
  run->mutable_summary()->set_unique_keys(true);
  ASSERT_FALSE(m.Run(command).control_refused);
  m.Import(v1::IMPORT_END);
  EXPECT_TRUE(m.State().walking);
}

TEST(GarbageQueueTest, RecordsHaveTheirGoldenBytes) {
  v1::ShardStateRecord state;
  env::KvBatch batch;
  const storage::MemoryKv engine;
  GarbageQueue(ShardId(2), engine, &state, &batch).Add({{"k", Timestamp(9)}});
  ASSERT_EQ(batch.ops().size(), 1u);
  const std::string& key = batch.ops().front().key;
  EXPECT_EQ(absl::BytesToHexString(key.substr(0, key.size() - 8)),
            "00004d0002676172626167652f0000000000000009");
  EXPECT_EQ(absl::BytesToHexString(batch.ops().front().value), "010a016b");
  EXPECT_EQ(absl::BytesToHexString(RetentionClockKey(ShardId(2))), "00004d0002636c6f636b");
}

// The shard is upgraded at a random moment, and the floor rises while writes go on.
bool CollectsExactlyTheGarbage(uint64_t seed) {
  constexpr uint64_t kNodes = 4;
  Random random(seed);
  QueueShard m(VersionWith(&Features::operations));
  std::map<uint64_t, std::map<uint64_t, bool>> tombstones;  // by node and timestamp
  const uint64_t upgrade_at = 10 * (1 + random.Below(30));
  uint64_t floor = 0;
  for (uint64_t now = 10; now <= 400; now += 10) {
    if (now == upgrade_at) m.SwitchTo(VersionWith(&Features::garbage_queue));
    const uint64_t node = 1 + random.Below(kNodes);
    const bool tombstone = m.Live(QueueShard::KeyOf(node)) && random.Chance(1, 3);
    m.Write(node, now, tombstone);
    tombstones[node][now] = tombstone;
    if (now < upgrade_at) continue;
    floor = std::max(floor, now - std::min(now, random.Below(200)));
    m.Floors(floor);
    const auto entries_max = static_cast<uint32_t>(1 + random.Below(3));
    if (random.Chance(1, 2)) m.Collect(entries_max, m.State().collect_after);
    for (const auto& [id, versions] : tombstones) {
      for (auto version = versions.begin(); version != versions.end(); ++version) {
        const auto next = std::next(version);
        if (next != versions.end() && next->first <= floor) continue;
        const auto seen = storage::ReadAt(m.engine(), QueueShard::KeyOf(id),
                                          Timestamp(std::max(floor, version->first)));
        const bool live = seen->has_value() && !(*seen)->tombstone;
        if (live == version->second || (live && (*seen)->ts.value() != version->first)) {
          return false;
        }
      }
    }
  }
  m.Drain(400);
  for (const auto& [id, versions] : tombstones) {
    if (m.Versions(id) != (versions.rbegin()->second ? 0u : 1u)) return false;
  }
  return m.Entries(GarbageRange(kShard)) == 0 && !m.State().walking;
}

TEST(GarbageQueueTest, L5RandomHistoriesLoseAllTheirGarbageAndNothingElse) {
  for (uint64_t seed = 1; seed <= 100; ++seed) EXPECT_TRUE(CollectsExactlyTheGarbage(seed)) << seed;
}

TEST(GarbageQueueTest, L5CommitsAndTheUpgradeLeaveNoGarbageUnlisted) {
  for (const char* mutant :
       {"rule-L5.queues-commits", "rule-L5.walks-at-upgrade", "rule-L5.queues-what-is-left"}) {
    EXPECT_TRUE(HoldsAndIsGuarded(mutant, [] {
      QueueShard m(VersionWith(&Features::operations));
      m.Write(1, 10);
      m.Write(1, 20);
      m.SwitchTo(VersionWith(&Features::garbage_queue));
      m.Drain(5);
      m.Write(2, 30);
      m.Write(2, 40);
      m.Drain(50);
      return m.Versions(1) == 1 && m.Versions(2) == 1;
    })) << mutant;
  }
}

TEST(GarbageQueueTest, L5CopiesAreQueuedInAnyOrder) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-L5.queues-copies", [] {
    QueueShard m;
    m.Import(v1::IMPORT_COPY);
    m.Copy(2, 10);
    EXPECT_EQ(m.Entries(GarbageRange(kShard)), 0u);
    for (const uint64_t ts : {30, 10, 40, 20}) m.Copy(1, ts);
    m.Import(v1::IMPORT_END);
    m.Drain(50);
    return m.Versions(1) == 1 && m.HasVersion(QueueShard::KeyOf(1), 40) && m.Versions(2) == 1;
  }));
}

TEST(GarbageQueueTest, L5ARecordBelowTheHeadIsFound) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-L5.head-moves-back", [] {
    QueueShard m;
    m.Write(2, 100);
    m.Write(2, 110);
    m.Drain(120);
    m.Import(v1::IMPORT_COPY);
    for (const uint64_t ts : {10, 20}) m.Copy(1, ts);
    m.Import(v1::IMPORT_END);
    m.Drain(120);
    return m.Versions(1) == 1;
  }));
}

TEST(GarbageQueueTest, T7ADelayedFenceExpires) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T7.head-moves-back", [] {
    QueueShard m;
    m.Floors(100);
    m.Fence(1, 50);
    m.Floors(110);
    return m.Entries(FenceAgeRange(kShard)) == 0;
  }));
}

TEST(GarbageQueueTest, T7AMarkLastsUntilTheSessionFloorPassesIt) {
  QueueShard m(VersionWith(&Features::operations));
  m.Write(2, 10);
  m.RaiseFloors(20, 20);
  m.SwitchTo(VersionWith(&Features::garbage_queue));
  m.Floors(100, /*session_floor=*/90);
  m.Floors(200, /*session_floor=*/100);
  EXPECT_EQ(m.Fence(9, 210).fence, v1::FENCE_UNKNOWN) << "its age counts from the upgrade";
  m.Floors(220, /*session_floor=*/101);
  EXPECT_FALSE(m.HasMark());
}

TEST(GarbageQueueTest, T7AMarkThatIsRenewedStays) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T7.mark-renewed", [] {
    QueueShard m;
    m.Write(2, 10);
    m.Floors(20);
    m.Write(2, 30);
    m.Floors(40, /*session_floor=*/25);
    return m.Fence(29, 50).fence == v1::FENCE_UNKNOWN;
  }));
}

}  // namespace
}  // namespace graphdb::shard
