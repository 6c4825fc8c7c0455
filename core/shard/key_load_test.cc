// Directed tests of sorted unique keys (rule X7) and of dropped ones (rule X15) on one shard.
#include "core/shard/key_load.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "core/graph/codec.h"
#include "core/shard/planted.h"
#include "core/shard/stored_key_sets.h"
#include "core/shard/testing/machine.h"

namespace graphdb::shard {
namespace {

const uint64_t kBuiltSet = KeyGeneration(1, 0);
constexpr uint64_t kBuildTs = 20;

// They differ in the low half, so their positions ascend.
Hash128 NumberedHash(uint64_t number) {
  Hash128 hash;
  hash.high = 1;
  hash.low = number;
  return hash;
}

std::string NumberedKey(uint64_t number, uint64_t set = kBuiltSet) {
  return storage::UniqueKey(NumberedHash(number), set);
}

std::string PackedKeys(const std::vector<uint64_t>& numbers) {
  std::string packed;
  for (const uint64_t number : numbers) {
    AppendPackedKey(NumberedHash(number), ElementId(100 + number), &packed);
  }
  return packed;
}

// A shard that has a node, and a set of keys that is being built.
class KeyedShard : public Machine {
 public:
  explicit KeyedShard(uint32_t version = kNewestClusterVersion) {
    SwitchTo(version);
    v1::TxnPart node;
    node.add_writes()->set_key(storage::NodeKey(ElementId(1)));
    node.mutable_writes(0)->set_value(graph::EncodeNode({ElementId(1), {}, {}}));
    EXPECT_EQ(Commit(1, 2, node), v1::VERDICT_DONE);
    PublishSet(/*complete_from=*/0);
  }

  void SwitchTo(uint32_t version) {
    v1::ShardCommand command;
    command.mutable_cluster_version()->set_version(version);
    Run(command);
  }
  void PublishSet(uint64_t complete_from) {
    v1::Schema schema;
    schema.add_key_sets()->set_generation(kBuiltSet);
    schema.mutable_key_sets(0)->set_complete_from(complete_from);
    Publish(schema);
  }
  void Publish(v1::Schema schema) {
    v1::ShardCommand command;
    schema.set_revision(++revision_);
    *command.mutable_control()->mutable_schema() = std::move(schema);
    Run(command);
  }
  // Returns whether the shard has accepted them. `after` is 0 for the first keys.
  bool Add(uint64_t after, const std::vector<uint64_t>& numbers, bool direct = false) {
    v1::ShardCommand command;
    v1::AddKeys* const add = command.mutable_control()->mutable_add_keys();
    add->set_generation(kBuiltSet);
    add->set_timestamp(kBuildTs);
    if (after != 0) add->set_after(PackedKeys({after}).substr(0, kKeyPositionBytes));
    add->set_keys(PackedKeys(numbers));
    add->set_direct(direct);
    add->set_ends_set(direct);
    return !Run(command).control_refused;
  }
  v1::Verdict Release(uint64_t number, uint64_t start) {
    v1::TxnPart part;
    part.add_writes()->set_key(NumberedKey(number));
    part.mutable_writes(0)->set_tombstone(true);
    return Commit(start, start + 1, part);
  }
  void CollectAt(uint64_t floor) {
    RaiseFloors(floor, 0, floor);
    for (int step = 0; step < 4; ++step) Collect(100);
  }
  int64_t StagedPieces() const {
    return std::ranges::count_if(
        engine().map(), [](const auto& entry) { return absl::StrContains(entry.first, "keys/"); });
  }
  bool Drops(const std::string& key) const {
    return StoredKeySets::Load(engine(), kShard).value().IsDropped(key);
  }

 private:
  uint64_t revision_ = 0;
};

TEST(KeyLoadTest, KeysAreAcceptedOnceAndInOrder) {
  KeyedShard shard;
  EXPECT_FALSE(shard.Add(0, {2, 1}));
  EXPECT_FALSE(shard.Add(0, {1, 1}));
  EXPECT_FALSE(shard.Add(1, {2}));
  EXPECT_TRUE(shard.Add(0, {1, 2}));
  EXPECT_FALSE(shard.Add(0, {1, 2}));
  EXPECT_FALSE(shard.Add(2, {2, 3}));
  EXPECT_TRUE(shard.Add(2, {3}));
  EXPECT_EQ(shard.StagedPieces(), 2);
  EXPECT_FALSE(shard.Live(NumberedKey(1)));
}

TEST(KeyLoadTest, NoKeysAreAcceptedBelowTheVersionOrForACompleteSet) {
  EXPECT_FALSE(KeyedShard(VersionWith(&Features::whole_builds) - 1).Add(0, {1}));
  KeyedShard shard;
  shard.PublishSet(/*complete_from=*/30);
  EXPECT_FALSE(shard.Add(0, {1}));
}

TEST(KeyLoadTest, StagedPiecesGoWithTheirSet) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-X7.drops-staged-keys", [] {
    KeyedShard shard;
    EXPECT_TRUE(shard.Add(0, {1}));
    shard.Publish({});
    return shard.StagedPieces() == 0;
  }));
}

TEST(KeyLoadTest, ADeletionOutlastsTheArrivalOfTheKeyThatItHides) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-X7.items-wait-for-build", [] {
    KeyedShard shard;
    EXPECT_EQ(shard.Release(1, kBuildTs + 1), v1::VERDICT_DONE);
    shard.CollectAt(kBuildTs + 10);
    EXPECT_TRUE(shard.Add(0, {1, 2}, /*direct=*/true));
    shard.PublishSet(kBuildTs + 20);
    shard.CollectAt(kBuildTs + 30);
    EXPECT_TRUE(shard.Live(NumberedKey(2)));
    return !shard.HasVersion(NumberedKey(1), kBuildTs) &&
           !shard.HasVersion(NumberedKey(1), kBuildTs + 2);
  }));
}

TEST(DroppedKeysTest, OnlyTheKeysOfAFormerSetAreDropped) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-X15.keeps-later-sets", [] {
    KeyedShard shard;
    EXPECT_FALSE(shard.Drops(NumberedKey(1)));
    shard.Publish({});
    EXPECT_TRUE(shard.Drops(NumberedKey(1)));
    EXPECT_FALSE(shard.Drops(storage::NodeKey(ElementId(1))));
    return !shard.Drops(NumberedKey(1, KeyGeneration(3, 0)));
  }));
}

TEST(DroppedKeysTest, ATransactionMayNotTouchOne) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-X15.refuses-dropped-keys", [] {
    KeyedShard shard;
    shard.Publish({});
    v1::TxnPart blank;
    blank.add_writes()->set_key(NumberedKey(1));
    return shard.Commit(10, 11, blank) == v1::VERDICT_CONFLICT;
  }));
}

TEST(DroppedKeysTest, TheWalkOfAnEarlierVersionEndsFirst) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-X15.waits-for-walk", [] {
    KeyedShard shard(VersionWith(&Features::dropped_keys) - 1);
    shard.Publish({});
    shard.SwitchTo(kNewestClusterVersion);
    const bool waits = shard.State().walking && !shard.Drops(NumberedKey(1));
    shard.CollectAt(100);
    return waits && shard.Drops(NumberedKey(1));
  }));
}

}  // namespace
}  // namespace graphdb::shard
