// Stage: one of the two worlds of a migration run, with the actions that an operator has in it:
// starting and stopping programs, and admin requests.
//
// The two stages take turns. Using a stage suspends the other one, whose virtual time stands still
// until it is used again.
//
// Invariants:
//   1. A call that returns false has ended the run, and the first verdict is kept.
//
// Deterministic thread only.
#pragma once

#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "sim/deployment/joined_recorder.h"
#include "sim/deployment/run_result.h"
#include "sim/deployment/stepper.h"
#include "sim/oracles/observer.h"
#include "sim/world/world.h"

namespace graphdb::sim {

class Stage;

// What the stages of one run share. It outlives them.
struct Stages {
  uint64_t seed = 0;
  RunTrace trace;
  std::optional<JoinedRecorder> recorder;
  Stage* active = nullptr;
  int count = 0;
};

class Stage final : public PresentRun {
 public:
  static constexpr Duration kLimit = Duration::Seconds(60);

  Stage(Stages& stages, const RunOptions& options, ProgramFactory factory);

  World& world();
  Observer& observer() { return stepper_.observer(); }
  // The verdict, and the counters of both worlds together.
  RunResult SoFar() override;
  uint64_t seed() const override { return stages_.seed; }
  EventLoop& loop() override { return stepper_.world().loop(); }
  std::optional<uint64_t> event_under_way() const override { return stepper_.event_under_way(); }

  // Whether the run has ended early, with a violation or undecided.
  bool ended() const { return stages_.active->stepper_.ended(); }
  bool Fail(absl::string_view oracle, absl::string_view message);
  // True if there is no violation.
  bool Check(const MaybeViolation& violation);

  // Dispatches one event.
  bool Step();
  // Steps until the condition holds. After kLimit it fails with "timed out waiting for WHAT".
  bool Until(absl::string_view what, absl::FunctionRef<bool()> condition);
  bool For(Duration time);

  // Announces the next step of the migration and schedules its faults, each with its end.
  void Begin(absl::string_view step, const std::vector<PlannedFault>& faults = {});
  void Start(NodeId node);
  void Stop(NodeId node, bool power);
  // Stops the node and starts it again shortly afterwards.
  void Reboot(NodeId node, bool power);
  // Sends the request once. The result is unset if the connection broke or the run has ended.
  // `after_event` is called after every event until the answer has arrived.
  std::optional<v1::ClientResponse> Ask(uint32_t client, NodeId node,
                                        const v1::ClientRequest& request,
                                        absl::FunctionRef<void()> after_event);

 private:
  void Activate();
  RunResult OwnResult();
  void RecordRunningNodes(TraceEvent::Kind kind);

  Stages& stages_;
  const int number_;
  Stepper stepper_;
  RunResult elsewhere_;  // of the other stage, when it was suspended
};

}  // namespace graphdb::sim
