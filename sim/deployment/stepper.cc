#include "sim/deployment/stepper.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "sim/env/mutants_on.h"
#include "sim/oracles/false_findings.h"
#include "sim/oracles/halt_report.h"
#include "sim/world/world_watcher.h"

namespace graphdb::sim {
namespace {

// Events of all nodes per second of virtual time. The busiest of 300 swarm seeds had 21,595.
constexpr uint64_t kStormEvents = 200'000;
constexpr absl::string_view kAbortingSite = "txn.janitor_decides_early";

}  // namespace

Stepper::Stepper(const RunOptions& options, ProgramFactory factory, RunTrace& trace,
                 EventLoop* shared)
    : trace_(trace),
      world_(options, std::move(factory), trace.engines, shared),
      buggify_(world_.loop(), options.buggify),
      observer_(world_),
      answers_(world_) {
  result_.seed = options.seed;
  if (trace.detail != TraceLog::Detail::kOff && trace.sink) {
    world_.trace().SetSink(trace.detail, [&trace](absl::string_view line) { trace.sink(line); });
  }
  world_.SetRecorder(trace.recorder);
  if (auto* watcher = ActiveWorldWatcher()) watcher->OnWorld(world_, shared != nullptr);
}

Stepper::~Stepper() {
  SetPresentRun(nullptr);
  SetCoverListener(nullptr);
  SetBuggify(nullptr);
}

void Stepper::Activate(PresentRun* run) {
  SetPresentRun(run);
  thresholds_.Activate();
  SetCoverListener(nullptr);
  SetBuggify(nullptr);
  if (trace_.recorder != nullptr) {
    SetCoverListener([this](const char* probe) {
      world_.Record(TraceEvent::Kind::kProbe, world_.loop().running(), 0, probe);
    });
  }
  if (!world_.options().buggify.empty()) {
    const std::optional<MigrationPlan>& plan = world_.options().migration;
    const bool is_live = plan.has_value() && plan->transfer == MigrationPlan::Transfer::kLive;
    SetBuggify([this, is_live](const char* site) {
      // The clients of some other runs allow no failed request.
      if (!is_live && absl::StartsWith(site, "live.")) return false;
      return (buggify_aborts_ || site != kAbortingSite) && buggify_.Fires(site);
    });
  }
}

bool Stepper::Step() {
  EventLoop& loop = world_.loop();
  event_under_way_ = loop.events_dispatched();
  const uint64_t rare_before = RarePathsMet();
  thresholds_.Activate();
  const bool stepped = world_.Step();
  event_under_way_.reset();
  if (RarePathsMet() != rare_before) world_.OnRarePath();
  if (!stepped) return Fail("stalled", "no event is left");
  if (!CheckEventRate()) return false;
  if (auto* watcher = ActiveWorldWatcher()) watcher->AfterEvent(world_, loop.now());
  if (trace_.after_event) trace_.after_event(loop);
  if (auto violation = observer_.Look()) return Fail(*violation);
  if (auto violation = derived_.AfterEvent()) return Fail(*violation);
  if (auto violation = causes_.Look()) return Fail(*violation);
  if (trace_.stop && trace_.stop(loop.now())) {
    return GiveUp("stopped", absl::StrCat("as asked", observer_.Describe()));
  }
  if (auto violation = RunPeriodicOracles()) return Fail(*violation);
  const uint64_t events_max = world_.options().events_max;
  if (loop.events_dispatched() < events_max) return true;
  return GiveUp("budget", absl::StrCat("more than ", events_max, " events"));
}

MaybeViolation Stepper::RunPeriodicOracles() {
  if (world_.loop().now() < next_periodic_check_) return std::nullopt;
  next_periodic_check_ = world_.loop().now() + kLeadershipPoll;
  for (const auto& oracle : added_oracles_) {
    if (auto violation = oracle()) return violation;
  }
  if (auto violation = observer_.leadership().Look()) return violation;
  if (auto violation = observer_.LookAtPrepared()) return violation;
  if (auto violation = FindFalseFinding(world_)) return violation;
  if (auto violation = fitness_.Look()) return violation;
  if (auto violation = claims_.Look()) return violation;
  return checks_answers_ ? answers_.Look() : std::nullopt;
}

// Detects messages or timers that trigger each other without end.
bool Stepper::CheckEventRate() {
  const EventLoop& loop = world_.loop();
  if (loop.now() >= storm_window_end_) {
    storm_window_end_ = loop.now() + Duration::Seconds(1);
    storm_window_begin_ = loop.events_dispatched();
  }
  if (loop.events_dispatched() - storm_window_begin_ <= kStormEvents) return true;
  return Fail("storm", absl::StrCat("more than ", kStormEvents, " events within a second",
                                    observer_.Describe()));
}

bool Stepper::Fail(const Violation& violation) {
  const Violation reported = WithHalts(world_, violation);
  result_.verdict = RunResult::Verdict::kViolation;
  result_.oracle = reported.oracle;
  result_.message = reported.message;
  result_.clue = reported.clue;
  return false;
}

bool Stepper::Fail(absl::string_view oracle, absl::string_view message) {
  return Fail(Violation{std::string(oracle), std::string(message)});
}

bool Stepper::GiveUp(absl::string_view reason, absl::string_view message) {
  result_.verdict = RunResult::Verdict::kUndecided;
  result_.oracle = std::string(reason);
  result_.message = std::string(message);
  return false;
}

void Stepper::Say(absl::string_view phase) {
  world_.Record(TraceEvent::Kind::kPhase, kWorldActor, 0, phase);
  if (world_.trace().enabled()) {
    world_.trace().Line(env::LogLevel::kInfo, kWorldActor, "world", phase);
  }
}

void Stepper::Collect() {
  result_.events = world_.loop().events_dispatched();
  result_.virtual_time = world_.loop().now();
  result_.trace_hash = world_.loop().trace_hash().value();
  result_.network = world_.fabric().counters();
  result_.faults = world_.fault_counts();
  result_.self_halts = world_.self_halts();
  result_.commits_observed = observer_.safety().committed_count();
  result_.cover = CoverCounts();
  result_.constellations.assign(observer_.constellations().begin(),
                                observer_.constellations().end());
}

}  // namespace graphdb::sim
