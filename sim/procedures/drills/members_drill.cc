// Random `node` and `shard` commands on a calm cluster. Without faults every answer is determined,
// and after each command the replicas must come to be where the answer says.
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/cover.h"
#include "sim/procedures/drills/drills.h"
#include "sim/procedures/drills/health_oracle.h"
#include "sim/procedures/drills/membership_answers.h"
#include "sim/procedures/drills/procedures.h"

namespace graphdb::sim {
namespace {

using Info = v1::MemberInfo;
using State = v1::MembershipState;

// A node that is added but never started.
constexpr char kAbsent[] = "Absent.node-9_";

constexpr Duration kDrainLimit = Duration::Seconds(10);

struct Invalid {
  const char* action;  // $N is a member, and $S the number of shards
  v1::ErrorReason reason;
  const char* text;
};

constexpr Invalid kInvalid[] = {
    {"", v1::SEMANTIC, "does not know the membership request"},
    {"add { raft_address: 'h:1' client_address: 'h:2' }", v1::SEMANTIC, "node name"},
    {"add { name: 'a b' raft_address: 'h:1' client_address: 'h:2' }", v1::SEMANTIC, "node name"},
    {"add { name: '$LL' raft_address: 'h:1' client_address: 'h:2' }", v1::SEMANTIC, "node name"},
    {"add { name: '$L' raft_address: 'h' client_address: 'h:2' }", v1::SEMANTIC,
     "Raft address: got"},
    {"add { name: 'x' client_address: 'h:2' }", v1::SEMANTIC, "Raft address: got"},
    {"add { name: 'x' raft_address: 'h:65535' }", v1::SEMANTIC, "client address: got"},
    {"add { name: 'x' raft_address: ':1' client_address: 'h:2' }", v1::SEMANTIC,
     "Raft address: got"},
    {"add { name: 'x' raft_address: 'h/:1' client_address: 'h:2' }", v1::SEMANTIC,
     "Raft address: got"},
    {"add { name: 'x' raft_address: 'h:1' client_address: 'h:0' }", v1::SEMANTIC,
     "client address: got"},
    {"add { name: 'x' raft_address: 'h:1' client_address: 'h:1' }", v1::SEMANTIC, "must differ"},
    {"add { name: 'x' raft_address: '$R' client_address: 'h:2' }", v1::WRONG_STATE,
     "already an address of $N"},
    {"add { name: 'x' raft_address: 'h:1' client_address: '$C' }", v1::WRONG_STATE,
     "already an address of $N"},
    {"add { name: '$N' raft_address: '$R' client_address: 'h:2' }", v1::WRONG_STATE,
     "already a member"},
    {"add { name: '$N' raft_address: 'h:1' client_address: '$C' }", v1::WRONG_STATE,
     "already a member"},
    {"set_address { name: '$N' raft_address: 'h:65536' }", v1::SEMANTIC, "Raft address: got"},
    {"set_address { name: '$N' client_address: 'h:x' }", v1::SEMANTIC, "client address: got"},
    {"set_address { name: 'x' raft_address: 'h:1' }", v1::WRONG_STATE,
     "the nodes are node1, node2"},
    {"replace { name: 'x' }", v1::WRONG_STATE, "no node is named 'x'"},
    {"replace { name: '$N' }", v1::WRONG_STATE, "$N is running with its data"},
    {"drain: 'x'", v1::WRONG_STATE, "no node is named"},
    {"cancel_drain: 'x'", v1::WRONG_STATE, "no node is named"},
    {"remove: 'x'", v1::WRONG_STATE, "no node is named"},
    {"remove: '$N'", v1::WRONG_STATE, "$N has not been drained"},
    {"move { shard: $S from: 'node1' to: 'node2' }", v1::SEMANTIC, "shard: got $S"},
    {"move { from: 'x' to: '$N' }", v1::WRONG_STATE, "no node is named"},
    {"move { from: '$N' to: 'x' }", v1::WRONG_STATE, "no node is named"},
    {"balance { replication_factor: $F }", v1::WRONG_STATE, "above the number of nodes"},
};

// Valid commands whose goal has already been reached.
constexpr const char* kNeedless[] = {
    "add { name: '$N' raft_address: '$R' client_address: '$C' }",
    "set_address { name: '$N' raft_address: '$R' }",
    "replace { name: '$N' store_id: 2 }",
    "cancel_drain: '$N'",
};

std::string WithoutNews(State state) {
  state.clear_changed();
  state.clear_moves();
  state.clear_leader_moves();
  state.clear_passed_over();
  return state.ShortDebugString();
}

class MembersDrill {
 public:
  explicit MembersDrill(Console& console) : console_(console), world_(console.world()) {}

