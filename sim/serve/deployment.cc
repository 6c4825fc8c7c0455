#include "sim/serve/deployment.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/storage/keys.h"
#include "sim/world/cluster_program.h"

namespace graphdb::sim {
namespace {

constexpr uint32_t kServedNodes = 3;
constexpr uint32_t kServedShards = 3;
constexpr Duration kCommandTimeout = Duration::Seconds(15);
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

void UseServerLimits(cluster::NodeOptions* node) {
  const cluster::NodeOptions server;
  node->tuning = server.tuning;
  node->max_append_entries = server.max_append_entries;
  node->adjacency_cache_lists = server.adjacency_cache_lists;
  node->node_cache_bytes = server.node_cache_bytes;
  node->read_cache_bytes = server.read_cache_bytes;
  node->log_segment_bytes = server.log_segment_bytes;
  node->log_bytes_max = server.log_bytes_max;
  node->log_entries_kept = server.log_entries_kept;
}

v1::MigrateRequest SwitchTo(Side primary) {
  v1::MigrateRequest command;
  primary == Side::kCluster ? command.mutable_cutover() : command.mutable_rollback();
  return command;
}

}  // namespace

ServedDeployment::ServedDeployment(const ServeSettings& settings,
                                   std::function<void(const std::string&)> say)
    : say_(std::move(say)),
      random_(StreamSeed(settings.seed, "serve.faults", 0)),
      source_(1),
      cluster_(kServedShards),
      deployment_(settings.seed,
                  Deployment::Setup{ServedOptions(settings.seed, Side::kSource),
                                    NodesOf(Side::kSource, settings.clock_unix_ms)},
                  {ServedOptions(settings.seed, Side::kCluster),
                   NodesOf(Side::kCluster, settings.clock_unix_ms)},
                  {}),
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

ProgramFactory ServedDeployment::NodesOf(Side side, int64_t clock_unix_ms) {
  const ProgramFactory nodes = EditedClusterProgramFactory([side](cluster::NodeOptions* node) {
    for (uint32_t n = 0; n < node->peers.size(); ++n) {
      node->peers[n].client_address = Host::Node(side, n).address();
    }
    UseServerLimits(node);
  });
  const int64_t offset_ms = clock_unix_ms - ClockModel().wall_unix_ms_at_start;
  return [this, side, nodes, offset_ms](const ProgramOptions& options, env::Env& env) {
    env.remote = &network_.RemoteOf(Host::Node(side, options.self.value()));
    static_cast<SimClock&>(env.clock).StepWall(offset_ms);
    return nodes(options, env);
  };
}

bool ServedDeployment::Start() {
  v1::MigrateRequest start;
  start.set_start(Host::Node(Side::kSource, 0).address());
  if (!deployment_.Form() || !RunCommand(start) || !RunCommand(SwitchTo(Side::kCluster)))
    return false;
  migrate::WriteProxyOptions options;
  options.primary = {start.start()};
  for (const Host host : network_.NodesOf(Side::kCluster)) options.shadow.push_back(host.address());
  const Duration poll_interval = options.poll_interval;
  World& world = deployment_.outside();
  proxy_.emplace(world, world.loop().Begin(ProxyActor(0)), std::move(options),
                 network_.RemoteOf({Host::Kind::kProxy, 0}));
  proxy().Start();
  return deployment_.For(poll_interval);
}

// NOLINTBEGIN(misc-no-recursion): the command is repeated from a timer.
void ServedDeployment::Command(const v1::MigrateRequest& command, Duration begun,
                               const std::function<void()>& done) {
  v1::ClientRequest request;
  *request.mutable_admin()->mutable_migrate() = command;
  const auto answered = [=, this](const absl::Status& status, bool,
                                  const v1::ClientResponse& response) {
    if (status.ok() && response.error().code() == 0) return done();
    if (deployment_.now() > begun + Deployment::kLimit) {
      deployment_.FailToProgress(absl::StrCat("the command '", command.ShortDebugString(),
                                              "' keeps failing: ", status.message(),
                                              response.error().message()));
    }
    deployment_.After(kCommandPause, "serve.command", [=, this] { Command(command, begun, done); });
  };
  network_.Ask({Host::Kind::kClient, kFirstTerminal}, Host::Node(Side::kCluster, 0), request,
               kCommandTimeout, answered);
}
// NOLINTEND(misc-no-recursion)

bool ServedDeployment::RunCommand(const v1::MigrateRequest& command) {
  calm_ = false;
  Command(command, deployment_.now(), [this] { calm_ = true; });
  while (!calm_ && !deployment_.ended()) deployment_.Step();
  return !deployment_.ended();
}

std::string ServedDeployment::Strike(CommitFault fault) {
  calm_ = false;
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
  const ShardId shard(static_cast<uint16_t>(random_.Below(kServedShards)));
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
    Command(SwitchTo(Side::kCluster), deployment_.now(), [this] {
      say_("the cluster is the primary");
      calm_ = true;
    });
  };
  Command(SwitchTo(Side::kSource), deployment_.now(), [this, cut_over] {
    say_("the single node is the primary");
    deployment_.After(Duration::Milliseconds(random_.Between(20, 200)), "serve.command", cut_over);
  });
}

void ServedDeployment::PlayAndEnd(FaultAction fault, FaultKind end, std::string ended) {
  fault.at = random_.UniformDuration(kCommitTime);
  deployment_.outside().Play({fault});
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
  v1::MigrateRequest abort;
  abort.set_abort(true);
  return RunCommand(SwitchTo(Side::kSource)) && CompareSides() && RunCommand(abort) &&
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
