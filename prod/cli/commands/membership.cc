#include "prod/cli/commands/membership.h"

#include <chrono>
#include <thread>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "nlohmann/json.hpp"
#include "prod/cli/commands/health.h"
#include "prod/cli/period.h"
#include "prod/cli/table.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;
using Clock = std::chrono::steady_clock;

constexpr auto kPollEvery = std::chrono::milliseconds(100);
constexpr auto kReportEvery = std::chrono::seconds(5);
constexpr Duration kExplainWithin = Duration::Seconds(3);

std::string StateText(const v1::MemberInfo& member) {
  return absl::AsciiStrToLower(v1::MemberInfo::State_Name(member.state()));
}

int64_t Unsettled(const v1::MembershipState& state) {
  return absl::c_count_if(state.shards(),
                          [](const v1::ShardPlacement& shard) { return !shard.settled(); });
}

Json OrNull(const std::string& text) { return text.empty() ? Json() : Json(text); }

Json MovesJson(const google::protobuf::RepeatedPtrField<v1::ReplicaMove>& moves) {
  Json out = Json::array();
  for (const v1::ReplicaMove& move : moves) {
    out.push_back(
        {{"shard", move.shard()}, {"from", OrNull(move.from())}, {"to", OrNull(move.to())}});
  }
  return out;
}

// Empty while automatic repair is disabled and has left no node drained.
std::string RepairText(const v1::MembershipState& state) {
  std::string text;
  if (state.repair_after_ms() != 0) {
    text = absl::StrCat("Automatic repair: after a node has been down for ",
                        PeriodText(state.repair_after_ms()), "\n");
  }
  for (const v1::MemberInfo& node : state.nodes()) {
    if (!node.drained_by_repair()) continue;
    absl::StrAppend(&text, node.name(), " was drained by automatic repair, until it returns\n");
  }
  return text;
}

std::string ProgressText(const v1::MembershipState& state) {
  std::string text = absl::StrCat(state.shards_size() - Unsettled(state), " of ",
                                  CountText(state.shards_size(), "shard"), " in place");
  for (const v1::MemberInfo& node : state.nodes()) {
    if (node.state() == v1::MemberInfo::JOINING || node.state() == v1::MemberInfo::REPLACING) {
      absl::StrAppend(&text, "; ", node.name(), " has not been started");
    }
  }
  return text;
}

}  // namespace

const v1::MemberInfo* FindMember(const v1::MembershipState& state, const std::string& name) {
  const auto found = absl::c_find_if(
      state.nodes(), [&name](const v1::MemberInfo& node) { return node.name() == name; });
  return found == state.nodes().end() ? nullptr : &*found;
}

bool IsSettled(const v1::MembershipState& state) { return Unsettled(state) == 0; }

Json MembersJson(const v1::MembershipState& state) {
  Json out = {
      {"replication_factor",
       state.replication_factor() == 0 ? Json() : Json(state.replication_factor())},
      {"settled", IsSettled(state)},
      {"changed", state.changed()},
      {"repair_after_ms", state.repair_after_ms() == 0 ? Json() : Json(state.repair_after_ms())},
      {"moves", MovesJson(state.moves())},
      {"leader_moves", MovesJson(state.leader_moves())},
      {"passed_over", List(state.passed_over())},
      {"nodes", Json::array()},
      {"shards", Json::array()}};
  for (const v1::MemberInfo& node : state.nodes()) {
    out["nodes"].push_back({{"node", node.name()},
                            {"state", StateText(node)},
                            {"raft_address", node.raft_address()},
                            {"client_address", node.client_address()},
                            {"replicas", node.replicas()},
                            {"target_replicas", node.target_replicas()},
                            {"preferred_leaders", node.preferred_leaders()},
                            {"zone", node.zone()},
                            {"drained_by_repair", node.drained_by_repair()}});
  }
  for (const v1::ShardPlacement& shard : state.shards()) {
    out["shards"].push_back({{"shard", shard.shard()},
                             {"settled", shard.settled()},
                             {"target", List(shard.target())},
                             {"voters", List(shard.voters())},
                             {"learners", List(shard.learners())}});
  }
  return out;
}

std::string MembersText(const v1::MembershipState& state, const LeaderCounts* leaders) {
  Table table({{"Node", 12},
               {"State", 9},
               {"Raft address"},
               {"Client address"},
               {"Replicas"},
               {"Leaders"}});
  for (const v1::MemberInfo& node : state.nodes()) {
    const bool moving = node.replicas() != node.target_replicas();
    table.AddRow(
        {node.name(), StateText(node), node.raft_address(), node.client_address(),
         absl::StrCat(node.replicas(), moving ? absl::StrCat(" -> ", node.target_replicas()) : ""),
         absl::StrCat(leaders != nullptr ? leaders->at(node.name()) : node.preferred_leaders())});
  }
  return absl::StrCat(
      table.ToString(), "Replication factor: ",
      state.replication_factor() == 0 ? "every node" : absl::StrCat(state.replication_factor()),
      "; ", ProgressText(state), "\n", RepairText(state));
}

