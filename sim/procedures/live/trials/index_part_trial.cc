// A replica prepares the open part of an index ahead of the entry that ingests it (rule X1).
// Whatever became of that work, the entry gets exactly the index entries up to its own end, or the
// error of a sort that was begun for it. An entry for another part or epoch gets no load.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/cluster/replica/index_parts.h"
#include "core/graph/codec.h"
#include "core/shard/index/build.h"
#include "core/storage/mvcc.h"
#include "sim/env/engine_store.h"
#include "sim/procedures/live/trials/scripted_node.h"
#include "sim/procedures/live/trials/trials.h"
#include "sim/replica_trials/lone_shard.h"

namespace graphdb::sim::jobs {
namespace {

class IndexPartTrial {
 public:
  IndexPartTrial(Random& rng, Findings& findings) : rng_(rng), findings_(findings) {}

  void Run() {
    node_.engine.sorter_fault = [this] {
      return disk_is_full_ ? absl::ResourceExhaustedError("the disk is full") : absl::OkStatus();
    };
    v1::ShardCommand command;
    command.mutable_control()->mutable_build_step()->set_timestamp(1);  // builds the label index
    shard_.Apply(command);
    for (uint64_t id = rng_.Between(2, 6); id > 0; --id) CommitNode(ElementId(id));
    std::ranges::sort(versions_);
    command.mutable_control()->mutable_schema()->set_revision(1);
    v1::IndexDefinition& index =
        *command.mutable_control()->mutable_schema()->add_indexes()->mutable_definition();
    index.set_label("A");
    index.add_properties("p");
    shard_.Apply(command);
    CopyShard();
    findings_.Ends({absl::StatusCode::kCancelled}, node_.Await(parts_.Await(kShard)).status());
    command.mutable_control()->mutable_build_step()->set_open_part(true);
    shard_.Apply(command);
    CopyShard();
    const std::optional<v1::IndexPart> open = shard::NextPart(shard_.state().indexes());
    if (!findings_.Holds("a part is open", open.has_value())) return;
    PrepareAhead();
    Take(*open);
    node_.Settle();
  }

 private:
  static constexpr ShardId kShard = LoneShard::kId;

  void CommitNode(ElementId id) {
    v1::ShardCommand command;
    v1::OneShardCommit& commit = *command.mutable_commit();
    const Timestamp ts(2 * versions_.size() + 2);
    commit.mutable_txn()->set_start_ts(ts.value() - 1);
    commit.mutable_txn()->set_session(1);
    commit.mutable_txn()->set_sequence(ts.value());
    commit.set_commit_ts(ts.value());
    v1::TxnWrite& write = *commit.mutable_part()->add_writes();
    write.set_key(storage::NodeKey(id));
    write.set_value(graph::EncodeNode({id, {"A"}, {{"p", graph::Value::Integer(1)}}}));
    versions_.push_back(storage::VersionedKey(write.key(), ts));
    findings_.Holds("a node is committed", shard_.Apply(command).verdict == v1::VERDICT_DONE);
  }

  void CopyShard() {
    for (const auto it = shard_.engine().Iterate("", "\xff"); it->Valid(); it->Next()) {
      node_.engine.mutable_map()[std::string(it->key())] = std::string(it->value());
    }
  }

  // The work may be absent, unfinished, complete, failed or dropped.
  void PrepareAhead() {
    if (rng_.Chance(1, 6)) return;
    disk_is_full_ = rng_.Chance(1, 2);
    findings_.Succeeds(parts_.Follow(kShard));
    const uint64_t dice = rng_.Below(4);
    if (dice == 0) node_.Settle();
    if (dice == 1) parts_.Drop(kShard);
    if (dice == 2) findings_.Ends(ResultOfSort(), node_.Await(parts_.Await(kShard)).status());
  }

  Verdict ResultOfSort() const {
    return disk_is_full_ ? Verdict{absl::StatusCode::kResourceExhausted, "full"} : Verdict();
  }

  void Take(v1::IndexPart part) {
    // The entry ends before this version, or at the end of the shard.
    const size_t entries = rng_.Chance(1, 2) ? versions_.size() : 1 + rng_.Below(versions_.size());
    if (entries < versions_.size()) part.set_end(versions_[entries]);
    const uint64_t staleness = rng_.Below(10);
    if (staleness == 0) part.set_number(part.number() + 1);
    v1::ShardCommand command;
    command.set_epoch(shard_.state().epoch() + (staleness == 1 ? 1 : 0));
    *command.mutable_control()->mutable_build_step()->mutable_ingest_part() = part;
    disk_is_full_ = disk_is_full_ && rng_.Chance(1, 2);
    const auto load = node_.Await(parts_.Take(kShard, command));
    if (staleness < 2) {
      findings_.Holds("a stale entry gets no load", load.ok() && *load == nullptr);
      return;
    }
    if (!findings_.Ends(ResultOfSort(), load.status()) || !load.ok()) return;
    if (!findings_.Holds("the entry gets a load", *load != nullptr)) return;
    findings_.Equal("the index entries in the load", entries,
                    static_cast<const BatchLoad&>(**load).batch().ops().size());
  }

  Random& rng_;
  Findings& findings_;
  LoneShard shard_{shard::kNewestClusterVersion};
  std::vector<std::string> versions_;  // the engine key of each node
  bool disk_is_full_ = false;
  EventLoop loop_{rng_.Next()};
  ScriptedNode node_{loop_, 0, 1};
  cluster::IndexParts parts_{node_.context().env, node_.context().background};
};

}  // namespace

void TryIndexPart(Random& rng, Findings& findings) {
  findings.Begin("indexes", "a part of an index");
  IndexPartTrial(rng, findings).Run();
}

}  // namespace graphdb::sim::jobs
