#include "sim/cluster_trials/job_trial.h"

#include <cstdlib>
#include <memory>

#include "absl/strings/str_join.h"
#include "core/base/check.h"
#include "core/cluster/admin/command_table.h"
#include "core/shard/meta_members.h"
#include "sim/client/operator.h"

namespace graphdb::sim {
namespace {

template <typename Message>
Message Parsed(const std::string& bytes) {
  Message message;
  GRAPHDB_CHECK(message.ParseFromString(bytes));
  return message;
}

}  // namespace

JobTrial::JobTrial(Random& rng, bool plain)
    : ClusterTrial(rng), meta_(rng, plain), node_(rng.Next(), meta_.size()) {
  for (uint32_t node = 0; node < meta_.size(); ++node) {
    node_.options.peers[node].removed = meta_.member(node).standing() == v1::Member::REMOVED;
  }
  node_.options.num_shards = static_cast<uint16_t>(meta_.shards());
  node_.identity.record.set_cluster_key(meta_.state.cluster_key());
  node_.on_send = [this](uint32_t to, const v1::PeerMessage& sent) { OnSent(to, sent.request()); };
}

txn::TransactionManager& JobTrial::transactions() { std::abort(); }

std::string JobTrial::Situation() const {
  return absl::StrCat("command: ", command_, "\n    answer: ", status_.ToString(), " ",
                      answer_.ShortDebugString(), "\n    down: ", absl::StrJoin(down_, ", "),
                      "\n    meta: ", meta_.state.ShortDebugString());
}

void JobTrial::DrawDownNodes(uint64_t cases) {
  down_ = meta_.Where(
      [&](uint32_t node) { return !meta_.HasJoined(node) || (node != 0 && OneIn(cases)); });
}

NodeNumbers JobTrial::Running() const {
  return Those(meta_.Listed(), [this](uint32_t node) { return !down_.contains(node); });
}

NodeId JobTrial::LeaderOf(ShardId group) const {
  const auto leader = leaders_.find(group);
  return leader == leaders_.end() ? NodeId(0) : leader->second;
}

bool JobTrial::Hears(NodeId node) const {
  return node.value() > 0 && node.value() < meta_.size() && !down_.contains(node.value()) &&
         !cut_.contains(node.value());
}

void JobTrial::Execute(const std::string& command) {
  command_ = command;
  const auto job = std::make_shared<cluster::control::Job>(cluster::control::Job{
      context_, AdminCommand(command).admin(), {nullptr, nullptr, caller_end_}});
  const auto result = Finish(cluster::admin::FindCommand(job->request)->run(job));
  status_ = result.has_value() ? result->status() : absl::InternalError("no answer");
  answer_ = status_.ok() ? (*result)->admin() : v1::AdminResponse();
}

void JobTrial::OnSent(uint32_t to, const v1::RpcRequest& request) {
  if (!Hears(NodeId(to))) return;
  const ShardId group(static_cast<uint16_t>(request.group()));
  uint32_t server = to;
  if (request.pass_on()) {
    server = group == cluster::kNodeGroup ? request.node() : LeaderOf(group).value();
  }
  if (server >= meta_.size() || down_.contains(server)) return;
  Serve(server, group, request.body(), [this, to, id = request.id()](cluster::RpcResponse answer) {
    v1::PeerMessage message;
    message.set_cluster_id(node_.identity.cluster_id);
    message.mutable_response()->set_id(id);
    message.mutable_response()->set_body(std::move(answer.body));
    node_.link.OnMessage(NodeId(to), message.SerializeAsString());
  });
}

void JobTrial::Serve(uint32_t node, ShardId group, const std::string& body, Respond respond) {
  answer_delay_ = Duration::Milliseconds(1);
  cluster::RpcResponse response;
  if (group == cluster::kNodeGroup) {
    const NodeAnswer answer = AnswerAsNode(node, Parsed<v1::NodeRequest>(body));
    if (!answer.has_value()) return;
    response.body = answer->SerializeAsString();
  } else if (group == kMetaGroup) {
    response.body = AnswerAsMeta(Parsed<v1::MetaRequest>(body)).SerializeAsString();
  } else {
    response.body = AnswerAsShard(node, Parsed<v1::ShardRequest>(body)).SerializeAsString();
  }
  node_.scheduler.After(answer_delay_, "trial.answer",
                        [send = std::move(respond), answer = std::move(response)]() mutable {
                          send(std::move(answer));
                        });
}

JobTrial::NodeAnswer JobTrial::AnswerAsNode(uint32_t node, const v1::NodeRequest&) {
  v1::NodeResponse response;
  response.mutable_status()->set_name(NameOfNode(node));
  response.mutable_status()->set_store_id(meta_.StoreOf(node));
  return response;
}

v1::ShardResponse JobTrial::AnswerAsShard(uint32_t, const v1::ShardRequest&) {
  v1::ShardResponse response;
  response.mutable_control();
  return response;
}

v1::MetaResponse JobTrial::AnswerAsMeta(const v1::MetaRequest& request) {
  v1::MetaResponse response;
  v1::MetaStateView& state = meta_.state;
  if (request.has_get_timestamps()) {
    response.mutable_timestamps()->set_first(last_timestamp_ + 1);
    response.mutable_timestamps()->set_cluster_version(state.cluster_version());
    last_timestamp_ += request.get_timestamps().count();
    return response;
  }
  if (request.has_put_topology()) shard::ApplyTopology(request.put_topology(), &state);
  if (request.has_begin_history()) *state.mutable_history() = request.begin_history().history();
  if (request.put_users().revision() == state.users().revision() + 1) {
    *state.mutable_users() = request.put_users();
  }
  *response.mutable_state() = state;
  return response;
}

}  // namespace graphdb::sim
