#include "sim/procedures/drills/status_trial.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "sim/client/operator.h"
#include "sim/procedures/drills/health_oracle.h"

namespace graphdb::sim {
namespace {

constexpr int kTries = 3;
// A node remembers for 15 s that its disk was slow.
constexpr Duration kRecovers = Duration::Seconds(20);
constexpr Duration kAsksAgain = Duration::Seconds(4);

// What replicas say of themselves.
struct Replica {
  bool leads = false;
  Term term;
  LogIndex first, last, commit, applied;

  friend bool operator==(const Replica&, const Replica&) = default;
};

struct Truth {
  std::map<std::pair<NodeId, ShardId>, Replica> replicas;
  std::map<ShardId, std::string> leaders;
  bool all_follow = true;  // or lead: who looks for a leader says so, and rightly

  friend bool operator==(const Truth&, const Truth&) = default;
};

Truth Look(const World& world) {
  Truth truth;
  for (uint32_t n = 0; n < world.options().nodes; ++n) {
    world.VisitReplicas(NodeId(n), [&](const ReplicaView& view) {
      truth.replicas[{NodeId(n), view.group}] = {view.is_leader, view.term,   view.first,
                                                 view.last,      view.commit, view.applied};
      if (view.is_leader) truth.leaders[view.group] = NodeName(NodeId(n));
      truth.all_follow = truth.all_follow && (view.is_leader || view.knows_leader);
    });
  }
  return truth;
}

template <typename Names>
bool AreAll(const Names& names, uint32_t nodes) {
  bool all = names.size() == static_cast<int>(nodes);
  for (int i = 0; all && i < names.size(); ++i) {
    all = names[i] == NodeName(NodeId(static_cast<uint32_t>(i)));
  }
  return all;
}

bool Fits(const v1::RaftStats& stats, NodeId asked, const Truth& truth, uint32_t nodes) {
  for (const v1::RaftGroupStats& group : stats.groups()) {
    const ShardId id(static_cast<uint16_t>(group.group()));
    const auto found = truth.replicas.find({asked, id});
    if (found == truth.replicas.end()) return false;
    const Replica& replica = found->second;
    const bool role = group.role() == (replica.leads ? "leader" : "follower");
    const bool log = group.first_index() == replica.first.value() &&
                     group.last_index() == replica.last.value() &&
                     group.commit() == replica.commit.value() &&
                     group.applied() == replica.applied.value();
    if (!role || !log || group.term() != replica.term.value()) return false;
    if (group.leader() != truth.leaders.at(id)) return false;
    if (!AreAll(group.voters(), nodes) || group.learners_size() > 0) return false;
  }
  return stats.node() == NodeName(asked) && stats.log_bytes() > 0 && stats.log_segments() > 0 &&
         stats.groups_size() == static_cast<int>(truth.leaders.size());
}

bool Fits(const v1::ShardMap& map, const Truth& truth, uint32_t nodes) {
  uint32_t next_slot = 0;
  for (const v1::ShardInfo& shard : map.shards()) {
    if (shard.epoch() == 0 || shard.epoch() > map.epoch() || shard.slots_size() != 1 ||
        shard.slots(0).first() != std::exchange(next_slot, shard.slots(0).last() + 1)) {
      return false;
    }
    const auto leader = truth.leaders.find(ShardId(static_cast<uint16_t>(shard.shard())));
    if (leader == truth.leaders.end() || shard.leader() != leader->second) return false;
    if (!AreAll(shard.replicas(), nodes)) return false;
  }
  return map.shards_size() + 1 == static_cast<int>(truth.leaders.size());
}

// Rule I2: whom each group is to be led by.
bool AllPreferred(const Truth& truth, const RunOptions& options) {
  for (const auto& [group, leader] : truth.leaders) {
    const uint32_t node = group == kMetaGroup ? options.founder - 1 : group.value() % options.nodes;
    if (leader != NodeName(NodeId(node))) return false;
  }
  return true;
}

bool Fits(const v1::ClusterStatus& status, const Truth& truth, const RunOptions& options) {
  const bool counts = status.configured() == options.nodes && status.voters() == options.nodes &&
                      status.num_shards() == options.shards &&
                      status.nodes_size() == static_cast<int>(options.nodes);
  // A change of the members also changes which leaders are preferred.
  const bool reshaped = options.reshape_mean > Duration() || options.drill != Drill::kNone;
  if (!counts || (!reshaped && status.preferred_leaders() != AllPreferred(truth, options)))
    return false;
  size_t led = 0;
  for (const v1::NodeStatus& node : status.nodes()) {
    // One with a slow disk is degraded.
    const bool there = node.health() == v1::HEALTHY || node.health() == v1::DEGRADED;
    if (!there || node.groups_voting() != truth.leaders.size()) return false;
    for (const uint32_t shard : node.shards_led()) {
      if (truth.leaders.at(ShardId(static_cast<uint16_t>(shard))) != node.name()) return false;
    }
    if (node.meta_leader() != (truth.leaders.at(kMetaGroup) == node.name())) return false;
    led += static_cast<size_t>(node.shards_led_size()) + (node.meta_leader() ? 1 : 0);
  }
  return led == truth.leaders.size();
}

// The fields that follow from the configs and the stores.
bool NamesNodes(const v1::ClusterStatus& status, World& world) {
  constexpr size_t kClusterIdDigits = 32;
  const bool shows_migration =
      status.has_read_only() || status.has_origin() || status.has_migration();
  if (status.cluster_id().size() != kClusterIdDigits ||
      (shows_migration && !world.options().migration) ||
      status.cluster_version() != world.ProgramVersion(NodeId(0))) {
    return false;
  }
  for (int i = 0; i < status.nodes_size(); ++i) {
    const NodeId id(static_cast<uint32_t>(i));
    const v1::NodeStatus& node = status.nodes(i);
    if (node.name() != NodeName(id) || node.client_address() != NodeName(id) + ":9000" ||
        node.store_id() != world.program(id)->MemberStore().value() ||
        node.groups_expected() != status.num_shards() + 1 ||
        !absl::c_is_sorted(node.shards_led())) {
      return false;
    }
  }
  return true;
}

bool Fits(const v1::ShardMapCheck& check, const Truth& truth, uint32_t nodes) {
  return Fits(check.map(), truth, nodes) && check.problems().empty() &&
         check.nodes_unreachable().empty() && AreAll(check.nodes_checked(), nodes);
}

bool Fits(const v1::AdminResponse& answer, NodeId asked, const Truth& truth, World& world) {
  const RunOptions& options = world.options();
  if (answer.has_shard_map_check()) return Fits(answer.shard_map_check(), truth, options.nodes);
  if (answer.has_raft_stats()) return Fits(answer.raft_stats(), asked, truth, options.nodes);
  if (answer.has_shard_map()) return Fits(answer.shard_map(), truth, options.nodes);
  return Fits(answer.cluster_status(), truth, options) &&
         NamesNodes(answer.cluster_status(), world);
}

std::string Describe(const Truth& truth) {
  std::string text;
  for (const auto& [group, leader] : truth.leaders) {
    absl::StrAppend(&text, text.empty() ? "" : ", ", GroupName(group), " is led by ", leader);
  }
  return text;
}

std::optional<v1::ClientResponse> Ask(Deployment& deployment, NodeId asked, const char* command) {
  return Operator(deployment, /*client=*/0).Require(AdminCommand(command), {.gateway = [asked] {
                                                      return asked;
                                                    }});
}

// The names of those that call themselves other than healthy or ready; unset: no answer.
std::optional<std::string> Ailing(Deployment& deployment, NodeId asked) {
  const auto answer = Ask(deployment, asked, "cluster_status {}");
  if (!answer) return std::nullopt;
  std::string names;
  for (const v1::NodeStatus& node : answer->admin().cluster_status().nodes()) {
    if (node.health() == v1::HEALTHY) continue;
    absl::StrAppend(&names, names.empty() ? "" : ", ", node.name());
  }
  for (uint32_t n = 0; n < deployment.outside().options().nodes; ++n) {
    const std::string why = WhyNotReady(deployment.outside(), NodeId(n));
    if (why.empty()) continue;
    absl::StrAppend(&names, names.empty() ? "" : ", ", NodeName(NodeId(n)), " (", why, ")");
  }
  return names;
}

// A gateway that runs no request has returned all of its memory.
MaybeViolation CheckServers(World& world) {
  for (uint32_t n = 0; n < world.options().nodes; ++n) {
    const Program* const program = world.program(NodeId(n));
    if (program == nullptr) continue;
    const cluster::WorkStats work = program->Server().work;
    if (work.running > 0 || (work.memory_bytes == 0 && work.waiting_for_memory == 0)) continue;
    return Violation{
        "status",
        absl::StrCat(NodeName(NodeId(n)), " runs no request, but has reserved ", work.memory_bytes,
                     " bytes, and ", work.waiting_for_memory, " requests wait for memory"),
        {.nodes = {NodeId(n)}}};
  }
  return std::nullopt;
}

// What was wrong with a node passes, and what it thinks of itself.
MaybeViolation CheckHealth(Deployment& deployment, NodeId asked) {
  const Duration end = deployment.now() + kRecovers;
  for (;;) {  // ends with the time
    const std::optional<std::string> ailing = Ailing(deployment, asked);
    if (!ailing || ailing->empty()) return std::nullopt;
    if (deployment.now() > end) {
      return Violation{"status",
                       absl::StrCat("cluster status is still unhealthy after ",
                                    DurationText(kRecovers), " without faults\n    ", *ailing)};
    }
    const Duration next = deployment.now() + kAsksAgain;
    deployment.Until("the next status", [&] { return deployment.now() >= next; });
  }
}

}  // namespace

MaybeViolation CheckStatus(Deployment& deployment, NodeId asked) {
  World& world = deployment.outside();
  for (const char* const command :
       {"raft_stats {}", "shard_map {}", "cluster_status {}", "check_shard_map {}"}) {
    for (int i = 0; i < kTries; ++i) {
      const Truth before = Look(world);
      const auto answer = Ask(deployment, asked, command);
      if (!answer) return std::nullopt;
      const Truth truth = Look(world);
      const bool calm = truth == before && truth.all_follow &&
                        truth.leaders.size() == world.options().shards + 1u;
      if (!calm) continue;
      if (Fits(answer->admin(), asked, truth, world)) break;
      return Violation{
          "status",
          absl::StrCat(NodeName(asked), " reported a wrong cluster status\n    reported: ",
                       answer->admin().ShortDebugString(), "\n    actual: ", Describe(truth)),
          {.nodes = {asked}}};
    }
  }
  if (auto violation = CheckHealth(deployment, asked)) return violation;
  return CheckServers(world);
}

}  // namespace graphdb::sim
