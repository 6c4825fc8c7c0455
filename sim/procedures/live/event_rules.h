// A model of the events in a live migration's audit log: the states in which each may happen, and
// everything that it changes.
//
// Pure functions; thread-safe.
#pragma once

#include "proto/live.pb.h"
#include "sim/check/history.h"

namespace graphdb::sim {

// `after` is the revision that directly follows `before`. Both have their audit log.
MaybeViolation CheckEvents(const v1::LiveState& before, const v1::LiveState& after);

// Whether a comparison has found that the follower's graph differs from the primary's.
bool IsKnownToDiffer(const v1::LiveState& state);

}  // namespace graphdb::sim
