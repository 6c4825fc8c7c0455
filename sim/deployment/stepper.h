// Stepper: one simulated world and the loop that runs it. Every kind of run steps its worlds
// through this class, so that all runs get the same oracles, buggify sites, crashes after rare
// paths and limits.
//
// Invariants:
//   1. A call that returns false has set the verdict.
//   2. Only the stepper that was activated last may step, because buggify and the coverage
//      listener belong to the process.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "sim/deployment/run_result.h"
#include "sim/env/buggify.h"
#include "sim/oracles/answer_watch.h"
#include "sim/oracles/cause_watch.h"
#include "sim/oracles/claim_watch.h"
#include "sim/oracles/derived_state.h"
#include "sim/oracles/fitness_watch.h"
#include "sim/oracles/observer.h"
#include "sim/scenario/run_thresholds.h"
#include "sim/world/world.h"

namespace graphdb::sim {

class Stepper {
 public:
  // `trace` outlives the stepper. `shared` is as in World's constructor.
  Stepper(const RunOptions& options, ProgramFactory factory, RunTrace& trace,
          EventLoop* shared = nullptr);
  ~Stepper();

  // Connects the process's hooks to this world.
  void Activate(PresentRun* run);
  // For toy programs, which may leave their clients waiting.
  void AllowUnansweredRequests() { checks_answers_ = false; }
  // Whether buggify may abort a transaction that is making progress, as it may at first.
  void LetBuggifyAbort(bool abort) { buggify_aborts_ = abort; }
  // Adds an oracle that is polled for the rest of the run.
  void AddOracle(std::function<MaybeViolation()> oracle) {
    added_oracles_.push_back(std::move(oracle));
  }

  World& world() { return world_; }
  Observer& observer() { return observer_; }
  DerivedState& derived() { return derived_; }
  RunResult& result() { return result_; }
  bool ended() const { return result_.verdict != RunResult::Verdict::kOk; }
  std::optional<uint64_t> event_under_way() const { return event_under_way_; }

  // Dispatches one event and runs the oracles.
  bool Step();

  // These set the verdict and return false.
  bool Fail(const Violation& violation);
  bool Fail(absl::string_view oracle, absl::string_view message);

  // Announces the next phase in the trace and the recording.
  void Say(absl::string_view phase);
  // Copies the counters of the world and the observer into the result.
  void Collect();

 private:
  bool GiveUp(absl::string_view reason, absl::string_view message);
  bool CheckEventRate();
  MaybeViolation RunPeriodicOracles();

  RunTrace& trace_;
  World world_;
  Buggify buggify_;
  bool buggify_aborts_ = true;
  RunThresholds thresholds_{world_.options().knobs};
  DerivedState derived_{world_};
  Observer observer_;
  AnswerWatch answers_;
  FitnessWatch fitness_{world_};
  ClaimWatch claims_{world_};
  CauseWatch causes_{world_, buggify_};
  std::vector<std::function<MaybeViolation()>> added_oracles_;
  RunResult result_;
  std::optional<uint64_t> event_under_way_;  // also read by a signal handler
  Duration next_periodic_check_;
  Duration storm_window_end_;
  uint64_t storm_window_begin_ = 0;
  bool checks_answers_ = true;
};

}  // namespace graphdb::sim
