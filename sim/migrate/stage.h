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
#include "sim/world/world.h"

namespace graphdb::sim {

class Stage final : public PresentRun {
 public:
  // `seed` is that of the whole run. `trace` outlives the stage.
  Stage(uint64_t seed, const RunOptions& options, ProgramFactory factory, RunTrace& trace);
  ~Stage() override;

  World& world() { return world_; }
  Observer& observer() { return observer_; }
  // Of the run's second world: times, events and counts go on from those of the first.
  void ComeAfter(RunResult before) { before_ = std::move(before); }
  // Verdict, oracle and message are set, and what both worlds of a run can be added up by.
  RunResult SoFar() override;
  uint64_t seed() const override { return result_.seed; }
  EventLoop& loop() override { return world_.loop(); }
  std::optional<uint64_t> event_under_way() const override { return event_under_way_; }

  // Whether the run has ended early, by a violation or undecided.
  bool ended() const { return result_.verdict != RunResult::Verdict::kOk; }
  // Keeps the first.
  bool Fail(absl::string_view oracle, absl::string_view message);

  // One event. False: the run has ended.
  bool Step();
  // Until the condition holds, looked at every `kPoll`; fails after `limit`.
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
  static constexpr Duration kPoll = Duration::Milliseconds(50);

  bool GiveUp(absl::string_view reason, absl::string_view message);

  RunTrace& trace_;
  World world_;
  Observer observer_;
  RunResult before_;
  RunResult result_;
  std::optional<uint64_t> event_under_way_;
};

}  // namespace graphdb::sim