  void Run() {
    state_ = AwaitWhole(console_);
    if (console_.ok() && console_.rng().Chance(1, 2)) Balance();
    for (uint64_t steps = 1 + console_.rng().Below(2); steps > 0 && console_.ok(); --steps) {
      const uint64_t dice = console_.rng().Below(9);
      if (dice < 2) Move();
      if (dice == 2) Balance();
      if (dice == 3 || dice == 4) Drain(console_.DrawNode(), /*remove=*/dice == 4);
      if (dice == 5) SetAddresses(console_.DrawNode());
      if (dice == 6) AddAnAbsentNode();
      if (dice == 7) RefuseToReplaceAMajority();
      if (dice == 8) StopALeaderGracefully();
      writes_.WriteDurably(1);
      state_ = AwaitWhole(console_);
    }
    if (console_.ok() && console_.rng().Chance(1, 2)) SendIneffectiveCommands();
    writes_.Check(console_.DrawNode());
  }

 private:
  Info MemberOf(NodeId node) const { return state_.nodes(static_cast<int>(node.value())); }

  // Runs a command that has to change something, and then again, when it has to change nothing.
  State Change(const std::string& action) {
    console_.Note(action);
    State after = ChangeMembers(console_, action);
    if (console_.ok() && !console_.repeated()) {
      const std::string flaw = FlawOfChange(state_, after);
      console_.Expect(flaw.empty(), flaw);
      const bool moves = !after.moves().empty() || !after.leader_moves().empty();
      const bool optional = absl::StartsWith(action, "balance") && !moves &&
                            after.replication_factor() == state_.replication_factor();
      console_.Expect(after.changed() != optional,
                      "a command reports wrongly whether it changed something");
    }
    console_.Expect(!ChangeMembers(console_, action).changed(),
                    "a repeated command changed something");
    if (console_.ok()) state_ = after;
    return after;
  }

  // The node must hand over every group that it leads, and must not need its whole time limit.
  void StopALeaderGracefully() {
    // The only replica of a shard has no successor.
    if (AwaitWhole(console_).replication_factor() == 1) return;
    const NodeId node = world_.LeaderOf(ShardId(0)).value_or(NodeId(0));
    console_.Note(absl::StrCat("stop ", NodeName(node), " gracefully"));
    console_.Strike(FaultKind::kDrain, node, kDrainLimit);
    console_.RunFor(Duration::Milliseconds(1));
    console_.Expect(!WhyNotReady(world_, node).empty(),
                    NodeName(node) + " is ready while it shuts down", {.nodes = {node}});
    const bool stopped = console_.RunUntil(kDrainLimit / 2, [&] { return !world_.Up(node); });
    console_.Expect(stopped, NodeName(node) + " did not hand over its groups promptly",
                    {.nodes = {node}});
    console_.Reboot(node);
  }

  void SendIneffectiveCommands() {
    console_.Note("send invalid and needless commands");
    const Info member = MemberOf(console_.DrawNode());
    const auto fill = [&](const char* text) {
      return absl::StrReplaceAll(text, {{"$N", member.name()},
                                        {"$R", member.raft_address()},
                                        {"$C", member.client_address()},
                                        {"$S", absl::StrCat(console_.shards())},
                                        {"$F", absl::StrCat(state_.nodes_size() + 1)},
                                        {"$L", std::string(64, 'n')}});
    };
    for (const Invalid& invalid : kInvalid) {
      console_.ExpectRefusal(MembersCommand(fill(invalid.action)), invalid.reason,
                             fill(invalid.text));
    }
    for (const char* const action : kNeedless) {
      const State after = ChangeMembers(console_, fill(action));
      console_.Expect(
          !after.changed() && WithoutNews(after) == WithoutNews(state_),
          absl::StrCat("the members have changed by `", fill(action), "` or by a refused command"));
    }
  }

