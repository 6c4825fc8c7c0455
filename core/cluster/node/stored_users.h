// StoredUsers: makes each list of users that this node applies durable at once (rule A3). A node
// that restarts without a quorum does not replay its log, so the engine and the identity file alone
// decide who may log in.
//
// Deterministic thread only.
#pragma once

#include <algorithm>
#include <cstdint>

#include "absl/status/status.h"
#include "core/cluster/replica/group_table.h"
#include "core/cluster/topology/roster.h"

namespace graphdb::cluster {

class StoredUsers {
 public:
  StoredUsers(GroupTable& groups, Roster& roster) : groups_(groups), roster_(roster) {}

  // Call this whenever the roster has followed a change of the meta group's state.
  void Follow() {
    const uint64_t applied = groups_.meta().users().revision();
    if (applied <= requested_) return;
    requested_ = applied;
    groups_.Flush([this, applied](const absl::Status& status) {
      if (status.ok()) {
        roster_.Save([this, applied] { stored_ = std::max(stored_, applied); });
      } else {
        requested_ = stored_;
      }
    });
  }

  uint64_t revision() const { return stored_; }

 private:
  GroupTable& groups_;
  Roster& roster_;
  uint64_t requested_ = 0;
  uint64_t stored_ = 0;
};

}  // namespace graphdb::cluster
