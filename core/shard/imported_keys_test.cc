// Goal: a delta keeps the counts and the unique keys of a shard, also when it is undone (rule X12),
// and restored rows keep their bytes. Method: single entries on a shard that owns every slot.
#include "core/shard/imported_keys.h"

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "core/graph/codec.h"
#include "core/graph/index_key.h"
#include "core/shard/index/counts.h"
#include "core/shard/index/entries.h"
#include "core/shard/planted.h"
#include "core/shard/restored_data.h"
#include "core/shard/testing/machine.h"
#include "core/shard/unique_keys.h"

namespace graphdb::shard {
namespace {

// A copy through timestamp 10 with the nodes 1 to 3, whose values are their ids, in an import.
class DeltaShard {
 public:
  DeltaShard() {
    v1::ShardCommand version;
    version.mutable_cluster_version()->set_version(VersionWith(&Features::delta_counts));
    m_.Run(version);
    set_.set_generation(KeyGeneration(1, 0));
    set_.set_label("U");
    set_.add_properties("v");
    v1::ShardControl control;
    control.mutable_schema()->set_revision(1);
    *control.mutable_schema()->add_key_sets() = set_;
    Send(control);
    control.mutable_build_step()->set_timestamp(1);
    for (int step = 0; step < 10 && m_.State().needs_build_step; ++step) Send(control);
    Begin(0);
    for (int64_t id = 1; id <= 3; ++id) Import(static_cast<uint64_t>(id), 5, id);
    Finish();
    Begin(10);
  }

  void Import(uint64_t node, uint64_t ts, std::optional<int64_t> value) {
    v1::ShardControl control;
    control.mutable_import_versions()->set_token(token_);
    v1::ImportedVersion* const version = control.mutable_import_versions()->add_versions();
    version->set_key(storage::NodeKey(ElementId(node)));
    version->set_commit_ts(ts);
    version->set_tombstone(!value.has_value());
    version->set_value(graph::EncodeNode(
        {ElementId(node), {"U"}, {{"v", graph::Value::Integer(value.value_or(0))}}}));
    Send(control);
  }

  // Returns the sets with duplicates.
  std::vector<uint64_t> Finish() {
    Step(v1::IMPORT_SEAL);
    std::vector<uint64_t> duplicates;
    for (const bool taken : {false, true, false, true}) duplicates = Carry(taken);
    Step(v1::IMPORT_END);
    return duplicates;
  }

  void Abort() {
    v1::ShardControl control;
    control.mutable_undo_import()->set_token(token_);
    control.mutable_undo_import()->set_entries_max(2);
    do {
      control.mutable_undo_import()->set_after_key(Send(control).undo_after);
    } while (!control.undo_import().after_key().empty());
    Step(v1::IMPORT_END);
  }

  // -1 if the counts are void.
  int64_t Nodes() const {
    CountMap counts;
    EXPECT_TRUE(AddEstimates(m_.engine(), kShard, &counts).ok());
    const bool counted = m_.State().indexes.value_or(v1::IndexState()).counted();
    return counted ? counts[{Counted::kNodes, "U"}] : -1;
  }

  // Of the values 1 to 5; 0 for an absent key. Empty if the shard does not vouch for them.
  std::vector<uint64_t> Holders() const {
    std::vector<uint64_t> holders;
    if (!VouchesFor(m_.State().indexes.value_or(v1::IndexState()), set_.generation())) return {};
    for (int64_t value = 1; value <= 5; ++value) {
      const std::string key =
          UniqueKeyOf(graph::ExactValueOf({graph::Value::Integer(value)}).exact, set_.generation());
      const storage::Versioned newest =
          storage::NewestVersion(m_.engine(), key).value().value_or(storage::Versioned());
      holders.push_back(DecodeHolder(newest.value).value_or(ElementId(0)).value());
    }
    return holders;
  }

 private:
  ApplyResult Send(const v1::ShardControl& control) {
    v1::ShardCommand command;
    *command.mutable_control() = control;
    return m_.Run(command);
  }

  void Step(v1::ImportStep step, uint64_t through = 0) {
    v1::ShardControl control;
    control.mutable_import_step()->set_token(token_);
    control.mutable_import_step()->set_step(step);
    control.mutable_import_step()->set_visible_through(through);
    Send(control);
  }

