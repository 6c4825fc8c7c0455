// The state of a live migration in the meta group, and the roles that follow from it
// (docs/internals/live-migration.md).
//
// Deterministic thread only.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/cluster/control/context.h"
#include "proto/live.pb.h"

namespace graphdb::cluster::live {

using control::Context;

enum class Side { kSource, kCluster };

inline Side PrimaryOf(const v1::LiveState& state) {
  return state.cluster_is_primary() ? Side::kCluster : Side::kSource;
}
inline Side FollowerOf(const v1::LiveState& state) {
  return state.cluster_is_primary() ? Side::kSource : Side::kCluster;
}
inline bool HasEnded(const v1::LiveState& state) {
  return state.phase() == v1::MIGRATION_FINALIZED || state.phase() == v1::MIGRATION_ABORTED;
}
inline bool IsActive(const v1::LiveState& state) {
  return state.phase() != v1::MIGRATION_NONE && !HasEnded(state);
}
// Whether the follower is known to differ from the primary.
inline bool IsSuspect(const v1::LiveState& state) {
  return state.diverged() || state.read_mismatches() != 0 ||
         state.verification().differences() != 0;
}

// False while the cluster has a role in its own migration, which an aborted one keeps.
bool MayBeSource(const v1::LiveState& state);

std::string PhaseName(v1::MigrationPhase phase);
std::vector<std::string> SplitAddresses(const std::string& addresses);

// The role that `side` must have in this state.
v1::AssignRole AssignmentOf(const Context& context, const v1::LiveState& state, Side side);

// These change `state` in memory. Each raises the epoch.
void EnterPhase(v1::MigrationPhase phase, v1::LiveState* state);
// `base` is as in SetLiveRole.
void BeginStream(v1::MigrationPhase phase, uint64_t base, v1::LiveState* state);
void StopShiftingReads(v1::LiveState* state);

class StateStore {
 public:
  // Edits a copy of the state and returns whether it has changed anything. It is called again
  // whenever another change came first, which may be its own, so it must be idempotent.
  using Edit = std::function<absl::StatusOr<bool>(v1::LiveState* state)>;

  explicit StateStore(const Context& context) : context_(context) {}

  // The newest state that this node knows of. The reference is valid until the next suspension.
  const v1::LiveState& Known();
  // Makes Known at least as new as the state at the time of the call.
  Task<absl::Status> Refresh();
  // Starts from Known. Returns whether it wrote. `forget_copy` is as in PutLiveCell.
  Task<absl::StatusOr<bool>> Update(Edit edit, bool forget_copy = false);

 private:
  void Learn(const v1::LiveCell& cell);

  const Context& context_;
  uint64_t revision_ = 0;
  v1::LiveState state_;
};

}  // namespace graphdb::cluster::live
