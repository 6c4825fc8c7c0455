// Goal: rule L8. A run leaves the keys, counts and digest that the same versions leave when log
// entries write them, also if it is repeated or a crash interrupts it. Method: two replicas of one
// shard, one for each way. The parts of an index (rule X1) are loaded into the same engine.
#include "core/cluster/replica/run_loader.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/crc32c.h"
#include "core/base/status_macros.h"
#include "core/cluster/replica/entry_load.h"
#include "core/cluster/replica/index_parts.h"
#include "core/cluster/replica/piece_codec.h"
#include "core/cluster/testing/leading_node.h"
#include "core/env/memory_sorter.h"
#include "core/graph/codec.h"
#include "core/shard/planted.h"
#include "core/shard/records.h"
#include "core/shard/shard_state_machine.h"
#include "core/storage/element_keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::cluster {
namespace {

constexpr ShardId kRunShard(0);
using Keys = storage::MemoryKv::Map;

// As in RocksDB, a crash keeps what was flushed and what was ingested.
class IngestingKv final : public storage::MemoryKv {
 public:
  struct Load final : env::SortedLoad {
    absl::Status Add(absl::string_view key, absl::string_view value) override {
      EXPECT_TRUE(keys.empty() || keys.rbegin()->first < key);
      keys.emplace(key, value);
      return absl::OkStatus();
    }
    absl::Status EndRun() override { return absl::OkStatus(); }
    Keys keys;
  };

  std::unique_ptr<env::SortedLoad> NewLoad() override { return std::make_unique<Load>(); }
  std::unique_ptr<env::Sorter> NewSorter(size_t) override {
    const bool is_damaged = damaged_sorters-- > 0;
    return std::make_unique<env::MemorySorter>(absl::OkStatus, [is_damaged] {
      return is_damaged ? absl::UnavailableError("damaged") : absl::OkStatus();
    });
  }
  void RequestFlush(Done done) override {
    durable_ = map();
    done(absl::OkStatus());
  }
  void Ingest(ShardId, LogIndex, std::unique_ptr<env::SortedLoad> load, Done done) override {
    for (const auto& [key, value] : static_cast<Load&>(*load).keys) {
      mutable_map()[key] = durable_[key] = value;
    }
    done(absl::OkStatus());
  }
  void Crash() { mutable_map() = durable_; }

  int damaged_sorters = 0;  // the next so many

 private:
  Keys durable_;
};

// A follower of stream 1 with an index on :A(n). The methods say whether the entry was accepted.
class RunFollower final : StandingEnv, NotedMachine {
 public:
  RunFollower() {
    v1::ShardCommand command;
    command.mutable_adopt()->set_epoch(1);
    command.mutable_adopt()->add_slots()->set_last(kSlotCount - 1);
    Run(command);
    for (uint32_t version = 2; version <= shard::VersionWith(&shard::Features::sorted_runs);
         ++version) {
      command.mutable_cluster_version()->set_version(version);
      Run(command);
    }
    v1::Schema& schema = *command.mutable_control()->mutable_schema();
    schema.set_revision(1);
    v1::IndexDefinition& index = *schema.add_indexes()->mutable_definition();
    index.set_label("A");
    index.add_properties("n");
    Run(command);
    v1::SetLiveRole& set = *command.mutable_control()->mutable_live_role();
    set.set_attach(true);
    set.mutable_role()->set_migration_id("m");
    set.mutable_role()->set_mode(v1::LIVE_FOLLOWER);
    set.mutable_role()->set_epoch(1);
    set.mutable_role()->set_stream(1);
    EXPECT_TRUE(Run(command));
  }

  bool Copy(const std::string& versions, uint64_t through = 0) {
    v1::ShardCommand command;
    v1::ApplyCopy& copy = *command.mutable_control()->mutable_apply_copy();
    copy.set_stream(1);
    copy.set_versions(versions);
    copy.set_through(through);
    return Run(command);
  }
  bool Stage(const std::vector<std::string>& pieces) {
    run_.set_run(run_.run() + 1);
    run_.mutable_owner()->set_stream(1);
    run_.clear_pieces();
    run_.clear_crc32c();
    bool accepted = true;
    for (const std::string& versions : pieces) {
      v1::ShardCommand command;
      v1::StageRun& stage = *command.mutable_control()->mutable_stage_run();
      *stage.mutable_owner() = run_.owner();
      stage.set_run(run_.run());
      stage.set_piece(run_.pieces());
      stage.set_data(CompressPiece(versions));
      run_.set_pieces(run_.pieces() + 1);
      run_.set_crc32c(Crc32c(stage.data(), run_.crc32c()));
      accepted = Run(command) && accepted;
    }
    return accepted;
  }
  bool Ingest(bool crashes = false) {
    engine_.RequestFlush([](const absl::Status&) {});
    if (crashes) {
      Load();
      engine_.Crash();
    }
    v1::ShardCommand command;
    v1::IngestRun& run = *command.mutable_control()->mutable_ingest_run();
    run = run_;
    EXPECT_TRUE(run.mutable_summary()->ParseFromString(Load()));
    engine_.mutable_map().erase(LoadingRecordKey(kRunShard));
    return Run(command);
  }

