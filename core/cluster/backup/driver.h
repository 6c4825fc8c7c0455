// Driver: on the leader of the meta group, starts each activity of the backup when it is due, and
// records why one keeps failing.
//
// All that has to survive is in the meta group, so a new leader simply goes on.
//
// Deterministic thread only.
#pragma once

#include <optional>
#include <string>

#include "core/cluster/backup/steps.h"
#include "core/cluster/control/context.h"

namespace graphdb::cluster::backup {

class Driver {
 public:
  explicit Driver(const control::Context& context) : context_(context) {}

  // Called several times a second while this node leads the meta group.
  void Tick();

 private:
  struct Activity {
    std::string* (v1::BackupState::*problem)();
    bool running = false;
    std::optional<Instant> retry_at = {};
    int failures = 0;  // in a row
  };

  bool IsReady(const Activity& activity) const;
  // After failures, it pauses for up to `pause_max`.
  void Start(Activity* activity, Task<absl::Status> work, Duration pause_max);
  Task<absl::Status> RunAndReport(Activity* activity, Task<absl::Status> work, Duration pause_max);

  void StartFullIfDue();
  void NoticeMigration();
  void CheckIfDue();

  const control::Context& context_;
  Activity log_{&v1::BackupState::mutable_log_problem};
  Activity full_{&v1::BackupState::mutable_full_problem};
  Activity pruning_{&v1::BackupState::mutable_prune_problem};
  std::optional<Instant> flush_due_;
  Progress progress_{context_};
  bool checking_ = false;
  std::optional<Instant> checked_at_;
  Patrol patrol_;
  uint64_t live_stream_ = 0;
  std::string hold_id_;
};

}  // namespace graphdb::cluster::backup
