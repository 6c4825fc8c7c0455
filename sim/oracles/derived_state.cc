#include "sim/oracles/derived_state.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/cluster/node/node.h"
#include "core/raft/group.h"
#include "core/shard/timestamp_oracle.h"
#include "core/storage/element_keys.h"
#include "core/txn/leader/shard_leader.h"
#include "sim/env/engine_store.h"
#include "sim/oracles/cache_check.h"
#include "sim/oracles/dead_span_check.h"
#include "sim/oracles/hold_watch.h"
#include "sim/oracles/image_check.h"
#include "sim/oracles/index_check.h"
#include "sim/oracles/mark_watch.h"
#include "sim/oracles/quiet_engine.h"
#include "sim/oracles/result_watch.h"

namespace graphdb::sim {
namespace {

constexpr Duration kCheckPeriod = Duration::Milliseconds(100);
// Rule T10: a lease lasts for 20 ticks of 100 ms.
constexpr uint64_t kLeaseTicks = 20;
constexpr uint32_t kChecksPerTickMax = 4;
// The events that pay for one element of an image or a vector part, and for one audited version.
constexpr int64_t kEventsPerElement = 6;
constexpr int64_t kEventsPerVersion = 20;
constexpr int64_t kFirstCredit = 2'000;
constexpr int64_t kEventsPerAuditMin = 1'000;

MaybeViolation CheckAtMost(const char* what, uint64_t most, uint64_t observed) {
  if (observed <= most) return std::nullopt;
  return Mismatch("leaks", what, AtMost(most) + " for the running requests", observed);
}

// What belongs to a request ends with it.
MaybeViolation CheckLeaks(const cluster::WorkStats& work, const cluster::MemoryView& memory) {
  const uint64_t admitted = work.running - std::min(work.running, work.waiting_for_memory);
  if (auto v = CheckAtMost("reserved bytes", admitted == 0 ? 0 : work.memory_budget_bytes,
                           work.memory_bytes))
    return v;
  if (auto v = CheckAtMost("waiters for memory", work.running, work.waiting_for_memory)) return v;
  if (auto v = CheckAtMost("waiters to run again", admitted, work.waiting_to_run_again)) return v;
  if (auto v = CheckAtMost("open transactions", admitted, memory.open_transactions)) return v;
  if (auto v = CheckAtMost("attempts kept alive", memory.transactions, memory.kept_alive)) return v;
  if (auto v = CheckAtMost("turns", memory.transactions, memory.turns)) return v;
  return CheckAtMost("waiters for a turn", memory.transactions, work.waiting_for_turn);
}

// Rule H2: the leader of a shard that has never had a majority of its replicas refuses requests.
MaybeViolation CheckNotReadyYet(const cluster::Node& node, const v1::MetaStateView& meta,
                                const cluster::GroupView& led) {
  const int shard = led.group.value();
  if (meta.formed() || shard >= meta.topology().shards_size()) return std::nullopt;
  const int voters = std::max(static_cast<int>(led.raft->config().voters.size()),
                              meta.replicas(shard).voters_size());
  if (2 * voters > meta.topology().shards(shard).nodes_size() || !node.WhyNotReady().empty()) {
    return std::nullopt;
  }
  return Mismatch("health", GroupName(led.group) + " refuses requests", "a node that is not ready",
                  "a ready one", {.groups = {led.group}});
}

}  // namespace

class DerivedState::Impl {
 public:
  explicit Impl(World& world) : world_(world), nodes_(world.options().nodes), results_(world) {
    world.SetBatchListener(
        [this](NodeId node, ShardId group, LogIndex index, const env::KvBatch& batch) {
          OnBatch(node, group, index, batch);
        });
  }

  MaybeViolation AfterEvent();
  MaybeViolation CheckAll();

 private:
  struct Leader {
    uint64_t ticks = 0;
    uint32_t checks = 0;                                  // that have seen leases at this tick
    std::map<std::string, shard::VectorPartRef> vectors;  // that have been checked
  };
  // Of one incarnation.
  struct Watched {
    uint64_t incarnation = 0;
    const shard::TimestampOracle* oracle = nullptr;
    Timestamp issued;
    uint64_t released = 0;
    bool meta_changed = false;
    Duration next_check;
    std::set<std::string> written_keys;  // of the node cache, since the last check
    std::set<ElementId> written_lists;
    bool replaced = false;  // a range of nodes has been deleted since the last check
    std::map<ShardId, Leader> leaders;
  };

