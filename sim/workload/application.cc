#include "sim/workload/application.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/storage/element_keys.h"
#include "core/storage/mvcc.h"
#include "sim/check/history.h"
#include "sim/model/version_history.h"
#include "sim/oracles/requests.h"
#include "sim/scenario/live_plan.h"
#include "sim/workload/trials/trials.h"

namespace graphdb::sim {
namespace {

Timestamp TimestampOfVersion(absl::string_view versioned_key) {
  absl::string_view key;
  Timestamp ts;
  return storage::SplitVersionedKey(versioned_key, &key, &ts) ? ts : Timestamp();
}

}  // namespace

Application::Application(Deployment& deployment)
    : deployment_(deployment),
      options_(deployment.outside().options()),
      driver_(deployment.outside(), Driver::MakeAssignments(options_)) {
  if (!deployment.has_source()) return;
  for (const Driver::Assignment& assignment : driver_.assignments()) {
    assignment.workload->PutFiles(deployment.world(Side::kSource).csv_files());
  }
}

bool Application::Await(absl::string_view goal, Duration limit,
                        absl::FunctionRef<bool()> condition) {
  return deployment_.Await(goal, limit, condition, [this] { return driver_.Waiting(); });
}

bool Application::CreateData(absl::FunctionRef<void()> meanwhile) {
  driver_.StartSetup();
  return Await("formed and set up", options_.form_limit, [&] {
    meanwhile();
    return driver_.setup_done();
  });
}

bool Application::Stop() {
  driver_.StopLoad();
  return Await("answered what was under way", options_.final_limit,
               [this] { return driver_.idle(); });
}

bool Application::Finish() {
  driver_.StopLoad();
  const auto calm = [this] { return driver_.idle() && deployment_.outside().AllUp(); };
  if (!Await("answered what was under way", options_.final_limit, calm)) return false;
  if (!empty()) deployment_.SayPhase("final reads");
  driver_.StartFinal();
  return Await("answered the final reads", options_.final_limit,
               [this] { return driver_.final_done(); });
}

bool Application::Check() {
  if (deployment_.forms_cluster() && !CheckRetryRecords()) return false;
  RunResult& result = deployment_.stepper(Side::kCluster).result();
  for (const Driver::Assignment& assignment : driver_.assignments()) {
    const Workload::Verdict verdict = assignment.workload->Check();
    if (verdict.violation) return deployment_.Fail(*verdict.violation);
    if (!verdict.undecided) continue;
    result.oracle = assignment.workload->name();
    result.message = "the oracle ran out of its budget";
    result.verdict = RunResult::Verdict::kUndecided;
  }
  // These come last, because a workload that sees the same error describes it better.
  return deployment_.Check(Side::kCluster, driver_.wrong_refusal()) &&
         (!deployment_.forms_cluster() ||
          deployment_.Check(Side::kCluster, CheckTimeOrder(driver_.answers()))) &&
         absl::c_all_of(deployment_.sides(),
                        [this](Side side) { return CheckTransactions(side); }) &&
         CheckCountsOfMigration() &&
         absl::c_all_of(options_.workloads, [this](const WorkloadSpec& spec) {
           return deployment_.Check(Side::kCluster, RunTrialsOf(spec.name, options_.seed));
         });
}

bool Application::CheckRetryRecords() {
  std::vector<std::pair<const env::KvReader*, uint32_t>> engines;
  for (const Side side : deployment_.sides()) {
    if (deployment_.FinalEngine(side) == nullptr) return true;
    engines.emplace_back(deployment_.FinalEngine(side), deployment_.world(side).options().shards);
  }
  const bool all_kept =
      options_.knobs.dedupe_retention_periods >= NodeKnobs().dedupe_retention_periods;
  return deployment_.Check(Side::kCluster, CheckRequests(engines, driver_.writes(), all_kept));
}

bool Application::CheckTransactions(Side side) {
  const env::KvReader* const engine = deployment_.FinalEngine(side);
  // The timestamps of a cluster's earlier graph are unrelated to those of the copy that replaces
  // it.
  const auto occupies = [](const LiveStep& step) {
    return step.action == LiveStep::Action::kOccupy;
  };
  const bool occupied = side == Side::kCluster && options_.migration &&
                        absl::c_any_of(LivePlanOf(*options_.migration).steps, occupies);
  if (engine == nullptr || occupied) return true;
  const Observer& observer = deployment_.observer(side);
  const TxnWatch& watch = observer.transactions();
  // A follower that is copied again loses even the versions that it once wrote.
  return deployment_.Check(side, deployment_.has_source()
                                     ? watch.Check(*engine, deployment_.written(side),
                                                   driver_.writes(), {}, /*holds_copies=*/true)
                                     : watch.Check(*engine, observer.collected().versions(),
                                                   driver_.writes(), driver_.counts()));
}

// Neither side alone has every version of a migrated graph.
bool Application::CheckCountsOfMigration() {
  if (!deployment_.has_source() || driver_.counts().empty()) return true;
  const bool is_live = options_.migration->transfer == MigrationPlan::Transfer::kLive;
  VersionHistory model;
  Timestamp source_through;
  for (const auto& [key, value] : deployment_.written(Side::kSource)) {
    // The source may still build unique keys while the cluster already takes writes.
    if (storage::IsUniqueKey(key)) continue;
    model.Add(key, value);
    source_through = std::max(source_through, TimestampOfVersion(key));
  }
  // The import of a later snapshot deletes what is gone at a timestamp of its own choice.
  for (const auto& [key, value] : deployment_.written(Side::kCluster)) {
    const bool continues =
        deployment_.primary() == Side::kCluster && TimestampOfVersion(key) > source_through;
    if (is_live || continues) model.Add(key, value);
  }
  for (const GraphCount& told : driver_.counts()) {
    GraphCount found{told.at};
    for (const auto& [key, version] : model.At(told.at)) {
      ++(storage::TagOfKey(key) == storage::Tag::kNode ? found.nodes : found.edges);
    }
    // A proxy that has just started may ask a follower, which reports its own graph.
    const auto planted = absl::c_count_if(deployment_.planted_nodes(),
                                          [&told](Timestamp ts) { return ts <= told.at; });
    const uint64_t excess = std::max(found.nodes, told.nodes) - std::min(found.nodes, told.nodes);
    if (found.edges == told.edges && std::cmp_less_equal(excess, planted)) continue;
    return deployment_.Fail(
        Mismatch("transactions",
                 absl::StrCat("the size of the graph that a client was told for timestamp ",
                              told.at.value()),
                 SizeText(found.nodes, found.edges), SizeText(told.nodes, told.edges)));
  }
  return true;
}

}  // namespace graphdb::sim
