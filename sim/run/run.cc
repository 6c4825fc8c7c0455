#include "sim/run/run.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "sim/deployment/deployment.h"
#include "sim/env/mutants_on.h"
#include "sim/history/history_clients.h"
#include "sim/oracles/engine_equality.h"
#include "sim/oracles/index_check.h"
#include "sim/oracles/intents.h"
#include "sim/oracles/observer.h"
#include "sim/oracles/requests.h"
#include "sim/procedures/drills/drills.h"
#include "sim/procedures/drills/reshaper.h"
#include "sim/run/liveness.h"
#include "sim/workload/driver.h"
#include "sim/world/world.h"

namespace graphdb::sim {
namespace {

class Run {
 public:
  Run(const RunOptions& options, const ProgramFactory& factory, RunTrace trace)
      : options_(options),
        factory_(factory),
        deployment_(options.seed, std::nullopt, {options, factory}, std::move(trace)),
        trace_(deployment_.trace()),
        world_(deployment_.outside()),
        observer_(deployment_.observer(Side::kCluster)),
        result_(deployment_.stepper(Side::kCluster).result()),
        driver_(world_, Driver::MakeAssignments(options)),
        liveness_(world_, driver_.client_count()) {
    if (trace_.tape) world_.loop().choices().Record();
    deployment_.SetCollector([this](RunResult* result) { Collect(result); });
    SetCostlyChecks(true);
  }
  ~Run() { SetCostlyChecks(false); }

  RunResult Execute() {
    if (Phases() && Judge() && drill_->Check()) drill_->Conclude();
    RunResult result = deployment_.SoFar();
    for (const Driver::Assignment& assignment : driver_.assignments()) {
      const History* history = assignment.workload->history();
      if (trace_.history && history != nullptr)
        trace_.history(assignment.workload->name(), *history);
    }
    return result;
  }

 private:
  using Waited = Stepper::Waited;

  // A cluster raises its version once all members have joined, and then builds unique keys, which
  // conflicts with open transactions. Examples that run alone expect no conflict.
  bool AwaitFirstUpgrade() {
    constexpr Duration kUpgradeTime = Duration::Seconds(3);
    if (options_.warm_up) {
      const auto switched = [this] { return observer_.versions().Switched(); };
      return deployment_.WaitFor(kUpgradeTime, switched) != Waited::kEnded;
    }
    const std::vector<WorkloadSpec>& workloads = options_.workloads;
    if (options_.nodes == 1 || workloads.size() != 1 || workloads[0].name != "examples") {
      return true;
    }
    return deployment_.WaitFor(kUpgradeTime, [] { return false; }) == Waited::kTooLong;
  }

