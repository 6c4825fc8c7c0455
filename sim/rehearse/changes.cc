#include "sim/rehearse/changes.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/migrate/transfer/comparison.h"
#include "sim/rehearse/faults.h"

namespace graphdb::sim::rehearse {
namespace {

constexpr Duration kBetweenSteps = Duration::Seconds(1);
constexpr Duration kLoadWithoutChange = Duration::Seconds(6);
constexpr Duration kDrainLimit = Duration::Seconds(5);
constexpr uint32_t kShiftedPercent = 50;

class Procedure {
 public:
  Procedure(Site& site, Clients& clients)
      : site_(site),
        deployment_(site.deployment()),
        cluster_(deployment_.world(Side::kCluster)),
        clients_(clients),
        random_(StreamSeed(deployment_.seed(), "rehearse.operator", 0)) {}

  bool Run() { return Wait() && Perform() && Wait(); }

 private:
  using Action = LiveStep::Action;

  bool Perform() {
    switch (site_.run().change) {
      case Change::kStandardMigration:
        return MigrateWithDowntime();
      case Change::kLiveMigration:
        return MigrateLive();
      case Change::kUpgrade:
        return Upgrade();
      case Change::kAddNode:
        return AddNode();
      case Change::kReplaceNode:
        return ReplaceNode();
      case Change::kNone:
        break;
    }
    return deployment_.For(kLoadWithoutChange);
  }

  bool Wait() { return deployment_.For(kBetweenSteps) && AwaitBurst(); }
  // The next command then meets running transactions.
  bool AwaitBurst() {
    return deployment_.For(DuringNextBurst(site_.elapsed(), random_) - site_.elapsed());
  }
  bool Announce(const std::string& step) {
    site_.NoteStep(step);
    ScheduleFaultInStep(site_, ++steps_);
    return true;
  }

  // Odd seeds restore the last delta before the cluster starts, and even seeds import it.
  bool MigrateWithDowntime() {
    if (!TakeSnapshot(/*incremental=*/false) || !Announce("graphdb restore") ||
        !site_.Restore(file_, /*incremental=*/false)) {
      return false;
    }
    const bool imports = deployment_.seed() % 2 == 0;
    if (imports && !(StartCluster() && SetReadOnly(Side::kCluster, true))) return false;
    if (!Wait() || !SetReadOnly(Side::kSource, true) || !TakeSnapshot(/*incremental=*/true)) {
      return false;
    }
    Announce(imports ? "import" : "graphdb restore --incremental");
    const bool copied = imports ? site_.Import(Side::kCluster, file_)
                                : site_.Restore(file_, /*incremental=*/true) && StartCluster();
    if (!copied || !Announce("diff") || !Compare()) return false;
    if (imports && !SetReadOnly(Side::kCluster, false)) return false;
    Announce("point the application at the cluster");
    clients_.ConnectTo(Side::kCluster);
    return Wait();
  }

  bool StartCluster() { return Announce("start the cluster") && site_.Start(Side::kCluster); }

  bool TakeSnapshot(bool incremental) {
    Announce(incremental ? "snapshot create --incremental" : "snapshot create");
    v1::AdminRequest request;
    request.mutable_snapshot()->set_incremental(incremental);
    request.mutable_snapshot()->set_base_id(file_id_);
    const std::optional<v1::AdminResponse> answer = site_.Require(Side::kSource, request);
    if (!answer.has_value()) return false;
    file_ = answer->snapshot().data();
    file_id_ = answer->snapshot().snapshot_id();
    return true;
  }

  bool SetReadOnly(Side side, bool enable) {
    Announce(absl::StrCat("readonly ", enable ? "enable" : "disable", " on ", SideName(side)));
    v1::AdminRequest request;
    request.mutable_read_only()->set_enable(enable);
    return site_.Require(side, request).has_value();
  }

  std::optional<migrate::Comparison> Compare() {
    Terminals& terminals = site_.terminals();
    absl::StatusOr<migrate::Comparison> comparison;
    const bool compared = site_.Repeat("a comparison of both sides", [&] {
      comparison = migrate::CompareGraphs(terminals.CallTo(Side::kSource),
                                          terminals.CallTo(Side::kCluster), {});
      return comparison.ok();
    });
    if (!compared) return std::nullopt;
    if (comparison->differences() == 0) return *std::move(comparison);
    deployment_.Fail(Violation{"comparison",
                               absl::StrCat("the cluster differs from the source in ",
                                            comparison->differences(), " of its elements"),
                               WithValues("0 differences", comparison->differences())});
    return std::nullopt;
  }

  // Even seeds also rehearse the way back.
  bool MigrateLive() {
    if (!Migrate("start", Action::kStart) || !AwaitSync() || !Verify() ||
        !Migrate(absl::StrCat("shift-reads ", kShiftedPercent), Action::kShift, kShiftedPercent) ||
        !Switch("cutover", Action::kCutover)) {
      return false;
    }
    if (deployment_.seed() % 2 == 0 &&
        !(Switch("rollback", Action::kRollback) && Switch("cutover", Action::kCutover))) {
      return false;
    }
    return Wait() && Migrate("finalize", Action::kFinalize) &&
           deployment_.Until("both sides to have their final roles",
                             [this] { return site_.watch().state().settled(); });
  }

