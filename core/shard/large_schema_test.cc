// Goal: rule X14. A large schema gives the same entries as a small one, and what a log entry reads
// does not grow with the indexes of other labels.
// Method: entries are applied to one shard and to the meta group, and the engine is inspected.
#include "core/shard/large_schema.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/graph/codec.h"
#include "core/shard/control_reply.h"
#include "core/shard/index/entries.h"
#include "core/shard/meta_state_machine.h"
#include "core/shard/records.h"
#include "core/shard/restored_data.h"
#include "core/shard/testing/machine.h"
#include "core/shard/unique_keys.h"
#include "gmock/gmock.h"

namespace graphdb::shard {
namespace {

using ::testing::ElementsAre;

constexpr uint32_t kLargeVersion = VersionWith(&Features::large_schemas);

void AddIndexOn(const std::string& name, const std::string& label, v1::Schema* schema) {
  v1::IndexDefinition* const definition = schema->add_indexes()->mutable_definition();
  definition->set_name(name);
  definition->set_label(label);
  definition->add_properties("p");
}

// The indexes i1000, i1001 and so on, on the labels L0, L1 and so on.
v1::Schema SchemaOfSize(int indexes) {
  v1::Schema schema;
  schema.set_revision(1);
  for (int i = 0; i < indexes; ++i) {
    AddIndexOn(absl::StrCat("i", 1000 + i), absl::StrCat("L", i), &schema);
  }
  return schema;
}

// The revision after `from`, in which only `name` has changed. It is dropped if `label` is empty.
v1::Schema PartialSchema(uint64_t from, const std::string& name, const std::string& label) {
  v1::Schema schema;
  schema.set_revision(from + 1);
  schema.set_partial(true);
  schema.mutable_large()->set_recent_from(from);
  schema.mutable_large()->add_recent()->set_name(name);
  if (!label.empty()) AddIndexOn(name, label, &schema);
  return schema;
}

class IndexedShard {
 public:
  IndexedShard(uint32_t version, int indexes) {
    Switch(version);
    EXPECT_TRUE(Follow(SchemaOfSize(indexes)));
    Build();
  }

  void Switch(uint32_t version) {
    v1::ShardCommand command;
    command.mutable_cluster_version()->set_version(version);
    machine_.Run(command);
  }
  bool Follow(const v1::Schema& schema) {
    v1::ShardCommand command;
    *command.mutable_control()->mutable_schema() = schema;
    return !machine_.Run(command).control_refused;
  }
  void Build() {
    v1::ShardCommand command;
    command.mutable_control()->mutable_build_step()->set_entries_max(100);
    command.mutable_control()->mutable_build_step()->set_timestamp(1);
    while (machine_.State().needs_build_step) machine_.Run(command);
  }
  void Write(uint64_t id, const std::vector<std::string>& labels) {
    v1::TxnPart part;
    v1::TxnWrite* const write = part.add_writes();
    write->set_key(storage::NodeKey(ElementId(id)));
    write->set_value(graph::EncodeNode({ElementId(id), labels, {{"p", graph::Value::Integer(1)}}}));
    now_ += 2;
    EXPECT_EQ(machine_.Commit(now_, now_ + 1, part), v1::VERDICT_DONE);
  }

  std::vector<std::string> Entries() const {
    std::vector<std::string> entries;
    const storage::KeyRange all = storage::ShardKeyRange(storage::Tag::kPropertyIndex, kShard);
    for (auto it = machine_.engine().Iterate(all.begin, all.end); it->Valid(); it->Next()) {
      entries.emplace_back(it->key());
    }
    return entries;
  }
  size_t StateBytes() const { return machine_.engine().Get(StateKey(kShard)).value()->size(); }
  v1::ShardControlReply Report() const { return *ReadControlReply(kShard, machine_.engine()); }

