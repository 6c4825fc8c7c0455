// The nodes get zones. Then a zone fails or a node stays down, with automatic repair enabled.
// The placement is judged by the voters that the groups really have.
#include <bit>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/procedures/drills/drills.h"
#include "sim/procedures/drills/procedures.h"

namespace graphdb::sim {
namespace {

constexpr size_t kZones = 3;
constexpr Duration kRepairAfter = Duration::Seconds(5);
constexpr int64_t kMovesMax = 2;

class ZonesDrill {
 public:
  explicit ZonesDrill(Console& console) : console_(console), world_(console.world()) {}

  void Run() {
    // The cluster either spreads the replicas by itself, or knows the zones when it places them.
    if (console_.rng().Chance(1, 2)) {
      ChangeMembers(console_, "balance { replication_factor: 3 }");
      AssignZones();
      AwaitSpread();
    } else {
      AssignZones();
    }
    Balance();
    if (!console_.ok() || (console_.rng().Chance(1, 2) && console_.nodes().size() == kZones))
      return;
    console_.Insist(MembersCommand(absl::StrCat("repair_after_ms: ", kRepairAfter.milliseconds())));
    console_.nodes().size() > kZones&& console_.rng().Chance(1, 2) ? LoseANode() : LoseAZone();
    // A node that returned a little later than the others would be repaired with good reason.
    console_.Insist(MembersCommand("repair_after_ms: 0"));
    console_.Calm();
    console_.SetGateways(console_.nodes());
    AwaitSpread();
    writes_.Check(console_.DrawNode());
  }

 private:
  static uint64_t Bit(NodeId node) { return uint64_t{1} << node.value(); }

  v1::MembershipState List() {
    return console_.Insist(MembersCommand("list: true")).admin().membership();
  }

  std::string Targets() {
    std::string text;
    const v1::MembershipState state = List();
    for (const v1::ShardPlacement& shard : state.shards()) {
      for (const std::string& node : shard.target()) absl::StrAppend(&text, node, " ");
    }
    return text;
  }

  // 0 while the group has no leader.
  uint64_t VotersOf(ShardId group) const {
    uint64_t voters = 0;
    if (const std::optional<NodeId> leader = world_.LeaderOf(group)) {
      world_.VisitReplicas(*leader, [&](const ReplicaView& view) {
        if (view.group == group) voters = view.voting_nodes;
      });
    }
    return voters;
  }

  bool SurvivesEachZone(ShardId group) const {
    const uint64_t voters = VotersOf(group);
    return absl::c_all_of(zones_, [voters](uint64_t zone) {
      return 2 * std::popcount(voters & ~zone) > std::popcount(voters);
    });
  }

  void AssignZones() {
    console_.Note("give each node a zone");
    std::vector<NodeId> left = console_.nodes();
    const Duration pause_max = Duration::Milliseconds(console_.rng().Chance(1, 4) ? 600 : 1);
    for (size_t i = 0; !left.empty(); ++i) {
      const NodeId node = console_.Pick(left);
      std::erase(left, node);
      const size_t zone = i <= kZones ? i % kZones : console_.rng().Below(kZones);
      zones_[zone] |= Bit(node);
      world_.config_changes(node).zone = absl::StrCat("zone-", zone);
      console_.Reboot(node);
      console_.RunFor(console_.rng().UniformDuration(pause_max));
    }
    console_.Eventually([this]() -> MaybeViolation {
      const auto has_zone = [](const v1::MemberInfo& node) { return !node.zone().empty(); };
      if (absl::c_all_of(List().nodes(), has_zone)) return std::nullopt;
      return Violation{"", "a node is listed without its zone"};
    });
    if (console_.rng().Chance(3, 4)) return;
    console_.Disturb();
    console_.RunFor(console_.rng().UniformDuration(Duration::Seconds(1)));
    console_.Calm();
  }

  void Balance() {
    console_.Note("shard balance");
    world_.SetReshaping(true);
    CallResult result;
    // A node that is still restarting rightly receives nothing.
    console_.Eventually([&]() -> MaybeViolation {
      result = console_.Settle(MembersCommand("balance { replication_factor: 3 }"));
      if (result.response.admin().membership().passed_over().empty()) return std::nullopt;
      return Violation{"", "a running node is passed over: " + Describe(result)};
    });
    for (const v1::ShardPlacement& shard : result.response.admin().membership().shards()) {
      std::set<std::string> zones;
      for (const NodeId node : console_.nodes()) {
        if (absl::c_linear_search(shard.target(), NodeName(node)))
          zones.insert(world_.config_changes(node).zone);
      }
      console_.ExpectAnswer(zones.size() == kZones, "a shard has two replicas in one zone", result);
    }
    console_.ExpectAnswer(Succeeded(result), "a valid request was refused", result);
    AwaitSpread();
  }