  bool Migrate(const std::string& command, Action action, uint32_t number = 0) {
    Announce("migrate " + command);
    std::string refusal;
    return site_.Repeat(absl::StrCat("`migrate ", command, "` to succeed"), [&] {
      const auto answer = site_.terminals().Command(action, number);
      if (!answer.has_value() || answer->error().code() == 0) return answer.has_value();
      if (std::exchange(refusal, answer->error().message()) != answer->error().message()) {
        site_.NoteStep(absl::StrCat("migrate ", command, " is refused and repeated: ", refusal));
      }
      Wait();
      return false;
    });
  }

  bool Switch(const std::string& command, Action action) {
    return Wait() && AwaitSync() && AwaitBurst() && Migrate(command, action);
  }

  bool AwaitSync() {
    return site_.Repeat("the follower to catch up", [this] {
      const std::optional<v1::MigrationStatus> status = site_.terminals().Status();
      return status.has_value() && status->synced();
    });
  }

  bool Verify() {
    Announce("migrate verify");
    const std::optional<migrate::Comparison> comparison = Compare();
    if (!comparison.has_value()) return false;
    v1::AdminRequest request;
    v1::MigrationVerification* const result = request.mutable_migrate()->mutable_verified();
    result->set_timestamp(comparison->target_timestamp);
    result->set_compared(comparison->nodes + comparison->relationships);
    return site_.Require(Side::kCluster, request).has_value();
  }

  bool Upgrade() {
    for (uint32_t n = 0; n < cluster_.options().nodes; ++n) {
      const NodeId node(n);
      Announce(absl::StrCat("restart ", NodeName(node), " with the new program"));
      site_.Apply(Side::kCluster, node, FaultKind::kUpgrade, kDrainLimit);
      const auto restarted = [&] {
        return cluster_.ProgramVersion(node) == shard::kNewestClusterVersion;
      };
      if (!deployment_.Until("a node to restart", restarted) ||
          !site_.AwaitHealthy(Side::kCluster) || !AwaitBurst()) {
        return false;
      }
    }
    return Announce("wait for the new cluster version") &&
           deployment_.Poll("the switch to the newest cluster version", [this] {
             return deployment_.observer(Side::kCluster).versions().Switched();
           });
  }

  bool AddNode() {
    const NodeId node(cluster_.options().nodes - 1);
    Announce("node add " + NodeName(node));
    v1::AdminRequest request;
    v1::NodeChange* const added = request.mutable_membership()->mutable_add();
    added->set_name(NodeName(node));
    added->set_raft_address(NodeName(node) + ":9001");
    added->set_client_address(Host::Node(Side::kCluster, node.value()).address());
    if (!site_.Require(Side::kCluster, request)) return false;
    Announce("start " + NodeName(node));
    site_.Apply(Side::kCluster, node, FaultKind::kRestart);
    if (!site_.AwaitPlacement()) return false;
    clients_.ConnectTo(Side::kCluster);
    request.mutable_membership()->mutable_balance();
    return Wait() && Announce("shard balance") && site_.Require(Side::kCluster, request) &&
           site_.AwaitPlacement();
  }

  // The founder is spared, because its config could found a second cluster while it is cut off.
  bool ReplaceNode() {
    const RunOptions& options = cluster_.options();
    const NodeId node(static_cast<uint32_t>((options.founder + random_.Below(options.nodes - 1)) %
                                            options.nodes));
    const std::optional<v1::MembershipState> members = site_.Members();
    if (!members.has_value()) return false;
    Announce("destroy the disk of " + NodeName(node));
    cluster_.Wipe(node);
    v1::AdminRequest request;
    v1::NodeChange* const replaced = request.mutable_membership()->mutable_replace();
    replaced->set_name(NodeName(node));
    replaced->set_store_id(members->nodes(static_cast<int>(node.value())).store_id());
    // The command is refused as long as the node seems to be running.
    const auto replace = [&] {
      const auto answer = site_.terminals().Admin(Side::kCluster, request);
      return answer.has_value() && answer->error().code() == 0;
    };
    return Wait() && Announce("node replace " + NodeName(node)) &&
           site_.Repeat("`node replace` to succeed", replace) && site_.AwaitPlacement();
  }

  Site& site_;
  Deployment& deployment_;
  World& cluster_;
  Clients& clients_;
  Random random_;
  uint32_t steps_ = 0;
  std::string file_;  // the newest snapshot or delta
  std::string file_id_;
};

}  // namespace

bool PerformChange(Site& site, Clients& clients) { return Procedure(site, clients).Run(); }

}  // namespace graphdb::sim::rehearse
