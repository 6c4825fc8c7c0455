#include "sim/serve/deployment.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/cluster/node/node.h"
#include "core/storage/keys.h"
#include "sim/client/import_file.h"
#include "sim/deployment/server_setup.h"

namespace graphdb::sim {
namespace {

constexpr uint32_t kServedNodes = 3;
constexpr uint32_t kServedShards = 3;
constexpr Duration kCommandPause = Duration::Milliseconds(50);
constexpr Duration kCommitTime = Duration::Milliseconds(4);

RunOptions ServedOptions(uint64_t seed, Side side) {
  RunOptions options;
  options.seed = StreamSeed(seed, "serve.world", static_cast<uint64_t>(side));
  options.nodes = side == Side::kSource ? 1 : kServedNodes;
  options.shards = side == Side::kSource ? 1 : kServedShards;
  options.version = shard::kNewestClusterVersion;
  options.events_max = UINT64_MAX;
  return options;
}

// A switch is refused until the follower has caught up.
Attempts UntilAccepted() { return {.repeats = std::not_fn(Succeeded), .pause = kCommandPause}; }

v1::ClientRequest SwitchTo(Side primary) {
  return AdminCommand(primary == Side::kCluster ? "migrate { cutover {} }"
                                                : "migrate { rollback {} }");
}

}  // namespace

ServedDeployment::ServedDeployment(const ServeSettings& settings,
                                   std::function<void(const std::string&)> say)
    : say_(std::move(say)),
      random_(StreamSeed(settings.seed, "serve.faults", 0)),
      source_(1),
      cluster_(kServedShards),
      deployment_(settings.seed, SetupOf(Side::kSource, settings),
                  SetupOf(Side::kCluster, settings), {}),
      network_(deployment_, {}) {
  deployment_.world(Side::kSource)
      .SetApplyListener(std::bind_front(&CommittedState::Apply, &source_));
  deployment_.world(Side::kCluster)
      .SetApplyListener(std::bind_front(&CommittedState::Apply, &cluster_));
}

ServedDeployment::~ServedDeployment() {
  deployment_.outside().loop().End(ProxyActor(0));
  deployment_.outside().loop().PurgeEnded();
}

Deployment::Setup ServedDeployment::SetupOf(Side side, const ServeSettings& settings) {
  Deployment::Setup setup =
      ServerSetup(side, ServedOptions(settings.seed, side), &network_, settings.clock_unix_ms);
  // No client can tell, and the audit of the logs reads whole segments.
  setup.options.knobs.log_segment_bytes = 1u << 20;
  setup.options.knobs.checks_statements = settings.checks_statements;
  return setup;
}

bool ServedDeployment::Start(absl::string_view snapshot) {
  const std::string source = Host::Node(Side::kSource, 0).address();
  const v1::ClientRequest start = AdminCommand("migrate { start: '" + source + "' }");
  if (!deployment_.Form()) return false;
  const Attempts on_source{.side = Side::kSource};
  if (!snapshot.empty() &&
      !(ImportFile(deployment_, operator_, operator_.AdminCall(on_source), std::string(snapshot)) &&
        operator_.Require(CypherCommand("CALL db.awaitIndexes()"), on_source))) {
    return false;
  }
  if (!RunCommand(start) || !RunCommand(SwitchTo(Side::kCluster))) return false;
  migrate::WriteProxyOptions options;
  options.primary = {source};
  for (const Host host : network_.NodesOf(Side::kCluster)) options.shadow.push_back(host.address());
  const Duration poll_interval = options.poll_interval;
  World& world = deployment_.outside();
  proxy_.emplace(world, world.loop().Begin(ProxyActor(0)), std::move(options),
                 network_.RemoteOf({Host::Kind::kProxy, 0}));
  proxy().Start();
  return deployment_.For(poll_interval);
}

bool ServedDeployment::RunCommand(const v1::ClientRequest& command) {
  return Succeeded(operator_.Ask(command, UntilAccepted()));
}

ShardId ServedDeployment::ChooseShard(bool at_gateway) {
  World& world = deployment_.outside();
  for (uint16_t shard = 0; at_gateway && shard < kServedShards; ++shard) {
    Program* const leader = world.program(world.LeaderOf(ShardId(shard)).value_or(NodeId(0)));
    if (leader != nullptr && leader->cluster_node()->memory().open_transactions > 0)
      return ShardId(shard);
  }
  return ShardId(static_cast<uint16_t>(random_.Below(kServedShards)));
}

std::string ServedDeployment::Strike(CommitFault fault, bool at_gateway) {
  calm_ = has_struck_ = false;
  if (fault == CommitFault::kCutover) {
    RollBackAndCutOver();
    return "the live migration is rolled back and cut over again";
  }
  FaultAction action;
  if (fault == CommitFault::kPowerLoss) {
    action.target.kind = FaultTarget::Kind::kAll;
    PlayAndEnd(action, FaultKind::kRestart, "all nodes are started again");
    return "all nodes lose power";
  }
  const ShardId shard = ChooseShard(at_gateway);
  const std::optional<NodeId> leader = deployment_.outside().LeaderOf(shard);
  action.target.node = leader.value_or(NodeId(0));
  const std::string name = NodeName(action.target.node);
  const std::string role = leader ? absl::StrCat(", the leader of shard ", shard.value(), ",") : "";
  if (fault == CommitFault::kLeaderCrash) {
    PlayAndEnd(action, FaultKind::kRestart, name + " is started again");
    return name + role + " crashes";
  }
  action.kind = FaultKind::kPartition;
  action.groups = {{action.target.node}};
  PlayAndEnd(action, FaultKind::kHeal, name + " is connected again");
  return name + role + " is cut off from its peers";
}

void ServedDeployment::RollBackAndCutOver() {
  const auto cut_over = [this] {
    operator_.AskThen(SwitchTo(Side::kCluster), UntilAccepted(), [this](const CallResult&) {
      say_("the cluster is the primary");
      calm_ = true;
    });
  };
  operator_.AskThen(SwitchTo(Side::kSource), UntilAccepted(), [this, cut_over](const CallResult&) {
    say_("the single node is the primary");
    has_struck_ = true;
    deployment_.After(Duration::Milliseconds(random_.Between(20, 200)), "serve.command", cut_over);
  });
}

void ServedDeployment::PlayAndEnd(FaultAction fault, FaultKind end, std::string ended) {
  fault.at = random_.UniformDuration(kCommitTime);
  deployment_.outside().Play({fault});
  deployment_.After(kCommitTime, "serve.struck", [this] { has_struck_ = true; });
  fault.kind = end;
  // Longer than an election takes.
  deployment_.After(Duration::Milliseconds(random_.Between(1'200, 2'000)), "serve.recover",
                    [this, fault, ended = std::move(ended)] {
                      deployment_.outside().Apply(fault);
                      say_(ended);
                      calm_ = true;
                    });
}

bool ServedDeployment::CheckAtRest() {
  if (!deployment_.Until("the last fault to end", [this] { return calm_; })) return false;
  deployment_.EndFaults();
  // The rollback brings the source up to date.
  return RunCommand(SwitchTo(Side::kSource)) && CompareSides() &&
         RunCommand(AdminCommand("migrate { abort: true }")) &&
         deployment_.CheckReplicas(Side::kSource) && deployment_.CheckReplicas(Side::kCluster);
}

bool ServedDeployment::CompareSides() {
  const std::vector<std::string> keys =
      DifferingKeys(source_.ContentAt(kMaxTimestamp), cluster_.ContentAt(kMaxTimestamp));
  return keys.empty() ||
         deployment_.Fail("copy", absl::StrCat("the two sides differ in ", keys.size(),
                                               " keys, first in ", storage::DescribeKey(keys[0])));
}

}  // namespace graphdb::sim
