// Directed tests of builds from cluster version 10 (rules X1 and X5) on one shard.
#include "core/shard/index/build.h"

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/env/memory_sorter.h"
#include "core/graph/codec.h"
#include "core/graph/schema_proto.h"
#include "core/shard/control_reply.h"
#include "core/shard/index/build_part.h"
#include "core/shard/index/build_source.h"
#include "core/shard/index/scan_marks.h"
#include "core/shard/planted.h"
#include "core/shard/records.h"
#include "core/shard/testing/machine.h"

namespace graphdb::shard {
namespace {

using NodeVersions = std::set<std::pair<uint64_t, uint64_t>>;  // ids and timestamps

std::pair<uint64_t, uint64_t> NodeVersionOf(absl::string_view key) {
  absl::string_view logical;
  Timestamp ts;
  EXPECT_TRUE(storage::SplitVersionedKey(key, &logical, &ts));
  return {IdAt(logical).value(), ts.value()};
}

class ListedLoad final : public env::SortedLoad {
 public:
  explicit ListedLoad(std::vector<std::string>* keys) : keys_(keys) {}

  absl::Status Add(absl::string_view key, absl::string_view) override {
    EXPECT_TRUE(keys_->empty() || keys_->back() < key);
    keys_->emplace_back(key);
    return absl::OkStatus();
  }
  absl::Status EndRun() override { return absl::OkStatus(); }

 private:
  std::vector<std::string>* const keys_;
};

// Nodes 1 to 4 have the label A, node 5 has B, and 40 others have neither.
class BuildingShard {
 public:
  BuildingShard() {
    v1::ShardCommand command;
    command.mutable_cluster_version()->set_version(VersionWith(&Features::sorted_builds));
    machine.Run(command);
    while (machine.State().needs_build_step) Batch(100);
    for (uint64_t id = 1; id <= 45; ++id) Write(id * 10, id, id < 5 ? "A" : id == 5 ? "B" : "C");
    Write(500, 1, "A");
    Write(510, 2, "C");
  }

  void Write(uint64_t ts, uint64_t id, const std::string& label) {
    v1::TxnPart part;
    part.add_writes()->set_key(storage::NodeKey(ElementId(id)));
    const graph::Value value = graph::Value::Integer(static_cast<int64_t>(ts));
    part.mutable_writes(0)->set_value(graph::EncodeNode({ElementId(id), {label}, {{"p", value}}}));
    EXPECT_EQ(machine.Commit(ts - 1, ts, part), v1::VERDICT_DONE);
  }
  void Declare(uint64_t revision, v1::IndexPhase phase) {
    v1::ShardControl control;
    control.mutable_schema()->set_revision(revision);
    v1::SchemaIndex& index = *control.mutable_schema()->add_indexes();
    *index.mutable_definition() = graph::ToProto(graph::IndexDefinition{"i", "A", {"p"}, true});
    index.set_created(1);
    index.set_phase(phase);
    Control(control);
  }
  ApplyResult Control(const v1::ShardControl& control) {
    v1::ShardCommand command;
    *command.mutable_control() = control;
    return machine.Run(command);
  }
  void Batch(uint32_t entries_max) {
    v1::ShardControl control;
    control.mutable_build_step()->set_entries_max(entries_max);
    control.mutable_build_step()->set_timestamp(1);
    Control(control);
  }
  v1::IndexPart Open() {
    v1::ShardControl control;
    control.mutable_build_step()->set_open_part(true);
    Control(control);
    const v1::ShardIndex index = State().indexes().indexes(1);
    v1::IndexPart part;
    part.set_index(index.number());
    part.set_number(index.parts());
    return part;
  }
  void Ingest(const v1::IndexPart& part) {
    v1::ShardControl control;
    *control.mutable_build_step()->mutable_ingest_part() = part;
    Control(control);
  }

