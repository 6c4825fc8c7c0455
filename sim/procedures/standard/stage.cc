#include "sim/procedures/standard/stage.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/env/mixing.h"
#include "sim/world/other_database.h"

namespace graphdb::sim {
namespace {

constexpr Duration kReboot = Duration::Milliseconds(200);
// How long a disk stays slow, in multiples of its slowest sync.
constexpr int64_t kSlowSyncs = 3;

FaultAction ActionOn(NodeId node, FaultKind kind) {
  FaultAction action;
  action.kind = kind;
  action.target.node = node;
  return action;
}

}  // namespace

Stage::Stage(Stages& stages, const RunOptions& options, ProgramFactory factory)
    : stages_(stages),
      number_(stages.count++),
      stepper_(options, std::move(factory), stages.trace) {
  Activate();
}

void Stage::Activate() {
  Stage* const other = stages_.active;
  // After a verdict the stage that holds it stays active.
  if (other == this || (other != nullptr && ended())) return;
  if (other != nullptr) {
    other->RecordRunningNodes(TraceEvent::Kind::kCrash);
    elsewhere_ = other->OwnResult();
  }
  stages_.active = this;
  stepper_.Activate(this, elsewhere_.virtual_time);
  if (stages_.recorder) stages_.recorder->SwitchTo(number_, elsewhere_.virtual_time);
  RecordRunningNodes(TraceEvent::Kind::kStart);
}

// The nodes of both worlds have the same names, so a recording shows one set at a time.
void Stage::RecordRunningNodes(TraceEvent::Kind kind) {
  World& own = stepper_.world();
  for (uint32_t n = 0; n < own.options().nodes; ++n) {
    const NodeId node(n);
    if (own.Up(node)) own.Record(kind, NodeActor(node), own.incarnation(node), kOtherDatabase);
  }
}

World& Stage::world() {
  Activate();
  return stepper_.world();
}

bool Stage::Fail(absl::string_view oracle, absl::string_view message) {
  Activate();
  return !ended() && stepper_.Fail(oracle, message);
}

bool Stage::Check(const MaybeViolation& violation) {
  Activate();
  return !ended() && (!violation || stepper_.Fail(*violation));
}

RunResult Stage::OwnResult() {
  stepper_.Collect();
  RunResult result = stepper_.result();
  result.leader_changes = observer().leaders_seen();
  return result;
}

RunResult Stage::SoFar() {
  RunResult result = OwnResult();
  result.seed = stages_.seed;
  result.events += elsewhere_.events;
  result.virtual_time = result.virtual_time + elsewhere_.virtual_time;
  result.trace_hash = Mix(elsewhere_.trace_hash, result.trace_hash);
  for (const auto& [kind, count] : elsewhere_.faults) result.faults[kind] += count;
  result.self_halts += elsewhere_.self_halts;
  result.leader_changes += elsewhere_.leader_changes;
  result.commits_observed += elsewhere_.commits_observed;
  result.constellations.insert(result.constellations.begin(), elsewhere_.constellations.begin(),
                               elsewhere_.constellations.end());
  return result;
}

bool Stage::Step() {
  Activate();
  return !ended() && stepper_.Step();
}

bool Stage::Until(absl::string_view what, absl::FunctionRef<bool()> condition) {
  Activate();
  if (ended()) return false;
  if (stepper_.WaitFor(kLimit, condition) != Stepper::Waited::kTooLong) return !ended();
  const absl::Status& start = world().start_failure();
  return Fail("liveness",
              absl::StrCat("timed out after ", DurationText(kLimit), " waiting for ", what,
                           start.ok() ? "" : "; a node did not start: " + start.ToString(),
                           observer().Describe()));
}

bool Stage::For(Duration time) {
  Activate();
  // This event lets the time pass even if no program is running.
  loop().After(time, loop().LifeOf(kWorldActor), "stage.wait", [] {});
  return !ended() && stepper_.StepFor(time) && !ended();
}

void Stage::Begin(absl::string_view step, const std::vector<PlannedFault>& faults) {
  const RunOptions& options = world().options();
  stepper_.Say(step);
  world().Record(TraceEvent::Kind::kFault, kWorldActor, 0,
                 absl::StrCat("operator: ", step, number_ == 0 ? " (old database)" : " (cluster)"));
  FaultPlan plan;
  for (const FaultAction& action : ToFaultPlan(faults, options.nodes)) {
    plan.push_back(action);
    if (action.kind != FaultKind::kSlowDisk) continue;
    plan.push_back(action);
    plan.back().at = action.at + action.amount * kSlowSyncs;
    plan.back().amount = options.disk.sync_latency_max;
  }
  world().Play(plan);
}

void Stage::Start(NodeId node) { world().Apply(ActionOn(node, FaultKind::kRestart)); }

void Stage::Stop(NodeId node, bool power) {
  FaultAction action = ActionOn(node, FaultKind::kCrash);
  action.power = power;
  world().Apply(action);
}

void Stage::Reboot(NodeId node, bool power) {
  Stop(node, power);
  // Not a planned fault: the node must also come back after the faults have ended.
  loop().After(kReboot, loop().LifeOf(kWorldActor), "stage.restart", [this, node] { Start(node); });
}

std::optional<v1::ClientResponse> Stage::Ask(uint32_t client, NodeId node,
                                             const v1::ClientRequest& request,
                                             absl::FunctionRef<void()> after_event) {
  auto answer = std::make_shared<std::optional<CallResult>>();
  world().Call(client, node, request, /*write=*/false,
               [answer](CallResult result) { *answer = std::move(result); });
  const Duration end = loop().now() + kLimit;
  while (!answer->has_value()) {
    if (!Step()) return std::nullopt;
    after_event();
    if (loop().now() <= end) continue;
    // A stream of very small pages may take this long under faults, but not without them.
    if (world().faults_on()) {
      world().EndFaults();
    } else if (loop().now() > end + kLimit) {
      Fail("liveness", absl::StrCat(NodeName(node), " did not answer this request: ",
                                    request.ShortDebugString().substr(0, 200)));
      return std::nullopt;
    }
  }
  if ((*answer)->kind != CallResult::Kind::kAnswered) return std::nullopt;
  return std::move((*answer)->response);
}

}  // namespace graphdb::sim
