#include "sim/procedures/live/trials/scripted_node.h"

#include <algorithm>
#include <cstdlib>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/cluster/live/side.h"

namespace graphdb::sim::jobs {
namespace {

constexpr Duration kScriptedDelay = Duration::Microseconds(200);
constexpr int kScriptedEventsMax = 100'000;

template <typename Message>
Message ParsedAs(const std::string& bytes) {
  Message message;
  GRAPHDB_CHECK(message.ParseFromString(bytes));
  return message;
}

template <typename Cell>
bool PutIfNext(const Cell& offered, Cell* stored) {
  if (offered.revision() != stored->revision() + 1) return false;
  *stored = offered;
  return true;
}

// A shard that is abandoned keeps its stream, and a follower also its mode.
bool AdoptRole(v1::LiveRole wanted, v1::LiveRole* role) {
  if (wanted.migration_id() != role->migration_id() && role->mode() != v1::LIVE_NONE) return false;
  if (wanted.epoch() <= role->epoch()) return wanted.epoch() == role->epoch();
  if (wanted.abandoned() && wanted.mode() == v1::LIVE_FENCED) {
    if (role->mode() == v1::LIVE_FOLLOWER) wanted.set_mode(v1::LIVE_FOLLOWER);
    wanted.set_stream(role->stream());
  }
  *role = std::move(wanted);
  return true;
}

// Returns false if the shard refuses the entry.
bool ApplyToScript(const v1::ShardControl& control, v1::ShardControlReply* shard) {
  auto& holds = *shard->mutable_holds();
  const auto find = [&holds](const std::string& id) {
    return absl::c_find_if(holds, [&id](const v1::ShardHold& hold) { return hold.id() == id; });
  };
  const auto follows = [&role = shard->live().role()](uint64_t stream) {
    return role.mode() == v1::LIVE_FOLLOWER && role.stream() == stream && !role.abandoned();
  };
  if (control.has_apply_copy()) return follows(control.apply_copy().stream());
  if (control.has_take_hold()) {
    const v1::TakeHold& take = control.take_hold();
    const bool serves = shard->live().role().mode() <= v1::LIVE_PRIMARY;
    if (take.hold().keeps_changes() && !serves && !follows(take.follows_stream())) return false;
    v1::ShardHold& hold = *holds.Add() = take.hold();
    hold.set_first_change(shard->next_change());
    hold.set_bytes_at_start(shard->change_bytes());
  } else if (control.has_renew_hold()) {
    return find(control.renew_hold().id()) != holds.end();
  } else if (control.has_release_hold()) {
    const auto hold = find(control.release_hold().id());
    if (hold == holds.end()) return false;
    holds.erase(hold);
  } else if (control.has_advance_hold()) {
    const auto hold = find(control.advance_hold().id());
    if (hold == holds.end()) return false;
    hold->set_changes_above(
        std::max(hold->changes_above(), control.advance_hold().changes_above()));
  } else if (control.has_live_role()) {
    return AdoptRole(control.live_role().role(), shard->mutable_live()->mutable_role());
  } else if (control.has_schema() && control.schema().revision() > shard->schema().revision()) {
    *shard->mutable_schema() = control.schema();
  }
  shard->set_resolved(
      std::max({shard->resolved(), control.close(), control.close_stream().close()}));
  return true;
}

}  // namespace

ScriptedNode::ScriptedNode(EventLoop& loop, uint32_t number, uint16_t num_shards)
    : shards(num_shards),
      loop_(loop),
      map_(shard::ShardMap::Equal(num_shards)),
      scheduler_(loop, clock_, loop.Begin(NodeActor(NodeId(number)))) {
  options.self = NodeId(0);
  options.num_shards = num_shards;
  for (const char* name : {"first", "second", "third"}) {
    options.peers.push_back({name, "", absl::StrCat(name, ":", number)});
  }
  identity.cluster_id = std::string(cluster::kClusterIdBytes, static_cast<char>('a' + number));
  identity.starts = 1;
  meta.set_cluster_id(identity.cluster_id);
  SetVersion(shard::kNewestClusterVersion);
}

cluster::control::JobRef ScriptedNode::NewJob(v1::AdminRequest request) const {
  return std::make_shared<cluster::control::Job>(
      cluster::control::Job{context_, std::move(request), {}});
}

std::string ScriptedNode::cluster_id() const { return absl::BytesToHexString(identity.cluster_id); }

void ScriptedNode::SetVersion(uint32_t version) {
  meta.set_cluster_version(version);
  for (v1::ShardControlReply& shard : shards) shard.set_cluster_version(version);
}

void ScriptedNode::SetRole(const v1::LiveRole& role) {
  for (v1::ShardControlReply& shard : shards) *shard.mutable_live()->mutable_role() = role;
}

void ScriptedNode::LinkTo(ScriptedNode& other) {
  on_call = [&other](const std::string&, const v1::ClientRequest& request, CallReply reply) {
    Spawn(cluster::live::ServeLink(other.NewJob(request.admin())),
          [reply = std::move(reply)](const absl::StatusOr<v1::ClientResponse>& result) {
            reply(result.ok() ? *result
                              : cluster::ErrorResponse(result.status().code(), v1::REASON_NONE,
                                                       std::string(result.status().message())));
          });
  };
}

void ScriptedNode::After(Duration delay, env::Scheduler::Callback action) {
  scheduler_.After(delay, "scripted", std::move(action));
}

void ScriptedNode::RunUntil(absl::FunctionRef<bool()> condition) {
  for (int events = 0; !condition(); ++events) {
    GRAPHDB_CHECK(events < kScriptedEventsMax && loop_.RunOne())
        << "a job on a scripted node does not end";
  }
}

bool ScriptedNode::Within(Duration time, absl::FunctionRef<bool()> condition) {
  constexpr Duration kStep = Duration::Milliseconds(50);
  const Duration end = loop_.now() + time;
  while (!condition() && loop_.now() < end) Pass(kStep);
  return condition();
}

void ScriptedNode::Settle() {
  for (int events = 0; loop_.RunOne(); ++events) {
    GRAPHDB_CHECK_LT(events, kScriptedEventsMax) << "a job on a scripted node does not end";
  }
}

v1::MetaResponse ScriptedNode::ServeMeta(const v1::MetaRequest& request) {
  v1::MetaResponse response;
  if (Fails()) {
    response.set_status(v1::SHARD_STALE_EPOCH);
    return response;
  }
  if (before_meta) before_meta(request);
  if (request.has_get_timestamps()) {
    response.mutable_timestamps()->set_first(last_timestamp + 1);
    last_timestamp += request.get_timestamps().count();
    return response;
  }
  if (request.has_find_marks()) {
    *response.mutable_marks() = marks;
    if (marks.last_timestamp() == 0) response.mutable_marks()->set_last_timestamp(last_timestamp);
    return response;
  }
  if (request.has_raise_allocators()) {
    last_timestamp = std::max(last_timestamp, request.raise_allocators().timestamp());
    meta.set_id_floor(std::max(meta.id_floor(), request.raise_allocators().id()));
  } else if (request.has_put_live()) {
    const bool stored = PutIfNext(request.put_live().cell(), meta.mutable_live());
    if (stored && request.put_live().forget_copy()) meta.clear_copy();
  } else if (request.has_put_feed()) {
    PutIfNext(request.put_feed(), meta.mutable_feed());
  } else if (request.has_put_schema()) {
    PutIfNext(request.put_schema().schema(), meta.mutable_schema());
  }
  *response.mutable_state() = meta;
  return response;
}

v1::ShardResponse ScriptedNode::ServeShard(uint16_t number, const v1::ShardRequest& request) {
  v1::ShardResponse response;
  if (Fails()) down_until_[number] = loop_.now() + kOutage;
  if (loop_.now() < down_until_[number]) {
    response.set_status(v1::SHARD_NOT_LEADER);
    return response;
  }
  if (!request.has_control()) {
    if (on_read) return on_read(number, request);
    response.mutable_read()->add_ranges();
    return response;
  }
  if (shards[number].cluster_version() == shard::kFirstClusterVersion) {
    response.set_status(number == 0 ? v1::SHARD_INVALID : v1::SHARD_OLD_VERSION);
    return response;
  }
  const v1::ShardControl& control = request.control();
  v1::ShardControlReply& shard = shards[number];
  const bool acts = control.action_case() != v1::ShardControl::ACTION_NOT_SET;
  const bool accepted = (!accepts || accepts(number, control)) && ApplyToScript(control, &shard);
  if (accepted && acts) applied.emplace_back(number, control);
  shard.set_applied_index(shard.applied_index() + 1);
  *response.mutable_control() = shard;
  response.mutable_control()->set_refused(!accepted);
  return response;
}

void ScriptedNode::Serve(NodeId node, ShardId group, const std::string& body, RpcReply reply) {
  if (group == kMetaGroup) {
    return reply({.body = ServeMeta(ParsedAs<v1::MetaRequest>(body)).SerializeAsString()});
  }
  if (group != cluster::kNodeGroup) {
    const auto request = ParsedAs<v1::ShardRequest>(body);
    return reply({.body = ServeShard(group.value(), request).SerializeAsString()});
  }
  on_node(node, ParsedAs<v1::NodeRequest>(body),
          [shared = std::make_shared<RpcReply>(std::move(reply))](const v1::NodeResponse& answer) {
            (*shared)({.body = answer.SerializeAsString()});
          });
}

void ScriptedNode::ServeLocally(ShardId group, std::string body, RpcReply reply) {
  After(kScriptedDelay, [this, group, body = std::move(body), reply = std::move(reply)]() mutable {
    Serve(options.self, group, body, std::move(reply));
  });
}

// A message to a peer comes back as if that peer had sent it, so this node also answers for it.
void ScriptedNode::Send(NodeId to, std::string message) {
  After(kScriptedDelay, [this, to, message = std::move(message)] { link_.OnMessage(to, message); });
}

void ScriptedNode::OnRequest(NodeId from, StoreId, cluster::RpcRequest request) {
  Serve(from, request.group, request.body,
        [this, from, id = request.id](cluster::RpcResponse response) {
          response.id = id;
          link_.Respond(from, std::move(response));
        });
}

void ScriptedNode::Call(env::RemoteCall call) {
  const auto shared = std::make_shared<env::RemoteCall>(std::move(call));
  const CallReply reply = [shared](std::optional<v1::ClientResponse> response) {
    if (!response) return shared->on_end(absl::UnavailableError("connection refused"), false);
    response->set_last(true);
    shared->on_response(response->SerializeAsString());
    shared->on_end(absl::OkStatus(), /*sent=*/true);
  };
  After(kScriptedDelay, [this, shared, reply] {
    on_call(shared->address, ParsedAs<v1::ClientRequest>(shared->request), reply);
  });
}

const std::string* ScriptedNode::AnnouncedRole(ShardId shard) const {
  announced_ = shards[shard.value()].live().role().SerializeAsString();
  return &announced_;
}

}  // namespace graphdb::sim::jobs
