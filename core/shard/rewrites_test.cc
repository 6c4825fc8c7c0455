// Goal: a shard that omits the versions of rewrites (rule T12), and validates edges by its journal
// (rule X3), gives the verdicts and the values of a shard at the cluster version before.
#include "core/shard/rewrites.h"

#include <cstdint>
#include <string>
#include <vector>

#include "core/env/random.h"
#include "core/graph/codec.h"
#include "core/shard/cluster_version.h"
#include "core/shard/planted.h"
#include "core/shard/testing/machine.h"
#include "core/storage/element_keys.h"

namespace graphdb::shard {
namespace {

class BulkShard : public Machine {
 public:
  static constexpr uint64_t kElements = 60;

  // Has nodes 1 to kElements with the value 0, each with a loop of the same id and value.
  explicit BulkShard(uint32_t version = VersionWith(&Features::bulk_writes)) {
    v1::ShardCommand command;
    command.mutable_cluster_version()->set_version(version);
    Run(command);
    command.Clear();
    command.mutable_control()->mutable_build_step()->set_entries_max(100);
    command.mutable_control()->mutable_build_step()->set_timestamp(1);
    while (State().needs_build_step) Run(command);
    v1::TxnPart all;
    for (const bool edges : {false, true}) all.MergeFrom(Writes(edges, 1, kElements, 0));
    for (v1::TxnWrite& write : *all.mutable_writes()) write.set_create(true);
    EXPECT_EQ(Commit(2, 3, all), v1::VERDICT_DONE);
  }

  static std::string KeyOf(bool edge, uint64_t id) {
    graph::Relationship loop;
    loop.id = RelationshipId(id);
    loop.type = "R";
    loop.start = loop.end = ElementId(id);
    return edge ? storage::OutKey(loop) : storage::NodeKey(ElementId(id));
  }
  static v1::TxnPart Writes(bool edges, uint64_t first, uint64_t count, int64_t value) {
    const graph::PropertyMap properties{{"v", graph::Value::Integer(value)}};
    v1::TxnPart part;
    for (uint64_t id = first; id < first + count; ++id) {
      v1::TxnWrite* const write = part.add_writes();
      write->set_key(KeyOf(edges, id));
      write->set_value(edges ? graph::EncodeRelationshipProperties(properties)
                             : graph::EncodeNode({ElementId(id), {"L"}, properties}));
    }
    return part;
  }
  v1::Verdict Submit(uint64_t start, uint64_t commit, const v1::TxnPart& part, bool prepares) {
    if (!prepares) return Commit(start, commit, part);
    const v1::Verdict verdict = Prepare(start, part);
    if (verdict == v1::VERDICT_DONE) Resolve(start, v1::TXN_COMMITTED, commit);
    return verdict;
  }
  std::vector<std::string> Values() const {
    std::vector<std::string> values;
    for (uint64_t id = 1; id <= kElements; ++id) {
      for (const bool edge : {false, true}) {
        values.push_back(storage::NewestVersion(engine(), KeyOf(edge, id)).value()->value);
      }
    }
    return values;
  }
  size_t KeysWith(storage::Tag tag) const {
    size_t keys = 0;
    for (const auto& [key, value] : engine().map()) keys += storage::TagOfKey(key) == tag ? 1 : 0;
    return keys;
  }
};

bool EqualsOlderVersion() {
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    Random random(seed);
    BulkShard shard;
    BulkShard older(VersionWith(&Features::bulk_writes) - 1);
    for (uint64_t step = 5; step < 100; ++step) {
      const bool edges = random.Chance(1, 2);
      v1::TxnPart part = BulkShard::Writes(edges, 1 + random.Below(45), 1 + random.Below(15),
                                           random.Chance(1, 4) ? 1 : 0);
      if (random.Chance(1, 2)) {
        part.add_read_keys(BulkShard::KeyOf(random.Chance(1, 2), 1 + random.Below(60)));
      }
      const uint64_t start = 1000 * (step - random.Below(3)) + step;
      const bool prepares = random.Chance(1, 2);
      if (shard.Submit(start, 1000 * step + 500, part, prepares) !=
              older.Submit(start, 1000 * step + 500, part, prepares) ||
          shard.Values() != older.Values()) {
        return false;
      }
    }
  }
  return true;
}

TEST(RewritesTest, VerdictsAndValuesAreThoseOfTheVersionBefore) {
  for (const char* mutant : {"rule-T12.compares-values", "rule-T12.conflicts-with-reads",
                             "rule-T12.conflicts-with-writes", "rule-X3.journal-names-edges"}) {
    EXPECT_TRUE(HoldsAndIsGuarded(mutant, EqualsOlderVersion)) << mutant;
  }
}

TEST(RewritesTest, StoreNoVersionsAndNoIndexEntries) {
  for (const bool prepares : {false, true}) {
    BulkShard shard;
    v1::TxnPart part = BulkShard::Writes(false, 1, 20, 0);
    part.MergeFrom(BulkShard::Writes(true, 1, 20, 0));
    part.MergeFrom(BulkShard::Writes(false, 21, 1, 7));
    ASSERT_EQ(shard.Submit(10, 11, part, prepares), v1::VERDICT_DONE);
    EXPECT_EQ(shard.KeysWith(storage::Tag::kNode), BulkShard::kElements + 1);
    EXPECT_EQ(shard.KeysWith(storage::Tag::kLabelIndex), BulkShard::kElements + 1);
    EXPECT_EQ(shard.KeysWith(storage::Tag::kEdge), BulkShard::kElements);
  }
}

TEST(RewritesTest, ALateCopyOfTheirPrepareIsRefused) {
  BulkShard shard;
  const v1::TxnPart part = BulkShard::Writes(true, 1, 20, 0);
  ASSERT_EQ(shard.Submit(10, 11, part, /*prepares=*/true), v1::VERDICT_DONE);
  EXPECT_EQ(shard.Prepare(10, part), v1::VERDICT_CONFLICT);
  EXPECT_FALSE(shard.HasIntents());
}

TEST(RewritesTest, AChangeLogGetsThem) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T12.logged-writes-stay", [] {
    BulkShard shard;
    v1::ShardCommand command;
    command.mutable_control()->mutable_take_hold()->set_duration_ms(1000);
    v1::ShardHold* const hold = command.mutable_control()->mutable_take_hold()->mutable_hold();
    hold->set_id("feed");
    hold->set_taken_at(5);
    hold->set_keeps_changes(true);
    hold->set_budget_bytes(1 << 20);
    shard.Run(command);
    shard.Commit(10, 11, BulkShard::Writes(false, 1, 20, 0));
    return shard.KeysWith(storage::Tag::kChangeLog) == 1 &&
           shard.HasVersion(BulkShard::KeyOf(false, 20), 11);
  }));
}

}  // namespace
}  // namespace graphdb::shard