absl::Status Membership::Send(const v1::MembershipRequest& request) {
  v1::AdminRequest whole;
  *whole.mutable_membership() = request;
  absl::StatusOr<v1::AdminResponse> answer = absl::UnavailableError("");
  while (!preferred_.empty()) {
    answer = preferred_.back()->Admin(whole);
    if (answer.ok() || absl::IsFailedPrecondition(answer.status())) break;
    preferred_.pop_back();
  }
  if (preferred_.empty()) answer = given_->Admin(whole);
  if (!answer.ok()) return answer.status();
  v1::MembershipState earlier = std::exchange(state_, answer->membership());
  state_.set_changed(state_.changed() || earlier.changed());
  state_.mutable_moves()->MergeFrom(earlier.moves());
  state_.mutable_leader_moves()->MergeFrom(earlier.leader_moves());
  state_.mutable_passed_over()->MergeFrom(earlier.passed_over());
  return absl::OkStatus();
}

void Membership::ExplainObstacles() {
  if (for_status_ == nullptr)
    for_status_ = call_->Connect({.timeout = kExplainWithin, .number = 1});
  if (for_status_ == nullptr) return;
  v1::AdminRequest request;
  request.mutable_cluster_status();
  const absl::StatusOr<v1::AdminResponse> answer = for_status_->Admin(request);
  if (!answer.ok()) return;
  for (const std::string& line : HealthLines(answer->cluster_status().health())) {
    PrintError(line, call_->console());
  }
}

ExitCode Membership::Ask(const v1::MembershipRequest& request) {
  if (given_ == nullptr) given_ = call_->Connect();
  if (given_ == nullptr) return kUsage;
  const int known = state_.passed_over_size();
  const ExitCode code = Report(Send(request), call_->console());
  if (code == kUnavailable) ExplainObstacles();
  if (state_.passed_over_size() > known) {
    PrintError(
        "nodes that are down receive no replicas: " + absl::StrJoin(state_.passed_over(), ", "),
        call_->console());
  }
  return code;
}

ExitCode Membership::List() {
  v1::MembershipRequest request;
  request.set_list(true);
  return Ask(request);
}

void Membership::Avoid(const std::string& name) {
  for (const v1::MemberInfo& node : state_.nodes()) {
    if (node.name() == name || node.state() != v1::MemberInfo::ACTIVE) continue;
    client::Client* const client =
        call_->Connect({.only_node = node.client_address(), .number = 1});
    if (client != nullptr) preferred_.push_back(client);
  }
}

ExitCode Membership::Wait(absl::FunctionRef<bool(const v1::MembershipState&)> done) {
  const Clock::time_point begun = Clock::now();
  Clock::time_point reported = begun;
  const Console& console = call_->console();
  v1::MembershipRequest request;
  request.set_list(true);
  while (!done(state_)) {
    const std::optional<int64_t> limit = call_->flags().timeout_s;
    if (limit.has_value() && Clock::now() - begun >= std::chrono::seconds(*limit)) {
      ExplainObstacles();
      return Fail(kUnavailable,
                  absl::StrCat("stopped waiting after ", *limit, " s with ", ProgressText(state_),
                               "; the cluster continues, and the command can be repeated"),
                  console);
    }
    if (Clock::now() - reported >= kReportEvery) {
      PrintError("waiting: " + ProgressText(state_), console);
      ExplainObstacles();
      reported = Clock::now();
    }
    std::this_thread::sleep_for(kPollEvery);
    if (const absl::Status listed = Send(request); !listed.ok()) {
      ExplainObstacles();
      return Fail(prod::ExitCodeOfAnswer(listed),
                  absl::StrCat("stopped waiting, but the cluster continues: ", listed.message()),
                  console);
    }
  }
  return kOk;
}

ExitCode Membership::Print(const std::string& text) const {
  if (call_->json()) {
    PrintJson(MembersJson(state_), call_->console());
  } else {
    call_->console().out << text;
  }
  return kOk;
}

ExitCode Membership::PrintWithLeaders() const {
  v1::AdminRequest request;
  request.mutable_cluster_status();
  const absl::StatusOr<v1::AdminResponse> answer = given_->Admin(request);
  if (!answer.ok()) return Report(answer.status(), call_->console());
  LeaderCounts leaders;
  for (const v1::MemberInfo& node : state_.nodes()) leaders[node.name()] = 0;
  for (const v1::NodeStatus& node : answer->cluster_status().nodes()) {
    leaders[node.name()] = static_cast<uint32_t>(node.shards_led_size());
  }
  if (!call_->json()) return Print(MembersText(state_, &leaders));
  Json json = MembersJson(state_);
  for (Json& node : json["nodes"]) node["leaders"] = leaders.at(node["node"].get<std::string>());
  PrintJson(json, call_->console());
  return kOk;
}

}  // namespace graphdb::cli