  // False where the run ended early, with the verdict set.
  bool Phases() {
    world_.SetReshaping(options_.reshape_mean > Duration());
    world_.StartAll();
    forms_cluster_ = world_.program(NodeId(0))->FormsCluster();
    if (!forms_cluster_) deployment_.stepper(Side::kCluster).AllowUnansweredRequests();
    world_.Play(options_.forming_plan);
    driver_.StartSetup();
    if (!Until("formed and set up", options_.form_limit, [&] {
          NoticeEarlyService();
          // Where nodes die faster than they come back no cluster forms: most of the time is
          // without what kills them, and nobody stays down for it. Not later, or what a client
          // made is forgotten before it hears of it (txn.dedupe_retention).
          if (world_.loop().now() > options_.form_limit / 4) {
            world_.LetDevicesFail(false);
            world_.StartWhoIsDown();
          }
          return driver_.setup_done();
        })) {
      return false;
    }
    world_.LetDevicesFail(true);
    if (served_while_forming_) {
      return Fail("forming", "requests were served before a majority had ever been up");
    }
    if (!NoMistakenMember() || !AwaitFirstUpgrade()) return false;
    if (forms_cluster_) drill_ = MakeDrill(deployment_, factory_);
    if (!drill_->SetUp()) return false;
    deployment_.SayPhase("load starts");
    const uint64_t leaders_before = observer_.leaders_seen();
    if (trace_.moments) {
      world_.PlayAndNote(options_.plan);
    } else {
      world_.Play(options_.plan);
    }
    driver_.StartLoad();
    reshaper_.Start();
    if (forms_cluster_) history_.Start();
    drill_->Start();
    if (!drill_->Perform()) return false;
    const Duration lull = std::min(options_.lull, options_.duration);
    if (!deployment_.StepFor(options_.duration - lull)) return false;
    if (options_.drill == Drill::kNone) driver_.StopLoad();
    if (!deployment_.StepFor(lull)) return false;
    deployment_.EndFaults();
    leader_changes_ = observer_.leaders_seen() - leaders_before;
    if (!reshaper_.Finish() || !drill_->Finish()) return false;
    driver_.StopLoad();
    if (!EveryShardAcknowledges()) return false;
    if (!Until("answered what was under way", options_.final_limit,
               [&] { return driver_.idle() && world_.AllUp(); })) {
      return false;
    }
    deployment_.SayPhase("final reads");
    driver_.StartFinal();
    if (!Until("answered the final reads", options_.final_limit,
               [&] { return driver_.final_done(); })) {
      return false;
    }
    if (!HistoryCatchesUp()) return false;
    const auto counts = [this](NodeId node) { return Counts(node); };
    // What dead gateways left behind the shards settle by themselves (rule T6).
    if (!Until("resolved all transactions", options_.final_limit,
               [&] { return !observer_.AnyUnresolved(counts); })) {
      return false;
    }
    if (!SwitchesVersion() || !ComesToRest()) return false;
    return Until("settled", options_.final_limit, [&] { return observer_.Settled(counts); }) &&
           NoMistakenMember();
  }

  bool HistoryCatchesUp() {
    history_.Finish();
    if (history_.done()) return true;
    const Waited waited = deployment_.WaitFor(options_.final_limit * 2, [&] {
      return history_.done() || history_.violation().has_value();
    });
    if (waited == Waited::kEnded) return false;
    if (history_.violation()) return Fail(*history_.violation());
    if (waited == Waited::kMet) return true;
    if (EndsUnrecoverable()) return false;
    // A cluster that has never been complete does not reach the version that they need.
    if (!LeftOut().empty() && absl::StrContains(history_.last_error(), "needs cluster version"))
      return true;
    return Fail("liveness",
                absl::StrCat("the backup, the change feed or a read of the past has not caught up; "
                             "last error: ",
                             history_.last_error(), observer_.Describe()));
  }

  // Rule I1: who has another config than the others was refused before it was started again.
  bool NoMistakenMember() {
    for (uint32_t n = 0; n < options_.nodes; ++n) {
      const NodeId node(n);
      if (!world_.RunsMistaken(node)) continue;
      uint32_t groups = 0;
      world_.VisitReplicas(node, [&groups](const ReplicaView&) { ++groups; });
      if (groups == 0) continue;
      return Fail(Violation{"mistake",
                            absl::StrCat(NodeName(node), " is a member, and its config says ",
                                         "another thing than those of the others"),
                            {.nodes = {node}}});
    }
    return true;
  }

  // All programs are new by now: the cluster's version follows where every member is there.
  bool SwitchesVersion() {
    if (!forms_cluster_) return true;
    for (uint32_t n = 0; n < options_.nodes; ++n) {
      if (world_.Faulty(NodeId(n))) return true;
    }
    return Until("switched to the newest cluster version", options_.final_limit,
                 [&] { return observer_.versions().Switched(); });
  }

  // What would only show after hours: requests between nodes that nobody answers, and logs
  // that grow for ever.
  bool ComesToRest() {
    if (!forms_cluster_) return true;
    const auto counts = [this](NodeId node) { return Counts(node); };
    return Until("answered what nodes asked each other", options_.final_limit,
                 [&] { return !observer_.AnyUnanswered(counts); }) &&
           Until("shortened the logs", options_.final_limit,
                 [&] { return observer_.LogsAreShort(counts); });
  }

