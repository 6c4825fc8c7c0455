// Stage: a world with its observer, stepped under limits, and what an operator
// does in it: starts and stops of programs, admin requests. The newest one is the
// process' present run (sim/run/run.h).
//
// Deterministic thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "sim/run/observer.h"
#include "sim/run/run.h"
#include "sim/run/stepper.h"
#include "sim/world/world.h"

namespace graphdb::sim {

class Stage final : public PresentRun {
 public:
  // `seed` is that of the whole run. `trace` outlives the stage.
  Stage(uint64_t seed, const RunOptions& options, ProgramFactory factory, RunTrace& trace);

  World& world() { return stepper_.world(); }
  Observer& observer() { return stepper_.observer(); }
  // Of the run's second world: times, events and counts go on from those of the first.
  void ComeAfter(RunResult before);
  // Verdict, oracle and message are set, and what both worlds of a run can be added up by.
  RunResult SoFar() override;
  uint64_t seed() const override { return seed_; }
  EventLoop& loop() override { return world().loop(); }
  std::optional<uint64_t> event_under_way() const override { return stepper_.event_under_way(); }

  // Whether the run has ended early, by a violation or undecided.
  bool ended() const { return stepper_.ended(); }
  // Keeps the first.
  bool Fail(absl::string_view oracle, absl::string_view message);

  // One event. False: the run has ended.
  bool Step();
  // Until the condition holds; fails after `limit`.
  bool Until(absl::string_view what, Duration limit, absl::FunctionRef<bool()> condition);
  bool For(Duration time);

  // The next phase, for the story of the run.
  void Say(absl::string_view phase);
  void Start(NodeId node);
  void Stop(NodeId node, bool power);
  // Asks `node` once. Unset: it was down, went down, or the run has ended.
  std::optional<v1::ClientResponse> Ask(uint32_t client, NodeId node, v1::AdminRequest request,
                                        absl::FunctionRef<bool()> step);
  std::optional<v1::ClientResponse> Ask(uint32_t client, NodeId node, v1::AdminRequest request);

  static constexpr Duration kLimit = Duration::Seconds(60);

 private:
  const uint64_t seed_;
  Stepper stepper_;
  World& world_;
  RunResult before_;
};

}  // namespace graphdb::sim
