// Directed tests of rule X7 on one shard.
#include "core/shard/unique_keys.h"

#include <string>

#include "absl/strings/escaping.h"
#include "core/graph/codec.h"
#include "core/graph/index_key.h"
#include "core/shard/control_reply.h"
#include "core/shard/intents.h"
#include "core/shard/planted.h"
#include "core/shard/stored_read.h"
#include "core/shard/testing/machine.h"

namespace graphdb::shard {
namespace {

const uint64_t kFirstSet = KeyGeneration(1, 0);

std::string KeyOfNumber(int64_t number) {
  return UniqueKeyOf(graph::ExactValueOf({graph::Value::Integer(number)}).exact, kFirstSet);
}

v1::TxnPart Claim(int64_t number) {
  v1::TxnPart part;
  v1::TxnWrite* const write = part.add_writes();
  write->set_key(KeyOfNumber(number));
  write->set_value(EncodeHolder(ElementId(3)));
  write->set_create(true);
  return part;
}

class UniqueKeysTest : public testing::Test {
 protected:
  UniqueKeysTest() {
    v1::ShardCommand command;
    command.mutable_cluster_version()->set_version(VersionWith(&Features::unique_keys));
    m_.Run(command);
    Publish(1, /*retired=*/false);
  }

  void Publish(uint64_t revision, bool retired) {
    v1::ShardCommand command;
    v1::Schema* const schema = command.mutable_control()->mutable_schema();
    schema->set_revision(revision);
    schema->add_key_sets()->set_generation(kFirstSet);
    schema->mutable_key_sets(0)->set_retired(retired);
    m_.Run(command);
  }

  bool Vouches() const {
    return VouchesFor(m_.State().indexes.value_or(v1::IndexState()), kFirstSet);
  }