  void DamageSorters(int count) { engine_.damaged_sorters = count; }
  v1::IngestRun& run() { return run_; }
  v1::ShardStateRecord State() const {
    return **shard::GetRecord<v1::ShardStateRecord>(engine_, "state", shard::StateKey(kRunShard));
  }
  // Versions, index entries and staged pieces, and the digest.
  Keys Content() const {
    Keys keys = engine_.map();
    std::erase_if(keys, [](const auto& one) {
      return storage::TagOfKey(one.first) == storage::Tag::kCount ||
             one.first == shard::StateKey(kRunShard);
    });
    keys["digest"] = State().live().digest().SerializeAsString();
    return keys;
  }
  shard::CountMap Counts() const {
    shard::CountMap counts;
    EXPECT_TRUE(shard::AddEstimates(engine_, kRunShard, &counts).ok());
    return counts;
  }
  // Opens a part of the index and prepares it up to the end of the shard. Returns the number of
  // entries in the load for a log entry whose part ends at `end`.
  size_t EntriesOfPart(const std::string& end) {
    v1::ShardStateRecord state = State();
    auto& indexes = *state.mutable_indexes()->mutable_indexes();
    indexes.DeleteSubrange(0, indexes.size() - 1);
    v1::ShardIndex& index = indexes[0];
    index.clear_built();
    index.set_parts(1);
    index.set_part_open(true);
    engine_.mutable_map()[shard::StateKey(kRunShard)] = shard::EncodeRecord(state);
    env::Env env{clock_, scheduler_, network_, disk_, engine_, random_, events_, process_};
    BackgroundBudget budget(env);
    IndexParts parts(env, budget);
    EXPECT_TRUE(parts.Follow(kRunShard).ok());
    while (scheduler_.RunOne()) continue;

    v1::ShardCommand command;
    command.set_epoch(state.epoch());
    v1::IndexPart& part = *command.mutable_control()->mutable_build_step()->mutable_ingest_part();
    part.set_index(index.number());
    part.set_number(index.parts());
    part.set_end(end);
    size_t entries = 0;
    Spawn(parts.Take(kRunShard, command),
          [&entries](absl::StatusOr<std::unique_ptr<env::SortedLoad>> load) {
            ASSERT_TRUE(load.ok() && *load != nullptr) << load.status();
            entries = static_cast<IngestingKv::Load&>(**load).keys.size();
          });
    while (scheduler_.RunOne()) continue;
    return entries;
  }

 private:
  bool Run(v1::ShardCommand command) {
    command.set_version(shard::kShardCommandVersion);
    command.set_epoch(1);
    env::KvBatch batch;
    const auto result = shard::ShardStateMachine(kRunShard).Apply(
        Term(1), LogIndex(1), command.SerializeAsString(), engine_, &batch);
    EXPECT_TRUE(result.ok()) << result.status();
    EXPECT_TRUE(engine_.Write(kRunShard, LogIndex(1), std::move(batch)).ok());
    return result.ok() && !result->control_refused;
  }
  std::string Load() {
    env::Env env{clock_, scheduler_, network_, disk_, engine_, random_, events_, process_};
    EntryLoad load(env, kRunShard);
    absl::StatusOr<std::string> note;
    Spawn(load.Run(*this, {Term(1), LogIndex(2), raft::EntryKind::kNormal, ""}),
          [&note](absl::StatusOr<std::string> given) { note = std::move(given); });
    EXPECT_TRUE(note.ok()) << note.status();
    return note.value_or("");
  }
  Task<absl::StatusOr<PreparedLoad>> PrepareLoad(const raft::Entry&) override {
    RunLoader loader(engine_, kRunShard, State(), run_);
    while (!loader.done()) {
      GRAPHDB_CO_RETURN_IF_ERROR(loader.Step());
      loader.DropSnapshotIfUnneeded();
    }
    co_return loader.Take();
  }

