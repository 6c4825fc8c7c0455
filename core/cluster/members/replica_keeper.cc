#include "core/cluster/members/replica_keeper.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/group_text.h"
#include "core/base/mutant.h"
#include "core/cluster/topology/placement.h"

namespace graphdb::cluster {
namespace {

v1::ReplicaReport ReportOf(const GroupHost& host) {
  const AppliedRecord& applied = host.applied();
  v1::ReplicaReport report;
  report.set_shard(host.group().value());
  report.set_config_epoch(applied.config.epoch.value());
  report.set_applied_index(applied.index.value());
  report.set_applied_term(applied.term.value());
  AddReplicas(applied.config.voters, report.mutable_voters());
  AddReplicas(applied.config.learners, report.mutable_learners());
  return report;
}

bool HasConfigAfter(const raft::Group& raft, LogIndex epoch) {
  if (raft.config().epoch > epoch) return true;
  const raft::EntryLog& log = raft.log();
  for (LogIndex i = std::max(epoch.Next(), log.first_index()); i <= log.last_index();
       i = i.Next()) {
    if (log.At(i).kind == raft::EntryKind::kConfig) return true;
  }
  return false;
}

}  // namespace

void ReplicaKeeper::ResumeDeletions() {
  const auto all = roster_.record().dropped();
  for (const v1::DroppedReplica& dropped : all) {
    if (dropped.cleared()) continue;
    GRAPHDB_COVER("members.deletion_resumed");
    Erase(dropped);
  }
}

void ReplicaKeeper::Tick() {
  if (!HasTopology(groups_.meta())) return;
  std::vector<v1::ReplicaReport> reports;
  std::vector<ShardId> obsolete;
  groups_.VisitHosts([&](const GroupHost& host) {
    if (host.group() == kMetaGroup || !host.running()) return;
    if (IsReportDue(host)) reports.push_back(ReportOf(host));
    if (IsObsolete(host)) obsolete.push_back(host.group());
  });
  for (const ShardId shard : obsolete) Drop(shard);
  if (reports.empty() || std::exchange(reporting_, true)) return;
  Spawn(Report(std::move(reports)), [this] { reporting_ = false; });
}

bool ReplicaKeeper::IsReportDue(const GroupHost& host) {
  const raft::Config& config = host.applied().config;
  if (!host.is_leader() || config.joint() || host.applied().term != host.raft()->term()) {
    return false;
  }
  const v1::ReplicaReport& known = groups_.meta().replicas(host.group().value());
  if (known.voters_size() > 0 && known.config_epoch() == config.epoch.value()) return false;
  const Instant now = env_.clock.Monotonic();
  Sighting& seen = configs_.emplace(host.group(), Sighting{config.epoch, now}).first->second;
  if (seen.epoch != config.epoch) seen = {config.epoch, now};
  return now - seen.since >= kReportAfter;
}

Task<void> ReplicaKeeper::Report(std::vector<v1::ReplicaReport> reports) {
  for (v1::ReplicaReport& report : reports) {
    v1::MetaRequest request;
    *request.mutable_report_replicas() = std::move(report);
    const absl::StatusOr<v1::MetaResponse> answer = co_await router_.AskMeta(std::move(request));
    if (!answer.ok()) co_return;
  }
}

bool ReplicaKeeper::IsObsolete(const GroupHost& host) const {
  if (host.leader_node() != kNoNode || !host.MayBeDeleted()) return false;
  const v1::MetaStateView& meta = groups_.meta();
  const uint64_t store = groups_.store().value();
  if (Wanted(host.group(), meta).Contains(ReplicaId(store))) return false;
  if (GRAPHDB_MUTANT("rule-P2.delete-when-reported")) return true;
  const v1::ReplicaReport& report = meta.replicas(host.group().value());
  const auto is_ours = [store](const v1::Replica& replica) { return replica.store() == store; };
  return report.voters_size() > 0 && absl::c_none_of(report.voters(), is_ours) &&
         absl::c_none_of(report.learners(), is_ours) &&
         !HasConfigAfter(*host.raft(), LogIndex(report.config_epoch()));
}

void ReplicaKeeper::Drop(ShardId shard) {
  GRAPHDB_COVER("members.replica_deleted");
  const GroupHost& host = *groups_.Find(shard);
  const v1::ReplicaReport& report = groups_.meta().replicas(shard.value());
  v1::DroppedReplica dropped;
  dropped.set_shard(shard.value());
  dropped.set_term(host.raft()->term().value());
  dropped.set_vote(host.raft()->vote().value());
  dropped.set_floor_index(std::max(report.applied_index(), host.applied().index.value()));
  dropped.set_floor_term(std::max(report.applied_term(), host.applied().term.value()));
  env_.log.Log(env::LogLevel::kInfo, "cluster",
               absl::StrCat(GroupText(shard), " has moved away; deleting this node's replica"));
  groups_.Stop(shard);
  roster_.PutDropped(dropped, [this, dropped] { Erase(dropped); });
}

void ReplicaKeeper::Erase(const v1::DroppedReplica& dropped) {
  const ShardId shard(static_cast<uint16_t>(dropped.shard()));
  groups_.Erase(shard, LogIndex(dropped.floor_index()), [this, shard, cleared = dropped]() mutable {
    cleared.set_cleared(true);
    roster_.PutDropped(cleared, [this, shard] { groups_.Reopen(shard); });
  });
}

}  // namespace graphdb::cluster