 private:
  Machine machine_;
  uint64_t now_ = 10;
};

TEST(LargeSchemaTest, AShardWritesTheSameEntriesInBothForms) {
  IndexedShard whole(kLargeVersion - 1, 50);
  IndexedShard by_label(kLargeVersion, 50);
  IndexedShard upgraded(kLargeVersion - 1, 50);
  upgraded.Switch(kLargeVersion);
  for (IndexedShard* const shard : {&whole, &by_label, &upgraded}) {
    shard->Write(1, {"L3", "L40", "Other"});
    shard->Write(1, {"L7"});
  }
  EXPECT_EQ(whole.Entries().size(), 3u);
  EXPECT_EQ(by_label.Entries(), whole.Entries());
  EXPECT_EQ(upgraded.Entries(), whole.Entries());
  EXPECT_EQ(upgraded.StateBytes(), by_label.StateBytes());
}

TEST(LargeSchemaTest, TheStateAndTheReportDoNotGrowWithTheIndexes) {
  const IndexedShard few(kLargeVersion, 40);
  const IndexedShard many(kLargeVersion, 120);
  EXPECT_EQ(many.StateBytes(), few.StateBytes());
  EXPECT_EQ(many.Report().ByteSizeLong(), few.Report().ByteSizeLong());
}

TEST(LargeSchemaTest, AnIndexLastsAsLongAsADefinitionNeedsIt) {
  IndexedShard shard(kLargeVersion, 40);
  shard.Write(1, {"New"});
  ASSERT_TRUE(shard.Follow(PartialSchema(1, "first", "New")));
  ASSERT_TRUE(shard.Follow(PartialSchema(2, "second", "New")));
  EXPECT_THAT(shard.Report().unbuilt(), ElementsAre("first", "second"));
  shard.Build();
  EXPECT_EQ(shard.Report().unbuilt_size(), 0);
  ASSERT_TRUE(shard.Follow(PartialSchema(3, "first", "")));
  shard.Write(2, {"New"});
  EXPECT_EQ(shard.Entries().size(), 2u);
  ASSERT_TRUE(shard.Follow(PartialSchema(4, "second", "")));
  shard.Write(3, {"L0", "New"});
  EXPECT_EQ(shard.Entries().size(), 1u);
}

TEST(LargeSchemaTest, AShardRefusesAPartialSchemaThatItCannotComplete) {
  IndexedShard behind(kLargeVersion, 40);
  EXPECT_FALSE(behind.Follow(PartialSchema(2, "x", "X")));
  EXPECT_EQ(behind.Report().schema().revision(), 1u);
  IndexedShard earlier(kLargeVersion - 1, 40);
  EXPECT_FALSE(earlier.Follow(PartialSchema(1, "x", "X")));
}

class LargeMetaTest : public ::testing::Test {
 protected:
  LargeMetaTest() {
    v1::MetaCommand command;
    command.mutable_found()->set_cluster_id("cluster");
    command.mutable_found()->set_num_shards(1);
    Run(command);
    command.mutable_cluster_version()->set_version(kLargeVersion);
    Run(command);
    *command.mutable_put_schema()->mutable_schema() = SchemaOfSize(40);
    Run(command);
  }

  void Run(v1::MetaCommand command) {
    command.set_version(kMetaCommandVersion);
    env::KvBatch batch;
    index_ = index_.Next();
    ASSERT_TRUE(MetaStateMachine()
                    .Apply(Term(1), index_, command.SerializeAsString(), engine_, &batch)
                    .ok());
    ASSERT_TRUE(engine_.Write(kMetaGroup, index_, std::move(batch)).ok());
  }
  void Change(const std::string& name, bool drops) {
    v1::MetaCommand command;
    *command.mutable_put_schema()->mutable_schema() =
        PartialSchema(Whole().revision(), name, drops ? "" : "New");
    if (drops) command.mutable_put_schema()->add_dropped(name);
    Run(command);
  }
  v1::Schema Whole() const { return MetaStateMachine::Load(engine_)->schema(); }
  v1::Schema Brief() const { return MetaStateMachine::LoadBrief(engine_)->schema(); }

 private:
  storage::MemoryKv engine_;
  LogIndex index_;
};

TEST_F(LargeMetaTest, AChangeKeepsTheDefinitionsThatItOmits) {
  Change("a", /*drops=*/false);
  Change("i1000", /*drops=*/true);
  const v1::Schema whole = Whole();
  ASSERT_EQ(whole.indexes_size(), 40);
  EXPECT_EQ(whole.indexes(0).definition().name(), "a");
  EXPECT_EQ(whole.indexes(1).definition().name(), "i1001");
  EXPECT_EQ(whole.large().count(), 40u);
  EXPECT_EQ(whole.large().bytes(), SummaryOf(whole).bytes());
  EXPECT_EQ(Brief().indexes_size(), 0);

  v1::IndexScope scope;
  scope.add_labels("L5");
  v1::Schema excerpt = Brief();
  AddExcerpt(whole, scope, &excerpt);
  ASSERT_EQ(excerpt.indexes_size(), 2) << "the recent one, and that of the label";
  EXPECT_EQ(excerpt.indexes(1).definition().name(), "i1005");
}

TEST_F(LargeMetaTest, TheRecentNamesCoverEveryChangeAboveTheirRevision) {
  for (int revision = 2; revision <= 30; ++revision) Change(absl::StrCat(revision), false);
  const v1::LargeSchema large = Brief().large();
  ASSERT_EQ(large.recent_from() + static_cast<uint64_t>(large.recent_size()), 30u);
  EXPECT_GT(large.recent_from(), 1u);
  EXPECT_EQ(large.recent(0).name(), absl::StrCat(large.recent_from() + 1));
}

TEST(LargeSchemaTest, RestoredKeySetsBelongToPastRevisions) {
  storage::RestoreMarker marker;
  for (int i = 0; i < 600; ++i) {
    marker.indexes.push_back({absl::StrCat("c", 1000 + i), absl::StrCat("L", i), {"p"}, true});
  }
  const v1::Schema schema = PlanRestoredData(marker).schema;
  ASSERT_EQ(schema.key_sets_size(), 600);
  uint64_t last = 0;
  for (const v1::KeySet& set : schema.key_sets()) {
    EXPECT_GT(set.generation(), last);
    last = set.generation();
  }
  EXPECT_LT(last, KeyGeneration(schema.revision() + 1, 0));
}

}  // namespace
}  // namespace graphdb::shard