  // A toy knows no shards.
  bool EveryShardAcknowledges() {
    if (!forms_cluster_) return true;
    liveness_.Start();
    const Waited waited = deployment_.WaitFor(options_.ack_limit, [&] { return liveness_.Done(); });
    result_.slowest_ack = liveness_.slowest();
    if (waited != Waited::kTooLong) return waited == Waited::kMet;
    constexpr size_t kSilencesShown = 4;
    std::string text;
    Clue clue;
    for (const Liveness::Silence& silence : liveness_.Silences()) {
      const auto excuse = observer_.recovery().OfWrite(silence.shard);
      if (excuse) {
        ++result_.excused[WhyNotName(excuse->why)];
        continue;
      }
      if (observer_.recovery().CannotJoin(silence.gateway)) {
        ++result_.excused[WhyNotName(WhyNot::kNotJoined)];
        continue;
      }
      if (clue.nodes.size() < kSilencesShown) {
        absl::StrAppend(&text, "\n    ", GroupName(silence.shard), " through ",
                        NodeName(silence.gateway), ": ", silence.asked);
      }
      clue.nodes.push_back(silence.gateway);
      clue.groups.push_back(silence.shard);
    }
    if (text.empty()) return !EndsUnrecoverable();
    if (clue.nodes.size() > kSilencesShown) {
      absl::StrAppend(&text, "\n    and ", clue.nodes.size() - kSilencesShown, " more");
    }
    return Fail(Violation{
        "liveness",
        absl::StrCat("a write was not acknowledged within ", DurationText(options_.ack_limit),
                     " of the end of the faults", text, observer_.Describe()),
        std::move(clue)});
  }

  // Of a cluster that can't go on nothing is asked any more: true where the run ends for that.
  bool EndsUnrecoverable() {
    const std::optional<Excuse> excuse = observer_.recovery().OfGroups();
    if (!excuse) return false;
    result_.excused.emplace(WhyNotName(excuse->why), 1);
    result_.unrecoverable = excuse->text;
    if (auto violation = observer_.CompareLogs()) Fail(*violation);
    return true;
  }

  // False where the run ended, with the verdict set.
  template <typename Condition>
  bool Until(absl::string_view what, Duration limit, Condition condition) {
    const Waited waited = deployment_.WaitFor(limit, condition);
    if (waited != Waited::kTooLong) return waited == Waited::kMet;
    if (EndsUnrecoverable()) return false;
    return Fail("liveness",
                absl::StrCat("the cluster has not ", what, " within ", DurationText(limit),
                             driver_.Waiting(), observer_.Describe()));
  }

  bool Fail(const Violation& violation) { return deployment_.Fail(violation); }
  bool Fail(absl::string_view oracle, absl::string_view message) {
    return deployment_.Fail(oracle, message);
  }

  // Rule I1: no read and no write until a majority of the configured peers votes.
  void NoticeEarlyService() {
    if (!forms_cluster_) return;
    const bool majority = world_.ever_started_count() > options_.nodes / 2;
    if (!majority && driver_.counters().acknowledged > 0) served_while_forming_ = true;
  }

  // False where the run is no success.
  bool Judge() {
    if (auto violation = observer_.CompareLogs()) {
      return Fail(*violation);
    }
    if (!JudgeEngines()) return false;
    for (const Driver::Assignment& assignment : driver_.assignments()) {
      const Workload::Verdict verdict = assignment.workload->Check();
      if (verdict.violation) {
        return Fail(*verdict.violation);
      }
      if (!verdict.undecided) continue;
      result_.oracle = assignment.workload->name();
      result_.message = "the oracle ran out of its budget";
      result_.verdict = RunResult::Verdict::kUndecided;
    }
    if (driver_.wrong_refusal()) return Fail(*driver_.wrong_refusal());
    // Last: where a workload sees the same, it says more of it.
    return JudgeTimes() && JudgeTransactions() && result_.verdict == RunResult::Verdict::kOk;
  }

  // A toy tells no timestamps.
  bool JudgeTimes() {
    if (!forms_cluster_) return true;
    const auto violation = CheckTimeOrder(driver_.answers());
    return !violation || Fail(violation->oracle, violation->message);
  }