  v1::ShardStateRecord State() const {
    return GetRecord<v1::ShardStateRecord>(machine.engine(), "state", StateKey(kShard))
        .value()
        .value_or(v1::ShardStateRecord());
  }
  NodeVersions StoredEntries() const {
    NodeVersions found;
    for (const auto& [key, value] : machine.engine().map()) {
      if (storage::TagOfKey(key) == storage::Tag::kPropertyIndex) found.insert(NodeVersionOf(key));
    }
    return found;
  }
  NodeVersions LoadOfOpenPart() const {
    auto copy = std::make_unique<storage::MemoryKv>();
    copy->mutable_map() = machine.engine().map();
    std::vector<std::string> keys;
    PartWriter writer(kShard, State(), std::nullopt,
                      {std::move(copy), std::make_unique<env::MemorySorter>(),
                       std::make_unique<ListedLoad>(&keys)});
    while (!writer.Continue([] { return true; }).value()) continue;
    EXPECT_EQ(writer.end(), "");
    NodeVersions found;
    for (const std::string& key : keys) found.insert(NodeVersionOf(key));
    return found;
  }

  Machine machine;
};

NodeVersions VersionsWithA() { return {{1, 10}, {1, 500}, {2, 20}, {3, 30}, {4, 40}}; }

TEST(IndexBuildTest, OneStepReadsOnlyTheVersionsOfTheLabelIncludingReplacedOnes) {
  BuildingShard shard;
  shard.Declare(1, v1::INDEX_BUILDING);
  shard.Batch(5);
  EXPECT_FALSE(shard.machine.State().needs_build_step);
  EXPECT_EQ(shard.StoredEntries(), VersionsWithA());
}

TEST(IndexBuildTest, AnIndexOfSeveralLabelsReadsThemAll) {
  const BuildingShard shard;
  v1::ShardIndex index;
  index.set_label("A");
  index.add_more_labels("B");
  NodeVersions expected = VersionsWithA();
  expected.emplace(5, 50);
  EXPECT_TRUE(HoldsAndIsGuarded("rule-X1.reads-every-label", [&] {
    BuildSource source(shard.machine.engine(), kShard, shard.State(), index);
    NodeVersions found;
    while (source.Next().value()) found.insert(NodeVersionOf(source.key()));
    return found == expected;
  }));
}

TEST(IndexBuildTest, APartHasWhatTheBatchHasLeftAndIsIngestedOnce) {
  BuildingShard shard;
  shard.Declare(1, v1::INDEX_BUILDING);
  shard.Batch(2);
  const v1::IndexPart closed = shard.Open();
  shard.Batch(1);
  const v1::IndexPart part = shard.Open();
  NodeVersions all = shard.LoadOfOpenPart();
  EXPECT_EQ(all.size(), 2u);
  all.merge(shard.StoredEntries());
  EXPECT_EQ(all, VersionsWithA());
  shard.Ingest(closed);
  EXPECT_TRUE(shard.machine.State().needs_build_step);
  shard.Ingest(part);
  EXPECT_FALSE(shard.machine.State().needs_build_step);
  EXPECT_FALSE(IsNext(shard.State().indexes(), part));
}

TEST(IndexBuildTest, AnOpenPartOutlivesNoVersionOfItsLoad) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-X1.part-keeps-versions", [] {
    BuildingShard shard;
    shard.Declare(1, v1::INDEX_BUILDING);
    const v1::IndexPart part = shard.Open();
    shard.machine.RaiseFloors(900, 0, 900);
    shard.machine.Collect(1000);
    return IsNext(shard.State().indexes(), part) &&
           shard.machine.HasVersion(storage::NodeKey(ElementId(1)), 10);
  }));
}