  // Null unless the database runs there.
  cluster::Node* Running(NodeId id) {
    Program* const program = world_.program(id);
    return program == nullptr ? nullptr : program->cluster_node();
  }
  Watched& Watch(NodeId id, cluster::Node& node);
  void Report(NodeId id, MaybeViolation violation);
  void OnBatch(NodeId id, ShardId group, LogIndex index, const env::KvBatch& batch);
  void OnImage(NodeId id, const image::GraphImage& image, Timestamp ts);
  void FollowMeta(NodeId id, const cluster::Node& node, Watched& watched);
  void Check(NodeId id, const cluster::Node& node, Watched& watched, bool all);
  void CheckLeases(NodeId id, ShardId shard, const txn::LeaderMemory& memory, Leader& leader);
  void CheckStoredIndexes(NodeId id, const cluster::Node& node);

  World& world_;
  std::vector<Watched> nodes_;
  std::map<ShardId, LogIndex> applied_;   // by any replica
  std::set<std::string> cacheable_keys_;  // all that have been written
  int64_t versions_ = 0;                  // likewise
  int64_t span_credit_ = kFirstCredit;    // in spans and entries; each event adds one
  int64_t credit_ = kFirstCredit;         // in events
  int64_t events_since_audit_ = 0;
  std::pair<const image::GraphImage*, int64_t> last_image_;  // with versions_ when it was checked
  ResultWatch results_;
  HoldWatch holds_;
  MarkWatch marks_;
  MaybeViolation violation_;  // the first one
};

DerivedState::Impl::Watched& DerivedState::Impl::Watch(NodeId id, cluster::Node& node) {
  Watched& watched = nodes_[id.value()];
  if (watched.incarnation == world_.incarnation(id)) return watched;
  watched = Watched();
  watched.incarnation = world_.incarnation(id);
  node.SetImageListener(
      [this, id](const image::GraphImage& image, Timestamp ts) { OnImage(id, image, ts); });
  return watched;
}

void DerivedState::Impl::Report(NodeId id, MaybeViolation violation) {
  if (violation_ || !violation) return;
  violation->message = absl::StrCat(NodeName(id), ": ", violation->message);
  violation->clue.nodes = {id};
  violation_ = std::move(violation);
}

void DerivedState::Impl::OnBatch(NodeId id, ShardId group, LogIndex index,
                                 const env::KvBatch& batch) {
  cluster::Node* const node = Running(id);
  if (node == nullptr) return;
  results_.OnBatch(id, group, index, batch);
  Watched& watched = Watch(id, *node);
  LogIndex& applied = applied_[group];
  const bool is_first = index > applied;
  if (is_first) {
    applied = index;
    const env::KvReader& before = *world_.engine(id);
    MaybeViolation violation = group == kMetaGroup
                                   ? marks_.OnEntry(before, batch)
                                   : holds_.OnEntry(group, before, batch, world_.now());
    if (!violation && group != kMetaGroup) violation = CheckJournalTrim(group, before, batch);
    if (!violation && group != kMetaGroup) violation = CheckImportKeeps(group, before, batch);
    if (violation) violation->clue.index = index;
    Report(id, std::move(violation));
  }
  watched.meta_changed |= group == kMetaGroup;
  for (const env::KvBatch::Op& op : batch.ops()) {
    const storage::Tag tag = storage::TagOfKey(op.key);
    const bool is_element = tag == storage::Tag::kNode || tag == storage::Tag::kEdge;
    if (!is_element && tag != storage::Tag::kUniqueKey) continue;
    if (op.kind == env::KvBatch::Kind::kDeleteRange) {
      watched.replaced = true;
      continue;
    }
    if (is_first && is_element) ++versions_;
    if (tag == storage::Tag::kEdge) {
      watched.written_lists.insert(storage::NodeOfKey(op.key));  // it begins like a node's key
      continue;
    }
    const std::string key = op.key.substr(0, op.key.size() - sizeof(uint64_t));
    if (!storage::NodeCache::Keeps(key)) continue;
    watched.written_keys.insert(key);
    if (is_first) cacheable_keys_.insert(key);
  }
}

// Every shard has served a read at `ts`, so its most advanced replica has all commits up to there.
void DerivedState::Impl::OnImage(NodeId id, const image::GraphImage& image, Timestamp ts) {
  // Until the damage is repaired, an image may come from the damaged replica.
  for (uint32_t n = 0; n < nodes_.size(); ++n) {
    if (world_.Corrupted(NodeId(n))) return;
  }
  const std::pair seen(&image, versions_);
  if (credit_ < 0 || std::exchange(last_image_, seen) == seen) return;
  const v1::MetaStateView& meta = Running(id)->memory().meta;
  ImageModel model;
  std::set<ShardId> shards;
  for (uint32_t n = 0; n < nodes_.size(); ++n) {
    const cluster::Node* const node = Running(NodeId(n));
    if (node == nullptr) continue;
    const cluster::MemoryView memory = node->memory();
    if (memory.installs_snapshot || memory.meta.cluster_id() != meta.cluster_id() ||
        memory.meta.history().id() != meta.history().id()) {
      continue;
    }
    const QuietEngine engine(world_, NodeId(n));
    node->VisitGroups([&](const cluster::GroupView& view) {
      if (view.group == kMetaGroup || view.applied != applied_[view.group] ||
          shards.contains(view.group))
        return;
      if (model.AddShard(*engine, view.group, ts)) shards.insert(view.group);
    });
  }
  credit_ -= kEventsPerElement * static_cast<int64_t>(model.elements() + shards.size());
  if (std::ssize(shards) != meta.map().shards_size()) return;
  model.KeepTypes(image.scope.types);
  MaybeViolation violation = model.Check(image);
  if (violation)
    violation->message.insert(0, absl::StrCat("image of timestamp ", ts.value(), ", "));
  Report(id, std::move(violation));
}

void DerivedState::Impl::FollowMeta(NodeId id, const cluster::Node& node, Watched& watched) {
  const bool meta_changed = std::exchange(watched.meta_changed, false);
  if (meta_changed) {
    holds_.OnMeta(node.memory().meta);
    node.VisitGroups([&watched](const cluster::GroupView& view) {
      if (view.oracle != nullptr) watched.oracle = view.oracle;
    });
  }
  if (watched.oracle == nullptr) return;
  const Timestamp before = std::exchange(watched.issued, watched.oracle->issued());
  const uint64_t released = std::exchange(watched.released, watched.oracle->released());
  if (released == watched.released || before == Timestamp() || watched.issued <= before) return;
  const bool keeps_past =
      world_.options().knobs.history_seconds > 0 && !world_.config_changes(id).knobs;
  marks_.OnIssue({before,
                  watched.issued,
                  world_.program(id)->WallUnixMilliseconds(),
                  keeps_past,
                  {id, world_.incarnation(id)},
                  meta_changed});
}

// Checks follow events of the node itself, so a pause of the node counts as one check.
void DerivedState::Impl::CheckLeases(NodeId id, ShardId shard, const txn::LeaderMemory& memory,
                                     Leader& leader) {
  const bool ticked = std::exchange(leader.ticks, memory.lease_ticks) != memory.lease_ticks;
  leader.checks = ticked || memory.leases.empty() || !world_.Awake(id) ? 0 : leader.checks + 1;
  for (const txn::LeaderMemory::Lease& lease : memory.leases) {
    const uint64_t age = memory.lease_ticks - lease.renewed;
    if (age <= kLeaseTicks && leader.checks <= kChecksPerTickMax) continue;
    const bool old = age > kLeaseTicks;
    Report(id,
           Mismatch("leases",
                    absl::StrCat(GroupName(shard), ", the lease of transaction ", lease.priority),
                    old ? absl::StrCat("an age of at most ", kLeaseTicks, " ticks")
                        : "it to age every 100ms",
                    old ? absl::StrCat(age)
                        : "no tick for " + DurationText(kCheckPeriod * kChecksPerTickMax),
                    {.groups = {shard}, .txn = Timestamp(lease.priority)}));
  }
}

void DerivedState::Impl::Check(NodeId id, const cluster::Node& node, Watched& watched, bool all) {
  const cluster::MemoryView memory = node.memory();
  Report(id, CheckLeaks(node.work(), memory));
  if (memory.installs_snapshot || world_.Corrupted(id)) return;
  all |= std::exchange(watched.replaced, false);
  const QuietEngine engine(world_, id);
  for (const std::string& key : all ? cacheable_keys_ : watched.written_keys) {
    if (!engine.MayDrop(key)) Report(id, CheckCachedNode(*engine, memory.nodes, key));
  }
  if (all || !watched.written_lists.empty()) {
    memory.adjacency.ForEach([&](const std::string& prefix, const storage::AdjacencyList& list) {
      if (all || watched.written_lists.contains(storage::NodeOfKey(prefix)))
        Report(id, CheckCachedList(*engine, prefix, list));
    });
  }
  if (all) Report(id, CheckCachedRecords(*engine, memory.records));
  if (all || span_credit_ >= 0) {
    Report(id, CheckDeadSpans(*engine, *memory.records.dead_spans(), world_.options().shards,
                              &span_credit_));
  }
  watched.written_keys.clear();
  watched.written_lists.clear();
  node.VisitGroups([&](const cluster::GroupView& view) {
    if (view.serving == nullptr || !view.serving->leading())
      return void(watched.leaders.erase(view.group));
    const txn::LeaderMemory kept = view.serving->memory();
    Leader& leader = watched.leaders[view.group];
    Report(id, CheckNotReadyYet(node, memory.meta, view));
    Report(id, CheckAtMost("queued reads and writes", view.unanswered, kept.queued));
    if (!all) CheckLeases(id, view.group, kept, leader);
    for (const auto& [subject, list] : kept.lists->lists()) {
      if (credit_ < 0 && !all) continue;
      credit_ -= 1 + versions_;
      Report(id, CheckShortList(*engine, view.group, subject, *list));
    }
    for (const auto& [name, part] : kept.vectors) {
      if ((credit_ < 0 && !all) || std::exchange(leader.vectors[name], part) == part) continue;
      credit_ -= kEventsPerElement * static_cast<int64_t>(1 + part->loaded);
      Report(id, CheckVectorPart(*engine, view.group, name, *part));
    }
  });
}

// A wrong entry or count may be gone at the end of the run, with its index or its version.
void DerivedState::Impl::CheckStoredIndexes(NodeId id, const cluster::Node& node) {
  if (!node.ready() || node.memory().installs_snapshot || world_.Corrupted(id)) return;
  const QuietEngine engine(world_, id);
  const auto faults = FindIndexFaults(*engine, world_.options().shards, /*mid_commit=*/false);
  if (!faults.ok()) return;
  for (const IndexFault& fault : *faults) {
    // The replicas of one node are not those of one moment.
    if (fault.kind != IndexFault::Kind::kConstraint) Report(id, fault.violation);
  }
}

MaybeViolation DerivedState::Impl::AfterEvent() {
  ++credit_;
  ++span_credit_;
  ++events_since_audit_;
  const ActorId actor = world_.loop().last_ran();
  cluster::Node* const node = IsNodeActor(actor) ? Running(NodeOf(actor)) : nullptr;
  if (node == nullptr) return violation_;
  const NodeId id = NodeOf(actor);
  Watched& watched = Watch(id, *node);
  FollowMeta(id, *node, watched);
  if (world_.now() < watched.next_check) return violation_;
  watched.next_check = world_.now() + kCheckPeriod;
  const bool audits = events_since_audit_ >= kEventsPerAuditMin + kEventsPerVersion * versions_;
  Check(id, *node, watched, audits);
  if (audits) {
    events_since_audit_ = 0;
    CheckStoredIndexes(id, *node);
  }
  return violation_;
}

MaybeViolation DerivedState::Impl::CheckAll() {
  for (uint32_t n = 0; n < nodes_.size(); ++n) {
    const NodeId id(n);
    if (cluster::Node* const node = Running(id)) Check(id, *node, Watch(id, *node), /*all=*/true);
  }
  return violation_;
}

DerivedState::DerivedState(World& world) : impl_(std::make_unique<Impl>(world)) {}
DerivedState::~DerivedState() = default;
MaybeViolation DerivedState::AfterEvent() { return impl_->AfterEvent(); }
MaybeViolation DerivedState::CheckAll() { return impl_->CheckAll(); }

}  // namespace graphdb::sim