  void Begin(uint64_t through) {
    ++token_;
    Step(v1::IMPORT_COPY, through);
  }

  std::vector<uint64_t> Carry(bool taken) {
    v1::ListKeyChanges page;
    page.set_token(token_);
    page.set_taken(taken);
    *page.add_sets() = set_;
    v1::ShardControl control;
    v1::ImportKeys* const keys = control.mutable_import_keys();
    do {
      v1::ShardControlReply reply;
      EXPECT_TRUE(ListKeyChanges(m_.engine(), kShard, page, &reply).ok());
      keys->mutable_changes()->MergeFrom(reply.key_changes());
      page.set_from(reply.key_changes_next());
    } while (!page.from().empty());
    keys->set_token(token_);
    keys->set_timestamp(100 * token_);
    keys->set_taken(taken);
    return Send(control).duplicate_key_sets;
  }

  Machine m_;
  v1::KeySet set_;
  uint64_t token_ = 0;
};

// Nodes 1 and 2 swap their values, node 3 goes, and nodes 4 and 5 come. Some versions are late.
void ImportChanges(DeltaShard& shard) {
  shard.Import(1, 12, 2);
  shard.Import(2, 12, 1);
  shard.Import(3, 14, std::nullopt);
  shard.Import(3, 13, 5);
  shard.Import(4, 16, 4);
  shard.Import(4, 15, 3);
  shard.Import(4, 16, 4);
  shard.Import(5, 17, 9);
}

TEST(ImportedKeysTest, ADeltaKeepsCountsAndKeys) {
  for (const char* mutant : {"rule-X12.keeps-derived", "rule-X12.releases-keys"}) {
    EXPECT_TRUE(HoldsAndIsGuarded(mutant, [] {
      DeltaShard shard;
      ImportChanges(shard);
      return shard.Finish().empty() && shard.Nodes() == 4 &&
             shard.Holders() == std::vector<uint64_t>{2, 1, 0, 4, 0};
    })) << mutant;
  }
}

TEST(ImportedKeysTest, AnAbortLeavesThemAsTheyWere) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-X12.counts-undo", [] {
    DeltaShard shard;
    ImportChanges(shard);
    shard.Abort();
    return shard.Nodes() == 3 && shard.Holders() == std::vector<uint64_t>{1, 2, 3, 0, 0};
  }));
}

TEST(ImportedKeysTest, AValueOfTwoNodesIsReported) {
  for (const int64_t value : {3, 4}) {
    DeltaShard shard;
    shard.Import(4, 11, 4);
    shard.Import(5, 12, value);
    EXPECT_EQ(shard.Finish(), std::vector<uint64_t>{KeyGeneration(1, 0)}) << value;
  }
}

// docs/formats/restore-marker.md
TEST(RestoredDataTest, GoldenBytes) {
  RestoredData data;
  data.snapshot_id = "a";
  data.to_seq = Timestamp(2);
  data.has_garbage = true;
  data.schema.set_revision(1);
  data.indexes.set_counted(true);
  EXPECT_EQ(absl::BytesToHexString(RestoredDataKey()), "00005a64657269766564");
  EXPECT_EQ(absl::BytesToHexString(EncodeRestoredData(data)),
            "0101610200000000000000010301080103013001");
  RestoredRow entry;
  MakeRowOfEntry(Slot(258), LabelPrefix(ShardId(7), "A"), "x", &entry);
  EXPECT_EQ(absl::BytesToHexString(entry.first), "00005a726f77732f4c000141");
  EXPECT_EQ(absl::BytesToHexString(entry.second), "010278");
  const RestoredRow count = RowOfCount(Slot(1), {{Counted::kNodes, "A"}, -1}, Timestamp(2), 3);
  EXPECT_EQ(absl::BytesToHexString(count.first),
            "00005a726f77732f4b000000000000000200000000000000036e41");
  EXPECT_EQ(absl::BytesToHexString(count.second), "0001ffffffffffffffff");
  EXPECT_TRUE(ParseRestoredRow(count.first, count.second).ok());
  EXPECT_TRUE(absl::IsDataLoss(ParseRestoredRow(count.first, "\1").status()));
  EXPECT_TRUE(absl::IsDataLoss(ParseRestoredRow(entry.first, "\xff\xff").status()));
}

}  // namespace
}  // namespace graphdb::shard
