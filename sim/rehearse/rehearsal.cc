#include "sim/rehearse/rehearsal.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/graph/schema_rules.h"
#include "core/migrate/transfer/comparison.h"
#include "sim/env/mutants_on.h"
#include "sim/rehearse/changes.h"
#include "sim/rehearse/faults.h"
#include "sim/rehearse/history_check.h"

namespace graphdb::sim::rehearse {
namespace {

constexpr Duration kLoadAfterFaults = Duration::Milliseconds(500);

// Each method returns false if the run has ended.
class Rehearsal {
 public:
  Rehearsal(const System& system, const Case& run, RunTrace trace)
      : system_(system), change_(run.change), deployment_(system, run, std::move(trace)) {}

  RunResult Run() {
    const bool passed = SetUp() && RunLoad() && Judge();
    GRAPHDB_CHECK(passed != sides_.ended()) << "a step failed without a verdict";
    RunResult result = sides_.SoFar();
    result.attachment = EncodeTimeline(deployment_.timeline());
    return result;
  }

 private:
  bool SetUp() {
    const Side first = IsMigration(change_) ? Side::kSource : Side::kCluster;
    clients_.ConnectTo(first);
    if (!deployment_.Start(first)) return false;
    if (system_.graph && !deployment_.Import(first, system_.graph->snapshot)) return false;
    if (!clients_.SetUp()) return false;
    if (change_ != Change::kLiveMigration) return true;
    deployment_.proxies().StartAll();
    clients_.ConnectToProxy();
    return deployment_.Start(Side::kCluster);
  }

  bool RunLoad() {
    deployment_.BeginLoad();
    clients_.StartLoad();
    const Duration faults_end = ScheduleFaults(deployment_);
    if (!PerformChange(deployment_, clients_)) return false;
    if (faults_end > deployment_.elapsed() && !sides_.For(faults_end - deployment_.elapsed()))
      return false;
    sides_.EndFaults();
    return deployment_.AwaitHealthy(Side::kCluster) && sides_.For(kLoadAfterFaults) &&
           clients_.StopLoad();
  }

  bool Judge() {
    if (!clients_.CheckInvariants() || !ReplicateEverywhere() || !Validate()) return false;
    const bool migrates = IsMigration(change_);
    if (migrates && !(CheckDefinitions() && sides_.CheckReplicas(Side::kSource))) return false;
    return sides_.CheckReplicas(Side::kCluster) &&
           sides_.Check(Side::kCluster, CheckHistory(deployment_, clients_)) &&
           (!migrates || CheckTransactions(Side::kSource)) && CheckTransactions(Side::kCluster);
  }

  // The final oracles read all shards from one engine.
  bool ReplicateEverywhere() {
    if (!sides_.world(Side::kCluster).reshaping()) return true;
    v1::AdminRequest request;
    request.mutable_membership()->mutable_balance()->set_on_every_node(true);
    return deployment_.Require(Side::kCluster, request) && deployment_.AwaitPlacement();
  }

  // Like `shard validate`, this needs an answer from every shard.
  bool Validate() {
    v1::AdminRequest request;
    request.mutable_stats()->set_digest(true);
    request.mutable_stats()->set_structure(true);
    const std::optional<v1::AdminResponse> answer = deployment_.Require(Side::kCluster, request);
    return answer && (answer->stats().halves_equal() ||
                      sides_.Fail("graph-symmetry", "a relationship is stored incompletely"));
  }

  bool CheckDefinitions() {
    Terminals& terminals = deployment_.terminals();
    const absl::StatusOr<migrate::IndexDifferences> indexes =
        migrate::CompareIndexes(terminals.CallTo(Side::kSource), terminals.CallTo(Side::kCluster));
    if (!indexes.ok()) return sides_.Fail("definitions", indexes.status().message());
    return indexes->only_in_source.empty() ||
           sides_.Fail("definitions",
                       "the cluster lacks the " + graph::Describe(indexes->only_in_source[0]));
  }

  bool CheckTransactions(Side side) {
    const Observer& observer = sides_.observer(side);
    const bool holds_copies = system_.graph.has_value() || IsMigration(change_);
    return sides_.Check(
        side, observer.transactions().Check(*sides_.world(side).engine(NodeId(0)),
                                            observer.collected().versions(), {}, {}, holds_copies));
  }

  const System& system_;
  const Change change_;
  Deployment deployment_;
  Sides& sides_ = deployment_.sides();
  Clients clients_{deployment_, system_};
};

}  // namespace

RunResult Rehearse(const System& system, const Case& run, RunTrace trace) {
  SetActiveMutant(run.mutant);
  ResetCoverCounts();
  RunResult result = Rehearsal(system, run, std::move(trace)).Run();
  SetActiveMutant("");
  return result;
}

}  // namespace graphdb::sim::rehearse
