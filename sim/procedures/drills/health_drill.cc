// Some nodes or a zone fail, a node is replaced, and the replication factor rises. Meanwhile the
// reported health, the readiness of each node and the plans of commands must fit what is true.
#include <cstdint>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "sim/procedures/drills/drills.h"
#include "sim/procedures/drills/health_oracle.h"
#include "sim/procedures/drills/membership_answers.h"
#include "sim/procedures/drills/procedures.h"

namespace graphdb::sim {
namespace {

class HealthDrill {
 public:
  explicit HealthDrill(Console& console) : console_(console), world_(console.world()) {}

  void Run() {
    world_.SetReshaping(true);
    const bool zoned = console_.nodes().size() % kCopies == 0 && console_.rng().Chance(2, 3);
    if (zoned) GiveZones();
    if (!Spread()) return;
    LoseNodes(DrawVictims(), /*drains=*/false);
    if (!Spread()) return;
    LoseNodes(zoned ? DrawZone() : DrawDispensable(), /*drains=*/true);
    if (!Spread()) return;
    ReplaceANode();
    if (console_.ok()) RaiseTheFactor();
  }

 private:
  static constexpr uint32_t kCopies = 3;
  // Longer than the period in which a node looks at its replicas.
  static constexpr Duration kNodeNotices = Duration::Milliseconds(600);

  v1::MembershipState List() {
    return console_.Insist(MembersCommand("list: true")).admin().membership();
  }

  void AwaitReadiness(const std::vector<NodeId>& nodes, bool ready) {
    console_.Eventually([&]() -> MaybeViolation {
      for (const NodeId node : nodes) {
        const std::string why = WhyNotReady(world_, node);
        if (why.empty() == ready) continue;
        const std::string what = ready ? " is not ready: " + why : " is ready without a meta group";
        return Violation{"", NodeName(node) + what, {.nodes = {node}}};
      }
      return std::nullopt;
    });
  }

  void AwaitRest() {
    console_.Eventually([this]() -> MaybeViolation {
      if (IsSettled(List())) return std::nullopt;
      return Violation{"", "replicas are still moving"};
    });
    oracle_.AwaitExact();
    AwaitReadiness(console_.nodes(), true);
  }

  // Returns false if the run has ended.
  bool Spread() {
    if (!console_.ok()) return false;
    console_.Insist(MembersCommand(absl::StrCat("balance { replication_factor: ", kCopies, " }")));
    AwaitRest();
    return console_.ok();
  }

  void GiveZones() {
    console_.Note("give each node a zone");
    for (const NodeId node : console_.nodes()) {
      world_.config_changes(node).zone = absl::StrCat("zone-", node.value() % kCopies);
      console_.Reboot(node);
    }
    console_.Eventually([this]() -> MaybeViolation {
      const auto has_zone = [](const v1::MemberInfo& node) { return !node.zone().empty(); };
      if (absl::c_all_of(List().nodes(), has_zone)) return std::nullopt;
      return Violation{"", "a node is listed without its zone"};
    });
    AwaitRest();
  }

  std::vector<NodeId> DrawZone() {
    GRAPHDB_COVER("drill.health_zone_down");
    const uint64_t zone = console_.rng().Below(kCopies);
    std::vector<NodeId> victims = console_.nodes();
    std::erase_if(victims, [zone](NodeId node) { return node.value() % kCopies != zone; });
    return victims;
  }

  std::vector<NodeId> DrawVictims() {
    std::vector<NodeId> victims = console_.nodes();
    const uint64_t count = 1 + console_.rng().Below(victims.size() / 2 + 1);
    while (victims.size() > count) std::erase(victims, console_.Pick(victims));
    return victims;
  }

  // One node, and a second one if every group keeps its majority without both.
  std::vector<NodeId> DrawDispensable() {
    const NodeId first = console_.DrawNode();
    const HealthOracle::Groups& groups = oracle_.Look();
    for (const NodeId second : console_.AllBut(first)) {
      const uint64_t both = uint64_t{1} << first.value() | uint64_t{1} << second.value();
      const auto survives = [both](const auto& one) { return one.second.HasMajorityWithout(both); };
      if (absl::c_all_of(groups, survives)) return {first, second};
    }
    return {first};
  }

  // The command that follows is a drain of a victim if `drains`, and otherwise any that plans.
  void LoseNodes(const std::vector<NodeId>& victims, bool drains) {
    console_.Note(absl::StrCat(victims.size(), " nodes fail"));
    const v1::MembershipState before = List();
    oracle_.Look();
    std::vector<NodeId> running = console_.nodes();
    for (const NodeId node : victims) {
      console_.Crash(node);
      std::erase(running, node);
    }
    console_.SetGateways(running);
    oracle_.AwaitExact();
    if (!console_.ok()) return;
    const HealthOracle::Groups groups = oracle_.Look();
    const bool has_meta = groups.at(kMetaGroup).HasMajorityWithout(0);
    const bool has_all =
        absl::c_all_of(groups, [](const auto& one) { return one.second.HasMajorityWithout(0); });
    if (!has_all) GRAPHDB_COVER("drill.health_majority_lost");
    AwaitReadiness(running, has_meta);
    const std::string drained = NodeName(console_.Pick(victims));
    if (has_meta) {
      const std::string drain = "drain: '" + drained + "'";
      const std::string action = drains ? drain : DrawPlan(before, drained);
      const CallResult result = PlanAround(victims, before, action);
      if (drains && has_all && running.size() >= kCopies) AwaitDrained(drained, result);
    }
    console_.Calm();
    console_.SetGateways(console_.nodes());
    console_.Insist(MembersCommand("cancel_drain: '" + drained + "'"));
    AwaitRest();
  }