TEST(IndexBuildTest, AnImportThatRemovesTheGraphClosesThePart) {
  BuildingShard shard;
  shard.Declare(1, v1::INDEX_BUILDING);
  const v1::IndexPart part = shard.Open();
  v1::ShardControl control;
  control.mutable_import_step()->set_token(1);
  control.mutable_import_step()->set_step(v1::IMPORT_COPY);
  control.mutable_import_step()->set_clear(true);
  ASSERT_FALSE(shard.Control(control).control_refused);
  EXPECT_FALSE(IsNext(shard.State().indexes(), part));
}

TEST(IndexBuildTest, AMarkLastsAsLongAsItsConstraintIsValidating) {
  BuildingShard shard;
  v1::ShardControl control;
  control.mutable_scan_mark()->set_name("i");
  control.mutable_scan_mark()->set_created(1);
  control.mutable_scan_mark()->set_cursor("here");
  shard.Declare(1, v1::INDEX_BUILDING);
  EXPECT_TRUE(shard.Control(control).control_refused);
  shard.Declare(2, v1::INDEX_VALIDATING);
  EXPECT_FALSE(shard.Control(control).control_refused);
  shard.Declare(3, v1::INDEX_VALIDATING);
  const v1::ShardControlReply reply = ReadControlReply(kShard, shard.machine.engine()).value();
  ASSERT_EQ(reply.scan_marks_size(), 1);
  EXPECT_EQ(reply.scan_marks(0).cursor(), "here");
  shard.Declare(4, v1::INDEX_ONLINE);
  EXPECT_EQ(ReadControlReply(kShard, shard.machine.engine())->scan_marks_size(), 0);
}

TEST(IndexBuildTest, AScanSurvivesTheEndOfAMigrationButNoSwitch) {
  const auto stamp = [](v1::LiveMode mode, uint64_t epoch, uint64_t serves_from) {
    v1::ShardControlReply shard;
    shard.mutable_live()->set_serves_from(serves_from);
    shard.mutable_live()->mutable_role()->set_migration_id("m");
    shard.mutable_live()->mutable_role()->set_mode(mode);
    shard.mutable_live()->mutable_role()->set_epoch(epoch);
    return CopyStamp({shard});
  };
  const std::string after_cutover = stamp(v1::LIVE_PRIMARY, 3, 100);
  EXPECT_EQ(stamp(v1::LIVE_NONE, 4, 100), after_cutover);
  EXPECT_NE(stamp(v1::LIVE_FOLLOWER, 5, 100), after_cutover);
  EXPECT_NE(stamp(v1::LIVE_PRIMARY, 7, 200), after_cutover);
}

TEST(IndexBuildTest, AMarkThatIsAppliedAfterAnImportIsNotResumed) {
  BuildingShard shard;
  shard.Declare(1, v1::INDEX_VALIDATING);
  const auto reply = [&] { return ReadControlReply(kShard, shard.machine.engine()).value(); };
  v1::ScanMark mark;
  mark.set_name("i");
  mark.set_created(1);
  mark.set_cursor("here");
  v1::ShardControl store;
  *store.mutable_scan_mark() = Stamped(mark, CopyStamp({reply()}));
  ASSERT_FALSE(shard.Control(store).control_refused);
  EXPECT_EQ(FindScanMark(reply(), mark, CopyStamp({reply()})).value_or(v1::ScanMark()).cursor(),
            "here");

  std::set<std::string> stamps = {CopyStamp({reply()})};
  for (const uint64_t token : {1u, 2u}) {
    for (const v1::ImportStep step : {v1::IMPORT_COPY, v1::IMPORT_END}) {
      v1::ShardControl import;
      import.mutable_import_step()->set_token(token);
      import.mutable_import_step()->set_step(step);
      ASSERT_FALSE(shard.Control(import).control_refused);
      EXPECT_TRUE(stamps.insert(CopyStamp({reply()})).second);
    }
  }
  ASSERT_FALSE(shard.Control(store).control_refused);
  EXPECT_FALSE(FindScanMark(reply(), mark, CopyStamp({reply()})).has_value());
}

}  // namespace
}  // namespace graphdb::shard
