// What the answer to a `migrate` command must say, given the state of the migration.
//
// Pure functions; thread-safe.
#pragma once

#include <optional>
#include <string>

#include "absl/types/span.h"
#include "proto/live.pb.h"
#include "sim/scenario/live_plan.h"

namespace graphdb::sim {

// `source` is the argument of `start`.
v1::MigrateRequest CommandOf(const LiveStep& step, const std::string& source);

// Whether the state is the one that the command asks for. Unset if the command has no such state.
std::optional<bool> IsGoal(const LiveStep& step, const v1::LiveState& state);

// Whether the command succeeds in this state. Unset if that also depends on the follower's lag or
// on the source.
std::optional<bool> Succeeds(const LiveStep& command, const v1::LiveState& state);

// Empty if every field of the status describes one of the states.
std::string WhyStatusIsWrong(const v1::MigrationStatus& status,
                             absl::Span<const v1::LiveState> states);

}  // namespace graphdb::sim