  void Move() {
    const v1::ShardPlacement shard =
        state_.shards(static_cast<int>(console_.rng().Below(console_.shards())));
    const std::vector<std::string> holders(shard.target().begin(), shard.target().end());
    std::vector<std::string> others;
    for (const Info& node : state_.nodes()) {
      if (!absl::c_linear_search(holders, node.name())) others.push_back(node.name());
    }
    const auto action = [&shard](const std::string& from, const std::string& to) {
      return absl::StrCat("move { shard: ", shard.shard(), " from: '", from, "' to: '", to, "' }");
    };
    console_.ExpectRefusal(MembersCommand(action(holders.front(), holders.back())), v1::WRONG_STATE,
                           "already holds");
    if (others.empty()) return;
    console_.ExpectRefusal(MembersCommand(action(others.front(), others.back())), v1::WRONG_STATE,
                           "does not hold");
    const std::string from = console_.Pick(holders);
    const State after = Change(action(from, console_.Pick(others)));
    console_.Expect(after.moves_size() <= 1, "`shard move` moved several replicas");
  }

  void Balance() {
    const auto factor = console_.rng().Below(console_.nodes().size() + 1);
    const std::string goal =
        factor == 0 ? "on_every_node: true" : absl::StrCat("replication_factor: ", factor);
    const State planned =
        ChangeMembers(console_, absl::StrCat("balance { dry_run: true ", goal, " }"));
    console_.Expect(WithoutNews(ListMembers(console_)) == WithoutNews(state_),
                    "a dry run changed the members");
    const State after = Change(absl::StrCat("balance { ", goal, " }"));
    const auto same_target = [](const auto& a, const auto& b) {
      return absl::c_equal(a.target(), b.target());
    };
    console_.Expect(absl::c_equal(planned.shards(), after.shards(), same_target),
                    "`shard balance` differs from its dry run");
  }

  void AwaitState(const std::string& name, Info::State wanted) {
    console_.Eventually([&]() -> MaybeViolation {
      const State state = ListMembers(console_);
      const Info* const member = FindMemberInfo(state, name);
      if (member != nullptr && member->state() == wanted) return std::nullopt;
      return Violation{"", absl::StrCat(name, " is not ", Info::State_Name(wanted), ": ",
                                        state.ShortDebugString())};
    });
  }

  void Drain(NodeId node, bool remove) {
    const Info member = MemberOf(node);
    const std::string drain = absl::StrCat("drain: '", member.name(), "'");
    if (state_.replication_factor() == console_.nodes().size()) {
      return console_.ExpectRefusal(MembersCommand(drain), v1::WRONG_STATE,
                                    "would be left to hold replicas");
    }
    Change(drain);
    if (remove || console_.rng().Chance(1, 2)) {
      AwaitState(member.name(), Info::DRAINED);
      for (const NodeId other : console_.AllBut(node)) ExpectNoVoteOf(node, other);
    }
    if (!remove) {
      Change(absl::StrCat("cancel_drain: '", member.name(), "'"));
      return;
    }
    GRAPHDB_COVER("drill.node_removed");
    console_.SetGateways(console_.AllBut(node));
    const Duration begun = world_.now();
    Change(absl::StrCat("remove: '", member.name(), "'"));
    const bool stopped = console_.RunUntil(Console::kPatience, [&] {
      const Halt& halt = world_.last_halt(node);
      return halt.last >= begun && absl::StrContains(halt.reason.message(), "has been removed");
    });
    console_.Expect(stopped, member.name() + " has been removed, but keeps running",
                    {.nodes = {node}});
    // A new store announces the addresses of its config, whatever `node set-address` had said.
    Change(
        absl::StrReplaceAll("add { name: '$N' raft_address: '$N:9001' client_address: '$N:9000' }",
                            {{"$N", member.name()}}));
    AwaitState(member.name(), Info::ACTIVE);
    console_.SetGateways(console_.nodes());
  }