  void AwaitSpread() {
    console_.Eventually([this]() -> MaybeViolation {
      const v1::MembershipState state = List();
      for (uint32_t shard = 0; shard <= console_.shards(); ++shard) {
        const bool meta = shard == console_.shards();
        const ShardId group = meta ? kMetaGroup : ShardId(static_cast<uint16_t>(shard));
        const auto index = static_cast<int>(shard);
        const bool settled = meta || (index < state.shards_size() && state.shards(index).settled());
        if (settled && SurvivesEachZone(group)) continue;
        return Violation{
            "", GroupName(group) + " does not survive the loss of each zone", {.groups = {group}}};
      }
      const v1::ClusterStatus status =
          console_.Insist(AdminCommand("cluster_status {}")).admin().cluster_status();
      const auto safe = [](const v1::ZoneStatus& zone) { return zone.groups_lost().empty(); };
      const auto healthy = [](const v1::NodeStatus& node) { return node.health() == v1::HEALTHY; };
      const auto active = [](const v1::MemberInfo& node) {
        return node.state() == v1::MemberInfo::ACTIVE;
      };
      if (status.zones_size() == kZones && absl::c_all_of(status.zones(), safe) &&
          absl::c_all_of(status.nodes(), healthy) && absl::c_all_of(state.nodes(), active)) {
        return std::nullopt;
      }
      return Violation{"",
                       "the status does not show three safe zones: " + status.ShortDebugString()};
    });
  }

  void CrashAll(uint64_t nodes) {
    std::vector<NodeId> others;
    for (const NodeId node : console_.nodes()) {
      if ((nodes & Bit(node)) == 0) {
        others.push_back(node);
      } else {
        console_.Crash(node);
        // Rule P6 is about silent nodes, so late copies of their messages must not arrive.
        for (const NodeId peer : console_.AllBut(node)) console_.Cut(node, peer);
      }
    }
    console_.SetGateways(others);
  }

  // The first zone has several nodes if any has, so its loss is no case for a repair.
  void LoseAZone() {
    console_.Note("a zone fails");
    const std::string before = Targets();
    CrashAll(zones_[0]);
    writes_.WriteDurably(1);
    console_.RunFor(kRepairAfter + Duration::Seconds(1));
    console_.Expect(Targets() == before,
                    "automatic repair has moved replicas although a zone is down");
    const v1::ClusterStatus status =
        console_.Insist(AdminCommand("cluster_status {}")).admin().cluster_status();
    console_.Expect(status.zones_size() == kZones && !status.zones(1).groups_lost().empty(),
                    "the status says that a second zone may fail: " + status.ShortDebugString());
  }

  void LoseANode() {
    const NodeId victim = console_.DrawNode();
    console_.Note(NodeName(victim) + " stays down");
    std::vector<uint64_t> before;
    const auto shards = static_cast<uint16_t>(console_.shards());
    for (uint16_t shard = 0; shard < shards; ++shard) before.push_back(VotersOf(ShardId(shard)));
    CrashAll(Bit(victim));
    console_.RunFor(kRepairAfter * 6 / 10);
    for (uint16_t shard = 0; shard < shards; ++shard) {
      console_.Expect(before[shard] == 0 || (VotersOf(ShardId(shard)) & ~before[shard]) == 0,
                      "automatic repair has not waited");
    }
    bool rebooted = false;
    console_.Eventually([&]() -> MaybeViolation {
      const v1::MembershipState state = List();
      const auto moving = absl::c_count_if(state.shards(), [](const v1::ShardPlacement& shard) {
        return absl::c_any_of(shard.target(), [&shard](const std::string& node) {
          return !absl::c_linear_search(shard.voters(), node);
        });
      });
      console_.Expect(moving <= kMovesMax, "automatic repair moves too many replicas at once");
      if (moving > 0 && !std::exchange(rebooted, true) && console_.rng().Chance(1, 2))
        console_.Reboot(console_.Pick(console_.AllBut(victim)));
      for (uint16_t shard = 0; shard < shards; ++shard) {
        const uint64_t voters = VotersOf(ShardId(shard));
        if (std::popcount(voters) == 3 && (voters & Bit(victim)) == 0) continue;
        return Violation{
            "", "a shard has not been repaired", {.nodes = {victim}, .groups = {ShardId(shard)}}};
      }
      return std::nullopt;
    });
    writes_.WriteDurably(1);
  }

  Console& console_;
  World& world_;
  DrillWrites writes_{console_};
  std::vector<uint64_t> zones_ = std::vector<uint64_t>(kZones);  // one bit for each node
};

}  // namespace

void DrillZones(Console& console) { ZonesDrill(console).Run(); }

}  // namespace graphdb::sim