  Machine m_;
};

TEST_F(UniqueKeysTest, GoldenBytes) {
  EXPECT_EQ(absl::BytesToHexString(KeyOfNumber(1)),
            "00005522599d5fd334f59086f25ba9631e43c972f40000000000000100");
  EXPECT_EQ(absl::BytesToHexString(EncodeHolder(ElementId(258))), "0000000000000102");
  EXPECT_EQ(UniqueKeyOf(graph::ExactValueOf({graph::Value::Float(1)}).exact, kFirstSet),
            KeyOfNumber(1));
}

TEST_F(UniqueKeysTest, AKeyIsCreatedOnceAndIsNoWriteOfAClient) {
  EXPECT_EQ(m_.Commit(10, 11, Claim(1)), v1::VERDICT_DONE);
  EXPECT_EQ(m_.Commit(9, 12, Claim(1)), v1::VERDICT_CONFLICT);
  EXPECT_EQ(m_.Commit(13, 14, Claim(1)), v1::VERDICT_KEY_TAKEN);
  EXPECT_EQ(m_.Prepare(15, Claim(2)), v1::VERDICT_DONE);
  EXPECT_EQ(m_.Commit(16, 17, Claim(2)), v1::VERDICT_CONFLICT);
  EXPECT_FALSE(ReadControlReply(kShard, m_.engine())->written());
}

// Commits a part with a blank at timestamp 11, removes the set of that key, and collects.
void CommitAndRemoveSet(Machine* machine, const v1::TxnPart& part, uint32_t cluster_version) {
  v1::ShardCommand command;
  command.mutable_cluster_version()->set_version(cluster_version);
  machine->Run(command);
  v1::Schema* const schema = command.mutable_control()->mutable_schema();
  schema->set_revision(1);
  schema->add_key_sets()->set_generation(kFirstSet);
  machine->Run(command);
  v1::TxnPart node;
  node.add_writes()->set_key(storage::NodeKey(ElementId(1)));
  node.mutable_writes(0)->set_value(graph::EncodeNode({ElementId(1), {}, {}}));
  EXPECT_EQ(machine->Commit(1, 2, node), v1::VERDICT_DONE);
  EXPECT_EQ(machine->Prepare(10, part), v1::VERDICT_DONE);
  machine->Resolve(10, v1::TXN_COMMITTED, 11);
  schema->set_revision(2);
  schema->clear_key_sets();
  machine->Run(command);
  machine->Collect(100);
}

v1::TxnPart Blank() {
  v1::TxnPart part;
  part.add_writes()->set_key(KeyOfNumber(1));
  return part;
}

TEST(LateBlankTest, ALateCopyIsRefusedAfterTheSetIsRemoved) {
  v1::TxnPart with_edge = Blank();
  v1::TxnWrite* const edge = with_edge.add_writes();
  edge->set_key(storage::OutKey({RelationshipId(7), "T", ElementId(1), ElementId(1), {}}));
  edge->set_create(true);
  for (const v1::TxnPart& part : {Blank(), with_edge}) {
    EXPECT_TRUE(HoldsAndIsGuarded("rule-T1.late-copy-of-blanks", [&part] {
      Machine machine;
      CommitAndRemoveSet(&machine, part, VersionWith(&Features::garbage_queue));
      return machine.Prepare(10, part) == v1::VERDICT_CONFLICT;
    }));
    Machine newest;
    CommitAndRemoveSet(&newest, part, kNewestClusterVersion);
    EXPECT_EQ(newest.Prepare(10, part), v1::VERDICT_CONFLICT);
  }
}

TEST(LateBlankTest, TheBlankGoesWhenTheFloorReachesIt) {
  Machine machine;
  CommitAndRemoveSet(&machine, Blank(), VersionWith(&Features::garbage_queue));
  machine.RaiseFloors(1000, 0, 1000);
  machine.Collect(100);
  EXPECT_FALSE(machine.HasVersion(KeyOfNumber(1), 11));
  EXPECT_EQ(machine.Prepare(10, Blank()), v1::VERDICT_TOO_OLD);
}

// The replicas of a shard must agree while some of them run release 775458e.
TEST(LateBlankTest, AnOlderClusterVersionCollectsItAtOnce) {
  Machine machine;
  CommitAndRemoveSet(&machine, Blank(), VersionWith(&Features::operations));
  EXPECT_FALSE(machine.HasVersion(KeyOfNumber(1), 11));
}

TEST(BuiltKeysTest, ABatchConflictsOnlyWithALaterWriteOfItsOwnKeys) {
  const auto verdict_after_claim_of = [](int64_t claimed) {
    Machine machine;
    v1::ShardCommand command;
    command.mutable_cluster_version()->set_version(VersionWith(&Features::sorted_builds));
    machine.Run(command);
    EXPECT_EQ(machine.Commit(11, 12, Claim(claimed)), v1::VERDICT_DONE);
    v1::TxnPart batch = Claim(1);
    batch.mutable_writes(0)->set_create(false);
    batch.set_builds_keys(true);
    return machine.Commit(10, 13, batch);
  };
  EXPECT_EQ(verdict_after_claim_of(2), v1::VERDICT_DONE);
  EXPECT_TRUE(HoldsAndIsGuarded("rule-X7.notes-key-writes",
                                [&] { return verdict_after_claim_of(1) == v1::VERDICT_CONFLICT; }));
}

TEST(BuiltKeysTest, ABatchDoesNotHideAWriteOfAClientOrCountAsOne) {
  Machine machine;
  v1::ShardCommand command;
  command.mutable_cluster_version()->set_version(VersionWith(&Features::sorted_builds));
  machine.Run(command);
  const auto batch_of = [](int64_t number) {
    v1::TxnPart batch = Claim(number);
    batch.mutable_writes(0)->set_create(false);
    batch.set_builds_keys(true);
    return batch;
  };
  ASSERT_EQ(machine.Commit(11, 12, Claim(1)), v1::VERDICT_DONE);
  ASSERT_EQ(machine.Commit(13, 14, batch_of(2)), v1::VERDICT_DONE);
  EXPECT_EQ(NewestForeignKeyWrite(machine.engine(), kShard, Machine::Id(13, 0).session()).value(),
            Timestamp(12));
  EXPECT_EQ(machine.Commit(10, 15, batch_of(1)), v1::VERDICT_CONFLICT);
}

TEST(BuiltKeysTest, TheBatchesOfTwoBuildersConflict) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-X7.notes-key-batches", [] {
    Machine machine;
    v1::ShardCommand command;
    command.mutable_cluster_version()->set_version(VersionWith(&Features::sorted_builds));
    machine.Run(command);
    const auto build = [&](uint64_t session, uint64_t start, int64_t number) {
      v1::OneShardCommit& commit = *command.mutable_commit();
      *commit.mutable_txn() = Machine::Id(start, start);
      commit.mutable_txn()->set_session(session);
      *commit.mutable_part() = Claim(number);
      commit.mutable_part()->mutable_writes(0)->set_create(false);
      commit.mutable_part()->set_builds_keys(true);
      commit.set_commit_ts(start + 10);
      return machine.Run(command).verdict;
    };
    // The second conflict comes after the other builder has committed a batch of its own.
    return build(1, 10, 1) == v1::VERDICT_DONE && build(2, 11, 1) == v1::VERDICT_CONFLICT &&
           build(2, 12, 2) == v1::VERDICT_DONE && build(2, 13, 1) == v1::VERDICT_CONFLICT;
  }));
}