  IngestingKv engine_;
  v1::IngestRun run_;
};

// Six nodes, of which three have the label A, and five relationships: 21 keys, in key order.
std::vector<std::string> SortedVersions(uint64_t ts = 7) {
  std::map<std::string, std::string> values;
  for (uint64_t id = 1; id <= 6; ++id) {
    const graph::Node node{ElementId(id),
                           {id % 2 == 0 ? "A" : "B"},
                           {{"n", graph::Value::Integer(static_cast<int64_t>(id))}}};
    values[storage::NodeKey(node.id)] = graph::EncodeNode(node);
    if (id == 6) break;
    const graph::Relationship next{RelationshipId(id), "T", node.id, ElementId(id + 1), {}};
    values[storage::OutKey(next)] = graph::EncodeRelationshipProperties(next.properties);
    values[storage::InKey(next)] = values[storage::RelationshipKey(next.id)] = "";
  }
  std::vector<std::string> versions;
  for (const auto& [key, value] : values) {
    storage::PackVersion({key, Timestamp(ts), false, value}, &versions.emplace_back());
  }
  return versions;
}

std::string VersionsBetween(size_t begin, size_t end) {
  const std::vector<std::string> versions = SortedVersions();
  std::string packed;
  for (size_t i = begin; i < end; ++i) packed += versions.at(i);
  return packed;
}

bool HoldsTheGraph(const RunFollower& follower) {
  RunFollower paged;
  EXPECT_TRUE(paged.Copy(VersionsBetween(0, 21)));
  using shard::Counted;
  const shard::CountMap counts = {{{Counted::kNodes, ""}, 6},
                                  {{Counted::kNodes, "A"}, 3},
                                  {{Counted::kNodes, "B"}, 3},
                                  {{Counted::kRelationships, ""}, 5},
                                  {{Counted::kRelationships, "T"}, 5}};
  return follower.Content() == paged.Content() && follower.Counts() == counts &&
         follower.State().indexes().counted();
}

TEST(RunTest, LeavesWhatLogEntriesWould) {
  const auto rule = [] {
    RunFollower follower;
    // The first piece ends among the edges, and the second among the nodes.
    return follower.Stage(
               {VersionsBetween(0, 4), VersionsBetween(4, 13), VersionsBetween(13, 21)}) &&
           follower.Ingest() && HoldsTheGraph(follower);
  };
  EXPECT_TRUE(HoldsAndIsGuarded("rule-L8.run-entries", rule));
  EXPECT_TRUE(HoldsAndIsGuarded("rule-L8.run-counts", rule));
}

TEST(IndexPartsTest, ALoadEndsWhereTheLogEntrySays) {
  std::vector<std::string> labeled;
  for (const uint64_t id : {2u, 4u, 6u}) {
    labeled.push_back(storage::VersionedKey(storage::NodeKey(ElementId(id)), Timestamp(7)));
  }
  std::sort(labeled.begin(), labeled.end());
  const auto entries_before = [](const std::string& end) {
    RunFollower follower;
    EXPECT_TRUE(follower.Copy(VersionsBetween(0, 21)));
    return follower.EntriesOfPart(end);
  };
  EXPECT_EQ(entries_before(""), 3u);
  EXPECT_TRUE(HoldsAndIsGuarded("rule-X1.part-has-its-end", [&] {
    return entries_before(labeled[1]) == 1 && entries_before(labeled[2]) == 2;
  }));
}

TEST(RunTest, RunsOfOneTagMayArriveInAnyOrder) {
  std::vector<size_t> tags = {0, 1, 2};
  const size_t bounds[] = {0, 10, 16, 21};
  do {
    RunFollower follower;
    for (const size_t tag : tags) {
      const size_t middle = bounds[tag] + 2;
      ASSERT_TRUE(follower.Stage(
          {VersionsBetween(bounds[tag], middle), VersionsBetween(middle, bounds[tag + 1])}));
      ASSERT_TRUE(follower.Ingest());
    }
    EXPECT_TRUE(HoldsTheGraph(follower));
  } while (std::next_permutation(tags.begin(), tags.end()));
}

TEST(RunTest, ANewSenderMayRepeatVersions) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-L8.skips-stored", [] {
    RunFollower follower;
    return follower.Stage({VersionsBetween(0, 13)}) && follower.Ingest() &&
           follower.Stage({VersionsBetween(5, 21)}) && follower.Ingest() && follower.Ingest() &&
           HoldsTheGraph(follower);
  }));
}

