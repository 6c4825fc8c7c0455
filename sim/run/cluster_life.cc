#include "sim/run/cluster_life.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/client/users.h"

namespace graphdb::sim {

ClusterLife::ClusterLife(Deployment& deployment, Application& application)
    : deployment_(deployment), application_(application) {
  if (deployment_.trace().tape) world_.loop().choices().Record();
  world_.SetReshaping(options_.reshape_mean > Duration());
  world_.StartAll();
  if (!deployment_.forms_cluster()) deployment_.stepper(Side::kCluster).AllowUnansweredRequests();
}

bool ClusterLife::SetUp() {
  world_.Play(options_.forming_plan);
  const bool formed = application_.CreateData([this] {
    // Rule I1: no read and no write until a majority of the configured peers votes.
    if (deployment_.forms_cluster() && world_.ever_started_count() <= options_.nodes / 2 &&
        application_.driver().counters().acknowledged > 0) {
      deployment_.Fail("forming", "requests were served before a majority had ever been up");
    }
    // No cluster forms if nodes fail faster than they return, and no long transaction commits if
    // buggify or failing calls spoil each attempt. These faults end early, because the retry
    // record of a set-up request could otherwise expire (txn.dedupe_retention).
    if (world_.now() <= options_.form_limit / 4) return;
    deployment_.stepper(Side::kCluster).LetBuggifyAbort(false);
    world_.LetCallsFail(false);
    world_.LetDevicesFail(false);
    world_.StartWhoIsDown();
  });
  if (!formed || deployment_.ended()) return false;
  deployment_.stepper(Side::kCluster).LetBuggifyAbort(true);
  world_.LetCallsFail(true);
  if (options_.users) {
    world_.LetDevicesFail(false);
    world_.StartWhoIsDown();
    if (!AddUsers(deployment_, Side::kCluster)) return false;
  }
  world_.LetDevicesFail(true);
  return NoMistakenMember() && AwaitFirstUpgrade();
}

// A cluster raises its version once all members have joined, and then builds unique keys, which
// conflicts with open transactions. Examples that run alone expect no conflict.
bool ClusterLife::AwaitFirstUpgrade() {
  constexpr Duration kUpgradeTime = Duration::Seconds(3);
  const std::vector<WorkloadSpec>& workloads = options_.workloads;
  const bool examples =
      options_.nodes > 1 && workloads.size() == 1 && workloads[0].name == "examples";
  const auto over = [&] { return options_.warm_up ? observer_.versions().Switched() : !examples; };
  return deployment_.WaitFor(kUpgradeTime, over) != Deployment::Waited::kEnded;
}

// Rule I1: a node whose config differs from the others' must be refused.
bool ClusterLife::NoMistakenMember() {
  for (uint32_t n = 0; n < options_.nodes; ++n) {
    const NodeId node(n);
    if (!world_.RunsMistaken(node)) continue;
    uint32_t groups = 0;
    world_.VisitReplicas(node, [&groups](const ReplicaView&) { ++groups; });
    if (groups == 0) continue;
    return deployment_.Fail(
        Violation{"mistake",
                  absl::StrCat(NodeName(node), " is a member, and its config says ",
                               "another thing than those of the others"),
                  {.nodes = {node}}});
  }
  return true;
}

void ClusterLife::Start() {
  deployment_.SayPhase("load starts");
  deployment_.trace().moments ? world_.PlayAndNote(options_.plan) : world_.Play(options_.plan);
}

bool ClusterLife::Perform() {
  const uint64_t leaders_before = observer_.leaders_seen();
  const Duration lull = std::min(options_.lull, options_.duration);
  if (!deployment_.StepFor(options_.duration - lull)) return false;
  if (options_.drill == Drill::kNone) application_.driver().StopLoad();
  if (!deployment_.StepFor(lull)) return false;
  leader_changes_ = observer_.leaders_seen() - leaders_before;
  return true;
}

bool ClusterLife::Check() {
  return ComesToRest() && NoMistakenMember() && deployment_.CheckEngines(Side::kCluster) &&
         deployment_.CheckSnapshotsAreUsed(Side::kCluster);
}

bool ClusterLife::ComesToRest() {
  const auto counts = [this](NodeId node) { return deployment_.Counts(Side::kCluster, node); };
  const auto await = [this](absl::string_view goal, absl::FunctionRef<bool()> condition) {
    return deployment_.Await(goal, options_.final_limit, condition);
  };
  const bool toy = !deployment_.forms_cluster();
  // The shards resolve the transactions of dead gateways by themselves (rule T6). Unanswered
  // requests between nodes and growing logs would otherwise show only after hours.
  return await("resolved all transactions", [&] { return !observer_.AnyUnresolved(counts); }) &&
         await("switched to the newest cluster version",
               [&] { return toy || !LeftOut().empty() || observer_.versions().Switched(); }) &&
         await("answered what nodes asked each other",
               [&] { return toy || !observer_.AnyUnanswered(counts); }) &&
         await("shortened the logs", [&] { return toy || observer_.LogsAreShort(counts); }) &&
         await("settled", [&] {
           return observer_.Settled(counts) && !deployment_.HasPendingWork(Side::kCluster);
         });
}

std::string ClusterLife::LeftOut() const {
  std::vector<std::string> reasons;
  for (uint32_t n = 0; n < options_.nodes; ++n) {
    if (world_.Faulty(NodeId(n))) reasons.push_back(world_.WhyFaulty(NodeId(n)));
  }
  return absl::StrJoin(reasons, "; ");
}

void ClusterLife::Collect(RunResult* result) {
  result->leader_changes = leader_changes_;
  result->left_out = world_.faults_on() ? "" : LeftOut();
  result->tape = world_.loop().RecordedTape();
  result->moments = world_.moments();
}

}  // namespace graphdb::sim