  void ExpectNoVoteOf(NodeId drained, NodeId leader) {
    world_.VisitReplicas(leader, [&](const ReplicaView& view) {
      if (world_.LeaderOf(view.group) != leader) return;
      console_.Expect((view.voting_nodes >> drained.value() & 1) == 0,
                      absl::StrCat(NodeName(drained), " is called drained, but votes in ",
                                   GroupName(view.group)),
                      {.nodes = {drained, leader}, .groups = {view.group}});
    });
  }

  // The node's config still has the old addresses, which must not return when it restarts.
  void SetAddresses(NodeId node) {
    const std::string name = NodeName(node);
    const char* const field = console_.rng().Chance(1, 2) ? "raft_address" : "client_address";
    const std::string action =
        absl::StrCat("set_address { name: '", name, "' ", field, ": '[::1]:", ++ports_, "' }");
    Change(action);
    if (console_.rng().Chance(1, 2)) console_.Reboot(node);
    AwaitWhole(console_);
    console_.Expect(!ChangeMembers(console_, action).changed(),
                    "a restart has undone `node set-address`", {.nodes = {node}});
    Change(absl::StrReplaceAll(
        "set_address { name: '$N' raft_address: '$N:9001' client_address: '$N:9000' }",
        {{"$N", name}}));
  }

  void AddAnAbsentNode() {
    GRAPHDB_COVER("drill.absent_node");
    Change(absl::StrCat("add { name: '", kAbsent,
                        "' raft_address: 'absent:1' client_address: 'absent:65535' }"));
    const Info* const member = FindMemberInfo(state_, kAbsent);
    if (!console_.Expect(member != nullptr && member->state() != Info::ACTIVE,
                         "a node that has never started is active"))
      return;
    console_.ExpectRefusal(
        MembersCommand(absl::StrCat("balance { replication_factor: ", state_.nodes_size(), " }")),
        v1::WRONG_STATE, "above the number of nodes");
    console_.ExpectRefusal(
        MembersCommand(
            absl::StrCat("move { from: '", state_.shards(0).target(0), "' to: '", kAbsent, "' }")),
        v1::WRONG_STATE,
        state_.replication_factor() == 0 ? "already holds" : "cannot receive replicas");
    console_.Eventually([this]() -> MaybeViolation {
      const v1::ClusterStatus status =
          console_.Insist(AdminCommand("cluster_status {}")).admin().cluster_status();
      const bool shown = status.members_edited() && status.nodes_size() == state_.nodes_size() &&
                         status.nodes().rbegin()->health() == v1::UNREACHABLE &&
                         absl::StrContains(status.nodes().rbegin()->note(), "has not started");
      if (shown) return std::nullopt;
      return Violation{"", "the status does not show an added node: " + status.ShortDebugString()};
    });
    Change(absl::StrCat("drain: '", kAbsent, "'"));
    AwaitState(kAbsent, Info::DRAINED);
    Change(absl::StrCat("remove: '", kAbsent, "'"));
  }

  // A shard with one or two replicas cannot do without any of them.
  void RefuseToReplaceAMajority() {
    state_ = AwaitWhole(console_);
    if (!console_.ok()) return;
    const uint32_t factor = state_.replication_factor();
    if (factor != 1 && factor != 2) return Move();
    const auto holds = [this](NodeId node) { return NodeName(node) == state_.shards(0).target(0); };
    const NodeId node = *absl::c_find_if(console_.nodes(), holds);
    console_.Note(
        absl::StrCat("node replace ", NodeName(node), ", whose shard has no other majority"));
    console_.Crash(node);
    console_.ExpectRefusal(MembersCommand(absl::StrCat("replace { name: '", NodeName(node), "' }")),
                           v1::WRONG_STATE, "has no majority without");
    console_.Restart(node);
  }

  Console& console_;
  World& world_;
  DrillWrites writes_{console_};
  State state_;  // after the last command
  uint32_t ports_ = 0;
};

}  // namespace

void DrillMembers(Console& console) { MembersDrill(console).Run(); }

}  // namespace graphdb::sim