TEST(RunTest, SurvivesACrashBetweenItsLoadAndItsBatch) {
  const auto rule = [] {
    RunFollower follower;
    return follower.Stage({VersionsBetween(0, 21)}) && follower.Ingest(/*crashes=*/true) &&
           HoldsTheGraph(follower);
  };
  EXPECT_TRUE(HoldsAndIsGuarded("rule-L8.flush-first", rule));
  EXPECT_TRUE(HoldsAndIsGuarded("rule-L8.keeps-note", rule));
}

TEST(RunTest, ABadRunChangesNothing) {
  RunFollower follower;
  ASSERT_TRUE(follower.Stage({VersionsBetween(0, 2)}) && follower.Ingest());
  const auto is_refused = [&follower] {
    const Keys before = follower.Content();
    return !follower.Ingest() && follower.Content() == before;
  };
  std::string tombstone;
  storage::PackVersion({storage::NodeKey(ElementId(9)), Timestamp(7), true, ""}, &tombstone);
  std::string undecodable;
  storage::PackVersion({storage::NodeKey(ElementId(9)), Timestamp(7), false, "\x01\xff"},
                       &undecodable);
  for (const std::string& bad :
       {VersionsBetween(5, 6) + VersionsBetween(4, 5),
        VersionsBetween(5, 6) + VersionsBetween(5, 6), SortedVersions(8)[0], tombstone, undecodable,
        std::string("no versions")}) {
    ASSERT_TRUE(follower.Stage({bad}));
    EXPECT_TRUE(is_refused());
  }
  ASSERT_TRUE(follower.Stage({VersionsBetween(2, 21)}));
  follower.run().set_crc32c(~follower.run().crc32c());
  EXPECT_TRUE(is_refused());
  follower.run().set_crc32c(~follower.run().crc32c());
  follower.run().set_pieces(2);
  EXPECT_TRUE(is_refused());
}

TEST(RunTest, ALoadIsRepeatedAfterDamageInItsSorter) {
  RunFollower follower;
  ASSERT_TRUE(follower.Stage({VersionsBetween(0, 21)}));
  follower.DamageSorters(2);
  EXPECT_TRUE(follower.Ingest() && HoldsTheGraph(follower));
}

TEST(RunTest, TheEndOfTheCopyRemovesPiecesAndRefusesMore) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-L8.drops-pieces", [] {
    RunFollower follower;
    return follower.Stage({VersionsBetween(0, 21)}) && follower.Copy("", /*through=*/9) &&
           !follower.Stage({VersionsBetween(0, 21)}) &&
           follower.Content() == RunFollower().Content();
  }));
}

class SlowLoadMachine final : public NotedMachine {
 public:
  bool NeedsLoad(const raft::Entry& entry) override { return entry.data == "load"; }
  Task<absl::StatusOr<PreparedLoad>> PrepareLoad(const raft::Entry&) override {
    co_return PreparedLoad{nullptr, co_await note};
  }
  absl::Status ApplyLoaded(const raft::Entry&, const std::string& given, env::KvBatch*) override {
    applied.push_back(given);
    return absl::OkStatus();
  }
  absl::Status Apply(const raft::Entry& entry, env::KvBatch*) override {
    applied.push_back(entry.data);
    return absl::OkStatus();
  }

  Completion<std::string> note;
  std::vector<std::string> applied;
};

class PausedGroupTest : public LeadingNodeTest {};

TEST_F(PausedGroupTest, CommitsButAppliesNothingUntilTheLoadIsIn) {
  Lead();
  SlowLoadMachine machine;
  host_.SetMachine(&machine);
  for (const char* data : {"load", "second", "third"}) ASSERT_TRUE(host_.Propose(data).ok());
  disk_.Pump();
  HaveAll();
  while (scheduler_.RunOne()) disk_.Pump();
  EXPECT_EQ(host_.lag(), 3u);
  EXPECT_TRUE(machine.applied.empty());
  machine.note.Resolve("note");
  EXPECT_EQ(machine.applied, (std::vector<std::string>{"note", "second", "third"}));
  EXPECT_EQ(host_.lag(), 0u);
}

}  // namespace
}  // namespace graphdb::cluster
