// Driver: runs a live migration on the leader of the new cluster's meta group
// (docs/internals/live-migration.md).
//
// Invariants:
//   1. A side is told a role only after the meta group has committed the state that implies it.
//   2. Nothing here is durable, and no result depends on being the only driver.
//
// Deterministic thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "core/cluster/live/audit.h"
#include "core/cluster/live/link.h"
#include "core/cluster/live/state.h"
#include "core/cluster/live/stream.h"

namespace graphdb::cluster::live {

class Driver {
 public:
  explicit Driver(const Context& context) : context_(context), store_(context), link_(context) {}

  const Context& context() const { return context_; }
  StateStore& store() { return store_; }
  Link& link() { return link_; }
  bool Leads() const;

  // Starts the driver if the state needs one.
  void EnsureRunning();
  // Also ends its present pause, so that it notices a change at once.
  void Wake();

  // As in DriverRequest.fresh; 0 if the follower cannot serve now.
  Task<uint64_t> AwaitFresh();
  void CountReads(const v1::ComparedReads& compared);

  // Null unless this driver runs the stream of `state`.
  const Stream* StreamOf(const v1::LiveState& state) const;
  // Whether this driver has told the side its role in `state`.
  bool HasAssigned(const v1::LiveState& state, Side side) const;
  // Adds what only the driver knows.
  void Describe(const v1::LiveState& state, v1::MigrationStatus* status) const;

 private:
  using StepResult = Task<absl::StatusOr<Duration>>;
  // What ends with this node's leadership.
  struct Session {
    std::shared_ptr<Stream> stream;
    uint64_t source_epoch = 0;  // of the role that the side was told last
    uint64_t cluster_epoch = 0;
    uint64_t copy_at = 0;       // a timestamp after the primary took its hold
    uint64_t switch_epoch = 0;  // of the switch that began at `switch_begun`
    Instant switch_begun;
    bool pausing = false;  // this driver has fenced the primary, and no side serves yet
    Duration last_pause;
    Instant checkpoint_at;
    uint64_t step_number = 0;  // the audit entry with which the schedule's present step began
    Instant step_begun;
    v1::ComparedReads compared;  // not stored yet
    std::string error;
  };

  Task<void> Run();
  StepResult Step(v1::LiveState state);
  Task<absl::Status> AssignRoles(v1::LiveState state);
  Task<absl::Status> Assign(v1::LiveState state, Side side);
  Task<absl::Status> OnRefusal(v1::LiveState state, Side side, v1::SideState found);
  StepResult Settle(v1::LiveState state);
  StepResult Backfill(v1::LiveState state);
  StepResult Follow(v1::LiveState state);
  StepResult Switch(v1::LiveState state);
  StepResult Idle(v1::LiveState state);
  Task<absl::Status> Checkpoint(bool now);
  Task<absl::Status> AdvanceSchedule(v1::LiveState state);
  Task<absl::Status> Stop(v1::LiveState state, std::string why);
  Task<void> Pause(Duration duration);
  void UseStreamOf(const v1::LiveState& state);
  AuditEvent Event(std::string event, std::string detail) const;
  Instant Now() const { return context_.env.clock.Monotonic(); }

  const Context& context_;
  StateStore store_;
  Link link_;
  std::optional<Session> session_;  // while Run runs
  bool woken_ = false;
  std::optional<Completion<void>> pause_;
  env::TimerId pause_timer_ = env::kNoTimer;
};

}  // namespace graphdb::cluster::live