  bool JudgeTransactions() {
    const std::vector<NodeId> judged = Judged();
    if (judged.empty()) return true;
    const env::KvReader& engine = *world_.engine(judged.front());
    const CollectWatch::Versions& collected = observer_.collected().versions();
    auto violation =
        observer_.transactions().Check(engine, collected, driver_.writes(), driver_.counts());
    if (!violation) violation = history_.Judge(engine, collected);
    return !violation || Fail(*violation);
  }

  // The nodes that have to be equal by now; none where each lacks some leader that it
  // could follow.
  std::vector<NodeId> Judged() const {
    std::vector<NodeId> judged;
    for (uint32_t n = 0; n < options_.nodes; ++n) {
      if (Counts(NodeId(n))) judged.push_back(NodeId(n));
    }
    return judged;
  }

  bool JudgeEngines() {
    const std::vector<NodeId> judged = Judged();
    if (judged.empty()) return true;
    for (size_t i = 1; i < judged.size(); ++i) {
      if (auto violation = CompareEngines(world_, judged.front(), judged[i])) {
        return Fail(*violation);
      }
    }
    // All engines are equal by now.
    const env::KvReader& engine = *world_.engine(judged.front());
    world_.loop().FoldIntoTrace("final.state", DigestOf(engine));
    if (auto violation = CheckIntents(engine, options_.shards)) {
      return Fail(*violation);
    }
    if (!forms_cluster_) return true;
    if (auto violation = CheckCollectDue(engine, options_.shards)) {
      return Fail(*violation);
    }
    if (auto violation = CheckIndexes(engine, options_.shards)) return Fail(*violation);
    const uint64_t versions = options_.versions_max == 0 ? 0 : CountVersions(engine);
    if (versions > options_.versions_max) {
      return Fail("collection", absl::StrCat("an engine holds ", versions,
                                             " versions, versions-max is ", options_.versions_max));
    }
    const bool all_kept =
        options_.knobs.dedupe_retention_periods >= NodeKnobs().dedupe_retention_periods;
    if (auto violation = CheckRequests(engine, options_.shards, driver_.writes(), all_kept)) {
      return Fail(*violation);
    }
    return true;
  }

  // Whether the node has to be as the others in the end.
  bool Counts(NodeId node) const {
    return !world_.Faulty(node) && !observer_.recovery().OutOfReach(node);
  }

  void Collect(RunResult* result) {
    result->leader_changes = leader_changes_;
    result->clients = driver_.counters();
    result->left_out = world_.faults_on() ? "" : LeftOut();
    result->operations = driver_.operation_counts();
    result->tape = world_.loop().RecordedTape();
    result->moments = world_.moments();
    result->conflicts = result->clients.conflicts;
    const auto retried = result->cover.find("txn.conflict_retried");
    if (retried != result->cover.end()) result->conflicts += retried->second;
  }

  std::string LeftOut() const {
    std::vector<std::string> reasons;
    for (uint32_t n = 0; n < options_.nodes; ++n) {
      if (world_.Faulty(NodeId(n))) reasons.push_back(world_.WhyFaulty(NodeId(n)));
    }
    return absl::StrJoin(reasons, "; ");
  }

  const RunOptions options_;
  const ProgramFactory factory_;
  Deployment deployment_;
  RunTrace& trace_;
  World& world_;
  Observer& observer_;
  RunResult& result_;
  Reshaper reshaper_{deployment_};
  std::unique_ptr<Activity> drill_ = std::make_unique<Activity>();
  Driver driver_;
  Liveness liveness_;
  HistoryClients history_{world_};
  uint64_t leader_changes_ = 0;  // during the load
  bool forms_cluster_ = true;
  bool served_while_forming_ = false;
};

}  // namespace

RunResult ExecuteRun(const RunOptions& options, const ProgramFactory& factory, RunTrace trace) {
  GRAPHDB_CHECK(!options.migration.has_value());
  SetActiveMutant(options.mutant);
  ResetCoverCounts();
  RunResult result = Run(options, factory, std::move(trace)).Execute();
  SetActiveMutant("");
  return result;
}

}  // namespace graphdb::sim
