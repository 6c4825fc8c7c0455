// The rules that every change of a live migration's state must keep: the legal transitions and the
// audit log. They are stated here independently of the code that makes the changes.
//
// Pure functions; thread-safe.
#pragma once

#include <string>

#include "proto/live.pb.h"
#include "sim/check/history.h"

namespace graphdb::sim {

inline bool HasEnded(const v1::LiveState& state) {
  return state.phase() == v1::MIGRATION_FINALIZED || state.phase() == v1::MIGRATION_ABORTED;
}
inline bool IsRunning(const v1::LiveState& state) {
  return state.phase() != v1::MIGRATION_NONE && !HasEnded(state);
}

// "streaming to the cluster", "cutover", ...
std::string DescribePhase(const v1::LiveState& state);

MaybeViolation CheckTransition(const v1::LiveState& before, const v1::LiveState& after);
// The log only grows, its hash chain is valid, and its last entry describes the state.
MaybeViolation CheckAudit(const v1::LiveState& before, const v1::LiveState& after);

}  // namespace graphdb::sim
