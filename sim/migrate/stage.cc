#include "sim/migrate/stage.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/env/mixing.h"

namespace graphdb::sim {

Stage::Stage(uint64_t seed, const RunOptions& options, ProgramFactory factory, RunTrace& trace)
    : seed_(seed), stepper_(options, std::move(factory), trace), world_(stepper_.world()) {
  stepper_.Activate(this, Duration());
}

void Stage::ComeAfter(RunResult before) {
  before_ = std::move(before);
  stepper_.Activate(this, before_.virtual_time);
}

bool Stage::Fail(absl::string_view oracle, absl::string_view message) {
  return !ended() && stepper_.Fail(oracle, message);
}

RunResult Stage::SoFar() {
  stepper_.Collect();
  RunResult result = stepper_.result();
  result.seed = seed_;
  result.events += before_.events;
  result.virtual_time = result.virtual_time + before_.virtual_time;
  result.trace_hash = Mix(before_.trace_hash, result.trace_hash);
  for (const auto& [kind, count] : before_.faults) result.faults[kind] += count;
  result.self_halts += before_.self_halts;
  result.leader_changes = before_.leader_changes + observer().leaders_seen();
  result.commits_observed += before_.commits_observed;
  result.constellations.insert(result.constellations.begin(), before_.constellations.begin(),
                               before_.constellations.end());
  return result;
}

bool Stage::Step() { return !ended() && stepper_.Step(); }

bool Stage::Until(absl::string_view what, Duration limit, absl::FunctionRef<bool()> condition) {
  if (ended()) return false;
  if (stepper_.WaitFor(limit, condition) != Stepper::Waited::kTooLong) return !ended();
  return Fail("liveness", absl::StrCat("not ", what, " within ", DurationText(limit), "; ",
                                       world_.start_failure().ToString()));
}

bool Stage::For(Duration time) {
  EventLoop& loop = world_.loop();
  const Duration end = loop.now() + time;
  // Time goes by where nothing else happens, too.
  loop.At(end, loop.LifeOf(kWorldActor), "stage.wait", [] {});
  return !ended() && stepper_.StepFor(time) && !ended();
}

void Stage::Say(absl::string_view phase) { stepper_.Say(phase); }

void Stage::Start(NodeId node) {
  FaultAction action;
  action.kind = FaultKind::kRestart;
  action.target.node = node;
  world_.Apply(action);
}

void Stage::Stop(NodeId node, bool power) {
  FaultAction action;
  action.kind = FaultKind::kCrash;
  action.target.node = node;
  action.power = power;
  world_.Apply(action);
}

std::optional<v1::ClientResponse> Stage::Ask(uint32_t client, NodeId node, v1::AdminRequest request,
                                             absl::FunctionRef<bool()> step) {
  v1::ClientRequest asked;
  *asked.mutable_admin() = std::move(request);
  auto answer = std::make_shared<std::optional<CallResult>>();
  world_.Call(client, node, asked, /*write=*/false,
              [answer](CallResult result) { *answer = std::move(result); });
  const Duration end = world_.loop().now() + kLimit;
  while (!answer->has_value()) {
    if (!step()) return std::nullopt;
    if (world_.loop().now() > end) {
      Fail("liveness", "an admin request is not answered");
      return std::nullopt;
    }
  }
  if ((*answer)->kind != CallResult::Kind::kAnswered) return std::nullopt;
  return std::move((*answer)->response);
}

std::optional<v1::ClientResponse> Stage::Ask(uint32_t client, NodeId node,
                                             v1::AdminRequest request) {
  return Ask(client, node, std::move(request), [this] { return Step(); });
}

}  // namespace graphdb::sim
