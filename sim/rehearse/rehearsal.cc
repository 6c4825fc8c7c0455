#include "sim/rehearse/rehearsal.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/graph/schema_rules.h"
#include "core/migrate/transfer/comparison.h"
#include "sim/env/mutants_on.h"
#include "sim/oracles/result_watch.h"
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
      : system_(system), change_(run.change), site_(system, run, std::move(trace)) {}

  RunResult Run() {
    const bool passed = SetUp() && RunLoad() && Judge();
    GRAPHDB_CHECK(passed != deployment_.ended()) << "a step failed without a verdict";
    RunResult result = deployment_.SoFar();
    result.attachment = EncodeTimeline(site_.timeline());
    return result;
  }

 private:
  bool SetUp() {
    const Side first = IsMigration(change_) ? Side::kSource : Side::kCluster;
    clients_.ConnectTo(first);
    if (!site_.Start(first)) return false;
    if (system_.graph && !site_.Import(first, system_.graph->snapshot)) return false;
    if (!clients_.SetUp()) return false;
    if (change_ != Change::kLiveMigration) return true;
    site_.proxies().StartAll();
    clients_.ConnectToProxy();
    return site_.Start(Side::kCluster);
  }

  bool RunLoad() {
    site_.BeginLoad();
    clients_.StartLoad();
    const Duration faults_end = ScheduleFaults(site_);
    if (!PerformChange(site_, clients_)) return false;
    if (faults_end > site_.elapsed() && !deployment_.For(faults_end - site_.elapsed()))
      return false;
    deployment_.EndFaults();
    return site_.AwaitHealthy(Side::kCluster) && deployment_.For(kLoadAfterFaults) &&
           clients_.StopLoad();
  }

  bool Judge() {
    if (!clients_.CheckInvariants() || !ReplicateEverywhere() || !Validate()) return false;
    const bool migrates = IsMigration(change_);
    if (migrates && !(CheckDefinitions() && deployment_.CheckReplicas(Side::kSource))) return false;
    return deployment_.CheckReplicas(Side::kCluster) &&
           deployment_.Check(Side::kCluster, CheckHistory(site_, clients_)) &&
           (!migrates || CheckTransactions(Side::kSource)) && CheckTransactions(Side::kCluster) &&
           (!migrates || CheckReads(Side::kSource)) && CheckReads(Side::kCluster);
  }

  bool CheckReads(Side side) {
    return deployment_.Check(side, ResultWatch::VerdictOn(deployment_.world(side)));
  }

  // The final oracles read all shards from one engine.
  bool ReplicateEverywhere() {
    if (!deployment_.world(Side::kCluster).reshaping()) return true;
    v1::AdminRequest request;
    request.mutable_membership()->mutable_balance()->set_on_every_node(true);
    return site_.Require(Side::kCluster, request) && site_.AwaitPlacement();
  }

  // Like `shard validate`, this needs an answer from every shard.
  bool Validate() {
    v1::AdminRequest request;
    request.mutable_stats()->set_digest(true);
    request.mutable_stats()->set_structure(true);
    const std::optional<v1::AdminResponse> answer = site_.Require(Side::kCluster, request);
    return answer && (answer->stats().halves_equal() ||
                      deployment_.Fail(Violation{
                          "graph-symmetry", "a relationship is stored incompletely",
                          WithValues("equal digests of both directions", "different digests")}));
  }

  bool CheckDefinitions() {
    Terminals& terminals = site_.terminals();
    const absl::StatusOr<migrate::IndexDifferences> indexes =
        migrate::CompareIndexes(terminals.CallTo(Side::kSource), terminals.CallTo(Side::kCluster));
    if (!indexes.ok()) return deployment_.Fail("definitions", indexes.status().message());
    return indexes->only_in_source.empty() ||
           deployment_.Fail(
               Violation{"definitions",
                         "the cluster lacks the " + graph::Describe(indexes->only_in_source[0]),
                         WithValues(graph::Describe(indexes->only_in_source[0]), "absent")});
  }

  bool CheckTransactions(Side side) {
    const Observer& observer = deployment_.observer(side);
    const bool holds_copies = system_.graph.has_value() || IsMigration(change_);
    return deployment_.Check(
        side, observer.transactions().Check(*deployment_.world(side).engine(NodeId(0)),
                                            observer.collected().versions(), {}, {}, holds_copies));
  }

  const System& system_;
  const Change change_;
  Site site_;
  Deployment& deployment_ = site_.deployment();
  Clients clients_{site_, system_};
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
