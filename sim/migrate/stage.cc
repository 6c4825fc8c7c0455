#include "sim/migrate/stage.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/env/mixing.h"
#include "sim/env/mutants_on.h"

namespace graphdb::sim {

Stage::Stage(uint64_t seed, const RunOptions& options, ProgramFactory factory, RunTrace& trace)
    : trace_(trace), world_(options, std::move(factory)), observer_(world_) {
  result_.seed = seed;
  if (trace.detail != TraceLog::Detail::kOff && trace.sink) {
    world_.trace().SetSink(trace.detail, [&trace](absl::string_view line) { trace.sink(line); });
  }
  world_.SetRecorder(trace.recorder);
  if (trace.recorder != nullptr) {
    SetCoverListener([this](const char* probe) {
      world_.Record(TraceEvent::Kind::kProbe, world_.loop().running(), 0, probe);
    });
  }
  SetPresentRun(this);
}

Stage::~Stage() {
  SetPresentRun(nullptr);
  SetCoverListener(nullptr);
}

bool Stage::Fail(absl::string_view oracle, absl::string_view message) {
  if (ended()) return false;
  result_.verdict = RunResult::Verdict::kViolation;
  result_.oracle = std::string(oracle);
  result_.message = std::string(message);
  return false;
}

bool Stage::GiveUp(absl::string_view reason, absl::string_view message) {
  if (ended()) return false;
  Fail(reason, message);
  result_.verdict = RunResult::Verdict::kUndecided;
  return false;
}

RunResult Stage::SoFar() {
  RunResult result = result_;
  result.events = before_.events + world_.loop().events_dispatched();
  result.virtual_time = before_.virtual_time + world_.loop().now();
  result.trace_hash = Mix(before_.trace_hash, world_.loop().trace_hash().value());
  result.network = world_.fabric().counters();
  result.faults = before_.faults;
  for (const auto& [kind, count] : world_.fault_counts()) result.faults[kind] += count;
  result.self_halts = before_.self_halts + world_.self_halts();
  result.leader_changes = before_.leader_changes + observer_.leaders_seen();
  result.commits_observed = before_.commits_observed + observer_.safety().committed_count();
  result.cover = CoverCounts();
  result.constellations = before_.constellations;
  result.constellations.insert(result.constellations.end(), observer_.constellations().begin(),
                               observer_.constellations().end());
  return result;
}

bool Stage::Step() {
  if (ended()) return false;
  event_under_way_ = world_.loop().events_dispatched();
  const bool stepped = world_.Step();
  event_under_way_.reset();
  if (!stepped) return Fail("stalled", "no event is left");
  if (trace_.after_event) trace_.after_event(world_.loop());
  if (auto violation = observer_.Look()) return Fail(violation->oracle, violation->message);
  if (trace_.stop && trace_.stop(before_.virtual_time + world_.loop().now())) {
    return GiveUp("stopped", "as asked");
  }
  if (world_.loop().events_dispatched() < world_.options().events_max) return true;
  return GiveUp("budget", "more events than events-max");
}

bool Stage::Until(absl::string_view what, Duration limit, absl::FunctionRef<bool()> condition) {
  const Duration end = world_.loop().now() + limit;
  Duration next_poll = world_.loop().now();
  while (!ended()) {
    Duration due;
    const bool nothing_left = !world_.loop().NextDue(&due);
    if (nothing_left || world_.loop().now() >= next_poll) {
      if (condition()) return !ended();
      next_poll = world_.loop().now() + kPoll;
    }
    if (world_.loop().now() > end) {
      return Fail("liveness", absl::StrCat("not ", what, " within ", DurationText(limit), "; ",
                                           world_.start_failure().ToString()));
    }
    if (!Step()) return false;
  }
  return false;
}

bool Stage::For(Duration time) {
  EventLoop& loop = world_.loop();
  const Duration end = loop.now() + time;
  // Time goes by where nothing else happens, too.
  loop.At(end, loop.LifeOf(kWorldActor), "stage.wait", [] {});
  Duration due;
  while (loop.NextDue(&due) && due <= end) {
    if (!Step()) return false;
  }
  return !ended();
}

void Stage::Say(absl::string_view phase) {
  world_.Record(TraceEvent::Kind::kPhase, kWorldActor, 0, phase);
}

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
