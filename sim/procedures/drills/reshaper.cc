#include "sim/procedures/drills/reshaper.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "proto/peer.pb.h"
#include "sim/procedures/drills/health_oracle.h"
#include "sim/procedures/drills/membership_answers.h"
#include "sim/procedures/drills/stored_graph.h"

namespace graphdb::sim {
namespace {

constexpr Duration kPoll = Duration::Milliseconds(200);
// Long enough for every node to have told the others about its disk and its log.
constexpr Duration kNewsSpread = Duration::Seconds(3);
constexpr Duration kDeletionTime = Duration::Milliseconds(20);
constexpr uint32_t kMetaVotersMin = 5;  // of a cluster with more nodes
constexpr uint32_t kCopiesMin = 3;
constexpr char kForged[] = "this refusal is forged";

}  // namespace

Reshaper::Reshaper(Deployment& deployment)
    : deployment_(deployment),
      world_(deployment.outside()),
      rng_(StreamSeed(world_.options().seed, "reshaper", 0)) {}

void Reshaper::Start() {
  if (world_.options().reshape_mean == Duration() || world_.options().nodes < kCopiesMin) {
    return world_.SetReshaping(false);
  }
  Launch(Run());
}

void Reshaper::StartReplacing(NodeId node) {
  if (!running_) Launch(ReplaceOnce(node));
}

void Reshaper::Launch(Task<void> task) {
  running_ = true;
  if (!std::exchange(watches_, true)) {
    deployment_.stepper(Side::kCluster).AddOracle([this] { return Look(); });
  }
  world_.SetReshaping(true);
  Spawn(std::move(task), [this] {
    running_ = false;
    world_.SetReshaping(false);
  });
}

bool Reshaper::Finish() {
  const auto waited = deployment_.WaitFor(kFinishLimit, [this] { return !running_; });
  return waited == Deployment::Waited::kMet || deployment_.FailToProgress(Describe());
}

MaybeViolation Reshaper::Look() {
  for (uint32_t n = 0; running_ && n < world_.options().nodes; ++n) {
    if (absl::StrContains(world_.last_halt(NodeId(n)).reason.message(), kForged)) {
      Fail(NodeId(n), "was stopped by a sender without the cluster key");
    }
  }
  if (outdated_.has_value() && world_.Up(outdated_->first) &&
      world_.program(outdated_->first)->MemberStore() == outdated_->second) {
    world_.VisitReplicas(outdated_->first, [this](const ReplicaView&) {
      Fail(outdated_->first, "runs a replica from an older copy of its folders");
    });
  }
  if (running_ && only_moves_) CheckVoters();
  if (!running_) return violation_;
  CheckTerms();
  CheckDeletions();
  CheckRemoved();
  InterruptDeletions();
  return violation_;
}

bool Reshaper::Votes(NodeId node, ShardId group) const {
  const auto config = configs_.find(group);
  return config != configs_.end() && (config->second.second >> node.value() & 1) != 0;
}

// Rule P2. It uses the configs of the previous look, because the successor of a deleted replica may
// have been promoted since.
void Reshaper::CheckDeletions() {
  for (uint32_t n = 0; n < world_.options().nodes; ++n) {
    const NodeId node(n);
    world_.VisitReplicas(node, [&](const ReplicaView& view) {
      uint32_t& seen = generations_[{node, world_.incarnation(node), view.group}];
      const bool deleted = std::exchange(seen, view.generation) < view.generation;
      if (deleted && Votes(node, view.group)) {
        Fail(node, view.group,
             absl::StrCat("has deleted its replica of ", GroupName(view.group),
                          ", which still votes"));
      }
    });
  }
}

// A deletion takes a few writes, which a crash at a random time hardly ever meets.
void Reshaper::InterruptDeletions() {
  const ActorId actor = world_.loop().last_ran();
  if (!IsNodeActor(actor) || !world_.faults_on() || world_.options().plan.empty()) return;
  const NodeId node = NodeOf(actor);
  if (!world_.Up(node)) return;
  uint32_t replicas = 0;
  world_.VisitReplicas(node, [&replicas](const ReplicaView&) { ++replicas; });
  const uint32_t before = std::exchange(replicas_[{node, world_.incarnation(node)}], replicas);
  if (replicas >= before || rng_.Chance(1, 2)) return;
  Spawn(CrashSoon(node));
}

Task<void> Reshaper::CrashSoon(NodeId node) {
  FaultAction action;
  action.target.node = node;
  action.power = rng_.Chance(1, 2);
  for (const FaultKind kind : {FaultKind::kCrash, FaultKind::kRestart}) {
    co_await Sleep(rng_.UniformDuration(kDeletionTime));
    action.kind = kind;
    if (world_.faults_on()) world_.Apply(action);
  }
}

// Rule P1.
void Reshaper::CheckRemoved() {
  for (uint32_t n = 0; n < world_.options().nodes; ++n) {
    world_.VisitReplicas(NodeId(n), [this](const ReplicaView& view) {
      configs_[view.group] = std::max(configs_[view.group], {view.config_epoch, view.voting_nodes});
    });
  }
  if (!removed_.has_value()) return;
  for (const auto& [group, config] : configs_) {
    if (!Votes(*removed_, group)) continue;
    Fail(*removed_, group, absl::StrCat("has been removed, but still votes in ", GroupName(group)));
  }
}

// Rule P3. A restart may lose a term that was not durable yet, so each incarnation starts afresh.
void Reshaper::CheckTerms() {
  for (uint32_t n = 0; n < world_.options().nodes; ++n) {
    const NodeId node(n);
    world_.VisitReplicas(node, [&](const ReplicaView& view) {
      Term& highest = terms_[{node, world_.incarnation(node), view.group}];
      if (view.term < highest) {
        if (!violation_)
          violation_ =
              Mismatch("membership",
                       absl::StrCat("the term of ", NodeName(node), " in ", GroupName(view.group)),
                       AtLeast(highest.value()), view.term.value(),
                       {.nodes = {node}, .groups = {view.group}});
      }
      highest = std::max(highest, view.term);
    });
  }
}

void Reshaper::CheckVoters() {
  std::map<ShardId, std::tuple<LogIndex, uint32_t, NodeId>> newest;
  for (uint32_t n = 0; n < world_.options().nodes; ++n) {
    if (!world_.Up(NodeId(n))) return;
    bool started = false;
    world_.VisitReplicas(NodeId(n), [&](const ReplicaView& view) {
      started = true;
      newest[view.group] =
          std::max(newest[view.group], {view.config_epoch, view.voters, NodeId(n)});
    });
    if (!started) return;
  }
  for (const auto& [group, config] : newest) {
    const auto& [epoch, voters, node] = config;
    if (voters == 0 || voters >= kCopiesMin) continue;
    // Restarted replicas pass through old configs while they replay their logs (rule L1).
    if (epoch < configs_[group].first) continue;
    Fail(node, group,
         absl::StrCat("has a config of ", GroupName(group), " with only ", voters,
                      " voters during a move"));
  }
}

std::string Reshaper::Describe() const {
  return absl::StrCat("the operator is still waiting for this step: ", doing_,
                      "\n    last answer: ", sim::Describe(last_answer_));
}

void Reshaper::Note(std::string doing) {
  doing_ = std::move(doing);
  deployment_.SayStep(doing_);
}

void Reshaper::Fail(NodeId node, const std::string& what) {
  if (violation_) return;
  violation_ = Violation{"membership", absl::StrCat(NodeName(node), " ", what), {.nodes = {node}}};
}

void Reshaper::Fail(NodeId node, ShardId group, const std::string& what) {
  if (violation_) return;
  Fail(node, what);
  violation_->clue.groups = {group};
}

// --- The course of a run ------------------------------------------------------

Task<void> Reshaper::Run() {
  v1::ClientRequest request;
  request.mutable_admin()->mutable_cluster_status();
  (void)co_await List();
  const CallResult status = co_await Call(NodeId(world_.options().founder - 1), request);
  cluster_id_ = absl::HexStringToBytes(status.response.admin().cluster_status().cluster_id());
  while (world_.faults_on()) {
    // The end of the faults cuts a long pause short.
    const Duration due = world_.now() + rng_.UniformDuration(world_.options().reshape_mean * 2);
    while (world_.faults_on() && world_.now() < due) {
      co_await Sleep(std::min(due - world_.now(), kFinishLimit / 10));
    }
    if (world_.faults_on()) (void)co_await Step(CanLoseADisk());
  }
  co_await RegainShape();
}

Task<void> Reshaper::ReplaceOnce(NodeId node) {
  world_.config_changes(node).clears_bootstrap = true;
  for (;;) {  // ends when the cluster can do without the disk
    const bool replaced = co_await Replace(node, /*from_old_copy=*/false, /*at_once=*/true);
    if (replaced) break;
    co_await Sleep(kPoll);
  }
  (void)co_await AwaitSettled();
  while (!CanLoseADisk()) co_await Sleep(kPoll);
}

Task<bool> Reshaper::Step(bool may_destroy) {
  const uint64_t dice = rng_.Below(12);
  const NodeId node = DrawVictim();
  const v1::MembershipState state = co_await List();
  only_moves_ = only_moves_ || (IsSettled(state) && CanLoseADisk());
  if (dice < 4) co_return co_await Move(state);
  if (dice < 5) {
    const auto factor = static_cast<uint32_t>(rng_.Between(kCopiesMin, world_.options().nodes));
    co_return co_await Balance(factor);
  }
  if (dice < 6)
    co_return co_await Drain(state.nodes(static_cast<int>(DrawNode().value())).name(), false);
  if (dice < 8) co_return co_await Drain(state.nodes(static_cast<int>(node.value())).name(), true);
  // The operator of a migration does not expect its imports to be refused.
  if (dice < 9 && !world_.options().migration.has_value()) co_return co_await FillDisks();
  if (dice < 10 || !may_destroy || !IsSettled(state)) {
    Forge(DrawNode());
    co_return true;
  }
  co_return co_await Replace(node, IsCalm() && rng_.Chance(1, 2));
}

Task<void> Reshaper::RegainShape() {
  Note("wait for the moves to end");
  co_await AwaitDeletions(co_await AwaitSettled());
  if (rng_.Chance(1, 3) && !world_.options().migration.has_value()) co_await CheckRefusalOfWrites();
  if (rng_.Chance(1, 3)) (void)co_await Replace(DrawVictim(), /*from_old_copy=*/true);
  Note("give every node every shard");
  v1::MembershipRequest request;
  request.mutable_balance()->set_on_every_node(true);
  for (;;) {  // it is refused while a node is down
    const State everywhere = co_await Ask(request);
    if (everywhere.has_value()) break;
    co_await Sleep(kPoll);
  }
  (void)co_await AwaitSettled();
  while (!CanLoseADisk()) co_await Sleep(kPoll);
}

// --- Steps --------------------------------------------------------------------

Task<bool> Reshaper::Move(v1::MembershipState state) {
  const auto shard = static_cast<uint32_t>(rng_.Below(static_cast<uint64_t>(state.shards_size())));
  const auto& holders = state.shards(static_cast<int>(shard)).target();
  std::vector<std::string> others;
  for (const v1::MemberInfo& node : state.nodes()) {
    if (!absl::c_linear_search(holders, node.name())) others.push_back(node.name());
  }
  if (others.empty()) co_return co_await Balance(kCopiesMin);
  v1::MembershipRequest request;
  v1::ReplicaMove* const move = request.mutable_move();
  move->set_shard(shard);
  move->set_from(holders[static_cast<int>(rng_.Below(static_cast<uint64_t>(holders.size())))]);
  move->set_to(others[rng_.Below(others.size())]);
  Note(absl::StrCat("shard move ", shard, " from ", move->from(), " to ", move->to()));
  GRAPHDB_COVER("reshaper.move");
  co_return (co_await Ask(request)).has_value();
}

// With as many replicas as nodes, nothing could be drained; "every node" allows it.
Task<bool> Reshaper::Balance(uint32_t factor) {
  Note(absl::StrCat("shard balance to ", factor, " replicas"));
  v1::MembershipRequest request;
  if (factor == world_.options().nodes) {
    request.mutable_balance()->set_on_every_node(true);
  } else {
    request.mutable_balance()->set_replication_factor(factor);
  }
  co_return (co_await Ask(request)).has_value();
}

Task<bool> Reshaper::Drain(std::string name, bool remove) {
  Note(absl::StrCat("node drain ", name));
  only_moves_ = false;
  v1::MembershipRequest request;
  request.set_drain(name);
  const State draining = co_await Ask(request);
  if (!draining.has_value()) co_return false;
  const auto member =
      absl::c_find_if(draining->nodes(), [&](const auto& node) { return node.name() == name; });
  const NodeId node(static_cast<uint32_t>(member - draining->nodes().begin()));
  if (!remove) {
    co_await Sleep(rng_.UniformDuration(kNewsSpread));
    Note(absl::StrCat("node drain --cancel ", name));
    request.set_cancel_drain(name);
    co_return (co_await Ask(request)).has_value();
  }
  Note(absl::StrCat("node remove ", name));
  request.set_remove(name);
  for (;;) {  // ends when the node has been drained
    const State removed = co_await Ask(request);
    if (removed.has_value()) break;
    co_await Sleep(kPoll);
  }
  GRAPHDB_COVER("reshaper.removed");
  if (world_.config_changes(node).clears_bootstrap) GRAPHDB_COVER("reshaper.founder_removed");
  removed_ = node;
  co_await Sleep(rng_.UniformDuration(kNewsSpread));
  removed_.reset();
  // Otherwise the node discards its data itself when it learns that it has been added again.
  if (rng_.Chance(1, 2)) world_.Wipe(node);
  Note(absl::StrCat("node add ", name));
  request.mutable_add()->set_name(name);
  request.mutable_add()->set_raft_address(member->raft_address());
  request.mutable_add()->set_client_address(member->client_address());
  co_return (co_await Ask(request)).has_value();
}

Task<bool> Reshaper::Replace(NodeId node, bool from_old_copy, bool at_once) {
  const v1::MembershipState state = co_await List();
  const v1::MemberInfo& member = state.nodes(static_cast<int>(node.value()));
  if (!IsSettled(state) || !CanLoseADisk()) co_return false;
  Note(absl::StrCat("node replace ", member.name(), from_old_copy ? " after an older copy" : ""));
  only_moves_ = false;
  if (from_old_copy) {
    GRAPHDB_COVER("reshaper.older_copy");
    const World::Folders copy = world_.CopyFolders(node);
    co_await Sleep(kNewsSpread);
    world_.PutBack(node, copy);
    outdated_ = {node, StoreId(member.store_id())};
    co_await Sleep(kNewsSpread);
  } else {
    world_.Wipe(node);
    co_await Sleep(rng_.UniformDuration(at_once ? kPoll : kNewsSpread));
  }
  v1::MembershipRequest request;
  request.mutable_replace()->set_name(member.name());
  request.mutable_replace()->set_store_id(member.store_id());
  for (;;) {  // a node on an older copy may answer once more before it stops
    const State replaced = co_await Ask(request);
    if (replaced.has_value()) break;
    co_await Sleep(kPoll);
  }
  GRAPHDB_COVER("reshaper.replaced");
  if (world_.config_changes(node).clears_bootstrap) GRAPHDB_COVER("reshaper.founder_replaced");
  if (from_old_copy) world_.Wipe(node);  // the server sets the folders aside
  outdated_.reset();
  // In half of the cases, further commands meet the node while it is being rebuilt.
  if (rng_.Chance(1, 2)) (void)co_await AwaitSettled();
  co_return true;
}

Task<bool> Reshaper::FillDisks() {
  const NodeId first = DrawNode();
  const NodeId second = DrawNode();
  Note(absl::StrCat("the disks of ", NodeName(first), " and ", NodeName(second), " fill up"));
  for (const NodeId node : {first, second}) world_.ReportFreeBytes(node, rng_.Below(kMinFreeBytes));
  co_await Sleep(rng_.UniformDuration(kNewsSpread));
  for (const NodeId node : {first, second}) world_.ReportFreeBytes(node, UINT64_MAX);
  co_return true;
}

Task<void> Reshaper::CheckRefusalOfWrites() {
  Note("every disk fills up");
  const uint32_t nodes = world_.options().nodes;
  for (uint32_t n = 0; n < nodes; ++n) world_.ReportFreeBytes(NodeId(n), kMinFreeBytes - 1);
  co_await Sleep(kNewsSpread);
  // None of them would change the graph. Only the last one does not count as a write.
  std::vector<v1::ClientRequest> requests = {{},
                                             CypherCommand("MATCH (n:Absent) DELETE n"),
                                             AdminCommand("import { batch {} }"),
                                             CypherCommand("RETURN 1")};
  requests[0].mutable_batch()->add_ops()->mutable_delete_node()->set_id(UINT32_MAX);
  const NodeId gateway = DrawNode();
  const bool awake = world_.Awake(gateway);
  for (v1::ClientRequest& request : requests) {
    request.set_timeout_ms(static_cast<uint32_t>(kNewsSpread.milliseconds()));
    const CallResult result = co_await Call(gateway, request);
    const v1::ErrorReason reason = result.response.error().reason();
    if (awake && result.kind == CallResult::Kind::kAnswered && reason != v1::UNAVAILABLE_SHARD &&
        reason != v1::DRAINING && (reason == v1::DISK_FULL) == (&request == &requests.back())) {
      Fail(gateway, "does not refuse exactly the writes while every disk is full: " +
                        request.ShortDebugString());
    }
  }
  co_await Sleep(kPoll * 2);
  if (awake && WhyNotReady(world_, gateway).empty()) Fail(gateway, "is ready with a full disk");
  for (uint32_t n = 0; n < nodes; ++n) world_.ReportFreeBytes(NodeId(n), UINT64_MAX);
  co_await Sleep(kNewsSpread);
}

Task<void> Reshaper::AwaitDeletions(v1::MembershipState state) {
  for (int n = 0; n < state.nodes_size(); ++n) {
    const NodeId node(static_cast<uint32_t>(n));
    for (const v1::ShardPlacement& shard : state.shards()) {
      if (absl::c_linear_search(shard.target(), state.nodes(n).name())) continue;
      doing_ = absl::StrCat(NodeName(node), " deletes shard ", shard.shard());
      const ShardId id(static_cast<uint16_t>(shard.shard()));
      while (!world_.Up(node) || HoldsKeysOf(*world_.engine(node), id, world_.options().shards)) {
        co_await Sleep(kPoll);
      }
    }
  }
}

void Reshaper::Forge(NodeId target) {
  if (!world_.Up(target) || world_.program(target)->MemberStore() == StoreId()) return;
  Note(absl::StrCat("a stranger tells ", NodeName(target), " to stop"));
  GRAPHDB_COVER("reshaper.forged");
  v1::PeerMessage message;
  message.set_cluster_id(cluster_id_);
  v1::Refuse* const refuse = message.mutable_refuse();
  refuse->set_store_id(world_.program(target)->MemberStore().value());
  refuse->set_cluster_id(cluster_id_);
  refuse->set_other_store(true);
  refuse->set_reason(kForged);
  const NodeId claimed((target.value() + 1) % world_.options().nodes);
  world_.fabric().Forge(claimed, target, message.SerializeAsString());
}

// --- Calls --------------------------------------------------------------------

Task<Reshaper::State> Reshaper::Ask(v1::MembershipRequest request) {
  v1::ClientRequest call;
  *call.mutable_admin()->mutable_membership() = std::move(request);
  NodeId gateway;
  const Attempts attempts{
      .gateway = [&] { return gateway = DrawNode(); }, .pause = kPoll, .limit = kFinishLimit};
  Completion<CallResult> answered;
  operator_.AskThen(call, attempts,
                    [answered](CallResult result) mutable { answered.Resolve(std::move(result)); });
  const CallResult result = co_await answered;
  last_answer_ = result;
  const v1::ErrorInfo& error = result.response.error();
  if (error.reason() == v1::WRONG_STATE) co_return std::nullopt;
  if (error.code() != 0) {
    Fail(gateway, absl::StrCat("refused a valid command: ", error.message()));
    co_return std::nullopt;
  }
  const v1::MembershipState& state = result.response.admin().membership();
  const std::string flaw = FlawOfAnswer(call.admin().membership(), state);
  if (!flaw.empty()) Fail(gateway, absl::StrCat("answered wrongly: ", flaw));
  co_return state;
}

Task<v1::MembershipState> Reshaper::List() {
  v1::MembershipRequest request;
  request.set_list(true);
  for (;;) {  // ends when the cluster has version 4
    const State state = co_await Ask(request);
    if (state.has_value()) co_return *state;
  }
}

Task<v1::MembershipState> Reshaper::AwaitSettled() {
  for (;;) {  // the run ends if it takes too long
    const v1::MembershipState state = co_await List();
    if (IsSettled(state)) co_return state;
    co_await Sleep(kPoll);
  }
}

Completion<CallResult> Reshaper::Call(NodeId gateway, const v1::ClientRequest& request) {
  Completion<CallResult> answered;
  operator_.Send(Side::kCluster, gateway, request,
                 [answered](CallResult result) mutable { answered.Resolve(std::move(result)); });
  return answered;
}

Completion<void> Reshaper::Sleep(Duration time) {
  Completion<void> woken;
  operator_.After(time, [woken]() mutable { woken.Resolve(); });
  return woken;
}

// True if all nodes are up, and in every group at least three replicas have applied its newest
// config, of which they are all the voters.
bool Reshaper::CanLoseADisk() const {
  struct Newest {
    LogIndex epoch;
    uint32_t voters = 0;
    uint32_t agreeing = 0;
  };
  std::map<ShardId, Newest> groups;
  for (uint32_t n = 0; n < world_.options().nodes; ++n) {
    if (!world_.Up(NodeId(n))) return false;
    world_.VisitReplicas(NodeId(n), [&](const ReplicaView& view) {
      Newest& newest = groups[view.group];
      if (view.config_epoch > newest.epoch) newest = {view.config_epoch, view.voters, 0};
      if (view.config_epoch == newest.epoch && view.is_voter) ++newest.agreeing;
    });
  }
  return groups.size() == world_.options().shards + 1 &&
         groups[kMetaGroup].voters >= std::min(world_.options().nodes, kMetaVotersMin) &&
         absl::c_all_of(groups, [](const auto& group) {
           return group.second.voters >= kCopiesMin && group.second.agreeing == group.second.voters;
         });
}

// Whether no peer can crash or be cut off while an older copy starts.
bool Reshaper::IsCalm() const {
  const RunOptions& options = world_.options();
  return options.identity_crashes == 0 && options.plan.empty() && options.forming_plan.empty() &&
         !options.migration.has_value() && options.network == LinkProfile() &&
         options.slow_links.empty() && options.disk == DiskFaults() && options.kv == KvFaults();
}

NodeId Reshaper::DrawNode() {
  return NodeId(static_cast<uint32_t>(rng_.Below(world_.options().nodes)));
}

NodeId Reshaper::DrawVictim() {
  const uint32_t nodes = world_.options().nodes;
  if (world_.options().reshapes_founder && rng_.Chance(1, 2)) {
    const NodeId founder(world_.options().founder - 1);
    world_.config_changes(founder).clears_bootstrap = true;
    return founder;
  }
  return NodeId(static_cast<uint32_t>((world_.options().founder + rng_.Below(nodes - 1)) % nodes));
}

}  // namespace graphdb::sim