  std::string DrawPlan(const v1::MembershipState& before, const std::string& victim) {
    const auto shard = static_cast<int>(console_.rng().Below(console_.shards()));
    return console_.Pick<std::string>(
        {"drain: '" + victim + "'", "balance {}",
         absl::StrCat("balance { replication_factor: ", kCopies + 1, " }"),
         absl::StrCat("move { shard: ", shard, " from: '", before.shards(shard).target(0),
                      "' to: '", victim, "' }")});
  }

  // Rule H3. The command may be refused.
  CallResult PlanAround(const std::vector<NodeId>& victims, const v1::MembershipState& before,
                        const std::string& action) {
    console_.Note(action);
    CallResult result = console_.Settle(MembersCommand(action));
    const v1::MembershipState after = List();
    for (int i = 0; i < after.shards_size(); ++i) {
      for (const NodeId node : victims) {
        const bool gains = absl::c_linear_search(after.shards(i).target(), NodeName(node)) &&
                           !absl::c_linear_search(before.shards(i).target(), NodeName(node));
        console_.Expect(!gains, absl::StrCat(NodeName(node), " is down, but receives shard ", i),
                        {.nodes = {node}});
      }
    }
    oracle_.CheckOnce();
    return result;
  }

  void AwaitDrained(const std::string& drained, const CallResult& result) {
    GRAPHDB_COVER("drill.health_dead_node_drained");
    console_.ExpectAnswer(Succeeded(result), "a dead node cannot be drained", result);
    console_.Eventually([&]() -> MaybeViolation {
      const v1::MembershipState state = List();
      const v1::MemberInfo* const member = FindMemberInfo(state, drained);
      if (member != nullptr && member->state() == v1::MemberInfo::DRAINED) return std::nullopt;
      return Violation{"", "the drain of a dead node has not ended: " + state.ShortDebugString()};
    });
  }

  // Rule H2, first half.
  void ReplaceANode() {
    const NodeId node = console_.DrawNode();
    const v1::MembershipState before = List();
    console_.SetGateways(console_.AllBut(node));
    console_.Crash(node);
    RetireStoreOf(console_, node);
    oracle_.CheckOnce();
    world_.config_changes(node).clears_bootstrap = true;
    world_.Wipe(node);
    if (console_.rng().Chance(1, 3)) {
      console_.RunFor(console_.rng().UniformDuration(Duration::Seconds(1)));
      oracle_.CheckOnce();
    }
    const bool ready =
        console_.RunUntil(Console::kPatience, [&] { return WhyNotReady(world_, node).empty(); });
    if (!console_.Expect(ready,
                         NodeName(node) + " does not become ready: " + WhyNotReady(world_, node)))
      return;
    GRAPHDB_COVER("drill.health_node_replaced");
    const HealthOracle::Groups& groups = oracle_.Look();
    for (const v1::ShardPlacement& shard : before.shards()) {
      if (!absl::c_linear_search(shard.target(), NodeName(node))) continue;
      const ShardId id(static_cast<uint16_t>(shard.shard()));
      const HealthOracle::Group& group = groups.at(id);
      console_.Expect(((group.voters & group.holders) >> node.value() & 1) != 0,
                      absl::StrCat(NodeName(node), " is ready before it votes in ", GroupName(id)),
                      {.nodes = {node}, .groups = {id}});
    }
    console_.SetGateways(console_.nodes());
    AwaitRest();
  }

  // Rule H2, second half. A node may still lose its readiness while a replica that votes is copied.
  void RaiseTheFactor() {
    console_.Note("give every node every shard");
    console_.RunFor(kNodeNotices);
    const Console::Pending call =
        console_.Send(console_.DrawGateway(), MembersCommand("balance { on_every_node: true }"));
    const auto drops_out = [this](NodeId node) {
      if (!world_.Up(node) || !world_.program(node)->Server().ready) return false;
      return absl::StrContains(WhyNotReady(world_, node), "has not received");
    };
    const bool dropped = console_.RunUntil(
        kNodeNotices, [&] { return absl::c_any_of(console_.nodes(), drops_out); });
    console_.Expect(!dropped, "a node that serves is not ready, because it receives more replicas");
    console_.Await(call);
    oracle_.CheckOnce();
    AwaitRest();
  }

  Console& console_;
  World& world_;
  HealthOracle oracle_{console_};
};

}  // namespace

void DrillHealth(Console& console) { HealthDrill(console).Run(); }

}  // namespace graphdb::sim
