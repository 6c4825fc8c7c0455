// The procedures graphdb.sim.*, with which a test steers the simulator. They never reach a node, so
// a real server does not have them.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "proto/client.pb.h"
#include "sim/serve/fault_deck.h"

namespace graphdb::sim {

struct Steering {
  enum class Action : uint8_t { kPause, kResume, kRequest, kReset };

  Action action = Action::kPause;
  CommitFault fault = CommitFault::kLostAnswer;  // of kRequest
};

// Unset if the statement does not begin with a call of such a procedure.
absl::StatusOr<std::optional<Steering>> SteeringOf(const v1::QueryRequest& query);

// The statement that the database runs in place of the call. `snapshot` is the valid file with
// which the run began, or is empty.
v1::QueryRequest StandInFor(const Steering& steering, absl::string_view snapshot);

}  // namespace graphdb::sim
