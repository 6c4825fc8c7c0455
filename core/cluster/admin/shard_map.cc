// The jobs behind `shard map` and `shard map validate`.
#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cluster/admin/jobs.h"
#include "core/cluster/admin/member_names.h"
#include "core/shard/meta_members.h"
#include "core/shard/shard_state_machine.h"

namespace graphdb::cluster::admin {
namespace {

raft::MemberSet ReportedVoters(const v1::MetaStateView& state, uint32_t shard) {
  raft::MemberSet voters;
  if (!shard::HasTopology(state)) return voters;
  for (const v1::Replica& voter : state.replicas(static_cast<int>(shard)).voters()) {
    voters[ReplicaId(voter.store())] = NodeId(voter.node());
  }
  return voters;
}

v1::ShardMap Describe(const control::Context& context, const v1::MetaStateView& state) {
  const v1::MetaShardMap& meta = state.map();
  v1::ShardMap map;
  map.set_epoch(meta.epoch());
  for (const v1::MetaShard& shard : meta.shards()) {
    v1::ShardInfo* info = map.add_shards();
    info->set_shard(shard.shard());
    info->set_epoch(shard.epoch());
    *info->mutable_slots() = shard.slots();
    const ShardId id(static_cast<uint16_t>(shard.shard()));
    info->set_leader(context.NodeName(context.host.LeaderOf(id)));
    const GroupHost* group = context.host.Group(id);
    const bool current = group != nullptr && group->running() &&
                         group->applied().index > LogIndex(0) &&
                         (group->leader_node() != kNoNode || !shard::HasTopology(state));
    AddMemberNames(context,
                   current ? group->raft()->config().voters : ReportedVoters(state, shard.shard()),
                   info->mutable_replicas());
  }
  return map;
}

std::string Ownership(const v1::ShardInfo& shard) {
  const auto range = [](std::string* out, const v1::SlotRange& slots) {
    absl::StrAppend(out, slots.first(), "-", slots.last());
  };
  return absl::StrCat("slots ", absl::StrJoin(shard.slots(), ",", range), " at epoch ",
                      shard.epoch());
}

// `holder` names whose view `seen` is. If `node` is set, only the shards that it holds must be
// there.
void Compare(const std::string& holder, const v1::ShardMap& seen, const std::string& node,
             v1::ShardMapCheck* check) {
  for (const v1::ShardInfo& expected : check->map().shards()) {
    const auto found =
        std::find_if(seen.shards().begin(), seen.shards().end(),
                     [&](const v1::ShardInfo& shard) { return shard.shard() == expected.shard(); });
    if (found == seen.shards().end()) {
      const auto& replicas = expected.replicas();
      if (!node.empty() && std::count(replicas.begin(), replicas.end(), node) == 0) continue;
      check->add_problems(absl::StrCat("shard ", expected.shard(), " is missing from ", holder));
    } else if (Ownership(*found) != Ownership(expected)) {
      check->add_problems(absl::StrCat("shard ", expected.shard(), " has ", Ownership(*found),
                                       " in ", holder, "; expected ", Ownership(expected)));
    }
  }
}

}  // namespace

absl::StatusOr<v1::NodeShardMap> OwnShardMap(const control::Context& context) {
  v1::NodeShardMap own;
  *own.mutable_meta() = Describe(context, context.host.Meta());
  for (uint16_t shard = 0; shard < context.options.num_shards; ++shard) {
    GRAPHDB_ASSIGN_OR_RETURN(const shard::ShardStateView state,
                             shard::LoadShardState(ShardId(shard), context.env.kv));
    if (state.epoch.value() == 0) continue;
    v1::ShardInfo* const info = own.mutable_replicas()->add_shards();
    info->set_shard(shard);
    info->set_epoch(state.epoch.value());
    for (const storage::SlotRange& slots : state.slots.ranges()) {
      v1::SlotRange* const range = info->add_slots();
      range->set_first(slots.first.value());
      range->set_last(slots.last.value());
    }
  }
  return own;
}

control::JobResult ShardMap(control::JobRef job) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await job->context.MetaState());
  v1::ClientResponse response;
  *response.mutable_admin()->mutable_shard_map() = Describe(job->context, meta);
  co_return response;
}

control::JobResult CheckShardMap(control::JobRef job) {
  const control::Context& context = job->context;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  v1::ClientResponse response;
  v1::ShardMapCheck* const check = response.mutable_admin()->mutable_shard_map_check();
  *check->mutable_map() = Describe(context, meta);
  const absl::Status covered = shard::ShardMap::FromProto(meta.map()).status();
  if (!covered.ok()) check->add_problems(std::string(covered.message()));
  for (const v1::ShardInfo& shard : check->map().shards()) {
    if (shard.leader().empty()) {
      check->add_problems(absl::StrCat("shard ", shard.shard(), " has no leader"));
    }
  }
  v1::NodeRequest request;
  request.mutable_shard_map();
  std::vector<Completion<control::NodeAnswer>> answers =
      context.AskAll(request, control::kAskNodeFor);
  for (uint32_t i = 0; i < answers.size(); ++i) {
    const std::string name = context.NodeName(NodeId(i));
    const control::NodeAnswer answer = co_await answers[i];
    if (context.options.peers[i].removed) continue;
    if (!answer.ok()) {
      check->add_nodes_unreachable(name);
      continue;
    }
    check->add_nodes_checked(name);
    Compare(absl::StrCat("the shard map of ", name), answer->shard_map().meta(), "", check);
    Compare(absl::StrCat("the replicas of ", name), answer->shard_map().replicas(),
            shard::HasTopology(meta) ? name : "", check);
  }
  co_return response;
}

}  // namespace graphdb::cluster::admin
