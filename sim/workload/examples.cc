#include "sim/workload/examples.h"

#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "sim/examples/drawn_cases.h"
#include "sim/examples/identities.h"
#include "sim/model/batches.h"

namespace graphdb::sim {
namespace {

constexpr size_t kDrawnCases = 80;
constexpr uint64_t kPlansCasesMax = 3;  // for each client; a case has over 30 statements
constexpr uint32_t kIdentityClientsMax = 1000;
// The cluster must not choose the anchor's id, because an explicit transaction would then fail.
constexpr uint64_t kAnchorOffset = 5'000'000;

// Whether nothing can keep a valid statement from succeeding.
bool IsCalm(const RunOptions& options) {
  const RunOptions plain;
  const bool alone = options.workloads.size() == 1 && options.workloads[0].clients == 1;
  const bool no_events = options.plan.empty() && options.forming_plan.empty() &&
                         options.buggify.empty() && options.reshape_mean == Duration() &&
                         options.tape.value_or(Tape()) == Tape();
  return alone && no_events && options.network == plain.network && options.slow_links.empty() &&
         options.clients == plain.clients && options.disk == plain.disk && options.kv == plain.kv;
}

}  // namespace

ExamplesWorkload::ExamplesWorkload(uint64_t first_id, uint32_t clients, const RunOptions& options,
                                   ExampleSet set)
    : first_id_(first_id),
      clients_(clients),
      calm_(IsCalm(options)),
      set_(std::move(set)),
      anchor_(absl::StrCat("Anchor", first_id)),
      order_(set_.cases.size() + kDrawnCases) {
  Random rng(StreamSeed(options.seed, "examples.order", first_id));
  std::iota(order_.begin(), order_.end(), 0);
  for (size_t i = order_.size() - 1; i > 0; --i) std::swap(order_[i], order_[rng.Below(i + 1)]);
}

ExamplesWorkload::ExamplesWorkload(uint64_t first_id, bool plans)
    : first_id_(first_id),
      clients_(kIdentityClientsMax),
      calm_(false),
      plans_(plans),
      set_(IdentityFiles()),
      anchor_(absl::StrCat("Anchor", first_id)) {}

void ExamplesWorkload::PutFiles(SimCsvFiles& files) const {
  for (const auto& [path, file] : set_.files) files.Put(path, file.rows, file.damaged);
}

std::vector<v1::BatchRequest> ExamplesWorkload::Setup() {
  v1::BatchRequest batch;
  AddCreateNode(&batch, first_id_ + kAnchorOffset, anchor_, "", 0);
  return {batch};
}

size_t ExamplesWorkload::PositionOf(const PlanContext& context) const {
  return context.number * clients_ + context.place;
}

bool ExamplesWorkload::HasOperation(const PlanContext& context) const {
  if (plans_ && context.number >= kPlansCasesMax) return false;
  // A bug can make every further case run until its timeout.
  return (order_.empty() || PositionOf(context) < order_.size()) &&
         mismatches_.size() < set_.mismatches_max;
}

ExampleCase ExamplesWorkload::CaseAt(size_t position, Random& rng) const {
  if (plans_) return DrawPlansCase(rng);
  if (order_.empty()) return rng.Chance(1, 4) ? DrawExampleCase(rng) : DrawIdentityCase(rng);
  const size_t index = order_[position];
  // Most cases fail in the parser, which no fault can affect. Under faults half are drawn instead.
  const bool written = index < set_.cases.size() &&
                       (calm_ || (!set_.cases[index].calm_only &&
                                  (set_.cases[index].steps.size() > 1 || rng.Chance(1, 2))));
  return written ? set_.cases[index] : DrawExampleCase(rng);
}

PlannedOp ExamplesWorkload::Plan(const PlanContext& context, Random& rng) {
  const size_t position = PositionOf(context);
  ExampleCase example = CaseAt(position, rng);
  const TrialSetting setting{absl::StrCat("_", first_id_, "_", position, "_"), anchor_, calm_};
  running_.erase(context.client);
  return StartStep(
      running_.emplace(context.client, Running{std::move(example), setting, rng}).first->second);
}

PlannedOp ExamplesWorkload::StartStep(Running& running) {
  const ExampleTrial& trial =
      running.trial.emplace(running.example.steps[running.step], running.setting, running.rng);
  PlannedOp op;
  op.query = trial.query();
  op.dialogue = trial.dialogue();
  op.write = trial.writes();
  op.verbatim = true;
  return op;
}

void ExamplesWorkload::Done(const PlannedOp& op, const OpOutcome& outcome) {
  Running& running = running_.at(op.client);
  v1::ErrorInfo error = outcome.error;
  if (outcome.outcome != Outcome::kOk && error.code() == 0) {
    error.set_code(static_cast<int32_t>(absl::StatusCode::kUnavailable));
    error.set_message("no answer");
  }
  const TrialVerdict verdict = op.dialogue.messages.empty()
                                   ? running.trial->Judge(error, outcome.rows, outcome.kind)
                                   : running.trial->Judge(outcome.transcript);
  if (verdict.kind == TrialVerdict::Kind::kMismatch) mismatches_.push_back(verdict.message);
  running.setting.previous = verdict.answer;
  if (verdict.kind == TrialVerdict::Kind::kPassed &&
      ++running.step < running.example.steps.size()) {
    return;
  }
  running_.erase(op.client);
  if (++cases_ended_ == order_.size()) GRAPHDB_COVER("examples.all_cases_ran");
}

std::optional<PlannedOp> ExamplesWorkload::FollowUp(const PlannedOp& op) {
  const auto running = running_.find(op.client);
  if (running == running_.end()) return std::nullopt;
  return StartStep(running->second);
}

Workload::Verdict ExamplesWorkload::Check() {
  if (mismatches_.empty()) return {};
  return {Violation{"examples", mismatches_.front()}, false};
}

}  // namespace graphdb::sim
