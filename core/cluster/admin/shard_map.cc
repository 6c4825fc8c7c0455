// The jobs behind `shard map` and `shard map validate`.
#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cluster/admin/jobs.h"
#include "core/cluster/admin/member_names.h"
#include "core/shard/shard_state_machine.h"

namespace graphdb::cluster::admin {
namespace {

v1::ShardMap Describe(const Context& context, const v1::MetaShardMap& meta) {
  v1::ShardMap map;
  map.set_epoch(meta.epoch());
  for (const v1::MetaShard& shard : meta.shards()) {
    v1::ShardInfo* info = map.add_shards();
    info->set_shard(shard.shard());
    info->set_epoch(shard.epoch());
    *info->mutable_slots() = shard.slots();
    const GroupHost* group = context.host.Group(ShardId(static_cast<uint16_t>(shard.shard())));
    if (group == nullptr || !group->running()) continue;
    info->set_leader(context.NodeName(group->leader_node()));
    AddMemberNames(context, group->raft()->config().voters, info->mutable_replicas());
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

// `holder` names whose view `seen` is.
void Compare(const std::string& holder, const v1::ShardMap& seen, v1::ShardMapCheck* check) {
  for (const v1::ShardInfo& expected : check->map().shards()) {
    const auto found =
        std::find_if(seen.shards().begin(), seen.shards().end(),
                     [&](const v1::ShardInfo& shard) { return shard.shard() == expected.shard(); });
    if (found == seen.shards().end()) {
      check->add_problems(absl::StrCat("shard ", expected.shard(), " is missing from ", holder));
    } else if (Ownership(*found) != Ownership(expected)) {
      check->add_problems(absl::StrCat("shard ", expected.shard(), " has ", Ownership(*found),
                                       " in ", holder, "; expected ", Ownership(expected)));
    }
  }
}

}  // namespace

absl::StatusOr<v1::NodeShardMap> OwnShardMap(const Context& context) {
  v1::NodeShardMap own;
  *own.mutable_meta() = Describe(context, context.host.Meta().map());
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

JobResult ShardMap(JobRef job) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await job->context.MetaState());
  v1::ClientResponse response;
  *response.mutable_admin()->mutable_shard_map() = Describe(job->context, meta.map());
  co_return response;
}

JobResult CheckShardMap(JobRef job) {
  const Context& context = job->context;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  v1::ClientResponse response;
  v1::ShardMapCheck* const check = response.mutable_admin()->mutable_shard_map_check();
  *check->mutable_map() = Describe(context, meta.map());
  const absl::Status covered = shard::ShardMap::FromProto(meta.map()).status();
  if (!covered.ok()) check->add_problems(std::string(covered.message()));
  for (const v1::ShardInfo& shard : check->map().shards()) {
    if (shard.leader().empty()) {
      check->add_problems(absl::StrCat("shard ", shard.shard(), " has no leader"));
    }
  }
  v1::NodeRequest request;
  request.mutable_shard_map();
  std::vector<Completion<NodeAnswer>> answers = context.AskAll(request, kAskNodeFor);
  for (uint32_t i = 0; i < answers.size(); ++i) {
    const std::string name = context.NodeName(NodeId(i));
    const NodeAnswer answer = co_await answers[i];
    if (!answer.ok()) {
      check->add_nodes_unreachable(name);
      continue;
    }
    check->add_nodes_checked(name);
    Compare(absl::StrCat("the shard map of ", name), answer->shard_map().meta(), check);
    Compare(absl::StrCat("the replicas of ", name), answer->shard_map().replicas(), check);
  }
  co_return response;
}

}  // namespace graphdb::cluster::admin