TEST_F(UniqueKeysTest, ALargeWriteConflictsOnlyWithIntentsOnItsOwnKeys) {
  v1::TxnPart reader;
  reader.add_read_keys(KeyOfNumber(150));
  ASSERT_EQ(m_.Prepare(10, reader), v1::VERDICT_DONE);
  ASSERT_EQ(m_.Prepare(11, Claim(250)), v1::VERDICT_DONE);
  const auto hundred_from = [](int64_t first) {
    v1::TxnPart part;
    for (int64_t number = first; number < first + 100; ++number) part.MergeFrom(Claim(number));
    return part;
  };
  EXPECT_EQ(m_.Commit(12, 13, hundred_from(0)), v1::VERDICT_DONE);
  EXPECT_EQ(m_.Commit(14, 15, hundred_from(100)), v1::VERDICT_CONFLICT);
  EXPECT_EQ(m_.Commit(16, 17, hundred_from(200)), v1::VERDICT_CONFLICT);
}

TEST_F(UniqueKeysTest, AReadOfAKeyWaitsForAWriterOfItsHolder) {
  ASSERT_EQ(m_.Commit(10, 11, Claim(1)), v1::VERDICT_DONE);
  v1::TxnPart update;
  v1::TxnWrite* const write = update.add_writes();
  write->set_key(storage::NodeKey(ElementId(3)));
  write->set_value(graph::EncodeNode({ElementId(3), {"U"}, {}}));
  ASSERT_EQ(m_.Prepare(12, update), v1::VERDICT_DONE);
  const ShardStateView state = m_.State();
  StoredRead read;
  read.keys.push_back(KeyOfNumber(1));
  read.holders = LocalHolders({m_.engine(), nullptr}, state.slots, read, Timestamp(20)).value();
  const v1::PreparedSummary prepared = state.prepared.value_or(v1::PreparedSummary());
  const IntentFinder intents(m_.engine(), kShard, state.slots, &prepared);
  EXPECT_TRUE(HoldsAndIsGuarded("rule-X7.holder-waits", [&] {
    return BlockersOf(intents, read, Timestamp(20)).value().contains(Timestamp(12));
  }));
}

TEST_F(UniqueKeysTest, ARetiredSetIsRefusedAndCollected) {
  ASSERT_EQ(m_.Commit(10, 11, Claim(1)), v1::VERDICT_DONE);
  EXPECT_EQ(m_.Collect(100), 0u);
  Publish(2, /*retired=*/true);
  EXPECT_EQ(m_.Commit(12, 13, Claim(2)), v1::VERDICT_KEY_TAKEN);
  v1::TxnPart lookup;
  lookup.add_read_keys(KeyOfNumber(3));
  EXPECT_EQ(m_.Prepare(14, lookup), v1::VERDICT_CONFLICT);
  EXPECT_NE(m_.State().collect_due, Timestamp());
  EXPECT_EQ(m_.Collect(100), 1u);
}

TEST_F(UniqueKeysTest, AnImportVoidsTheSetForGood) {
  EXPECT_TRUE(Vouches());
  for (const v1::ImportStep step : {v1::IMPORT_COPY, v1::IMPORT_END}) {
    v1::ShardCommand command;
    command.mutable_control()->mutable_import_step()->set_token(1);
    command.mutable_control()->mutable_import_step()->set_step(step);
    m_.Run(command);
  }
  Publish(2, /*retired=*/false);
  EXPECT_FALSE(Vouches());
}

}  // namespace
}  // namespace graphdb::shard
