// Lets the simulator's model run a statement with the clock and the random numbers of the node.
//
// Plain values.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "core/env/random.h"
#include "proto/client.pb.h"

namespace graphdb::cluster {

// Every execution of a statement for one request begins with the same values.
struct StatementStart {
  Random random{0};
  int64_t unix_ms = 0;
  std::optional<int64_t> transaction_unix_ms = {};
};

using StatementListener = std::function<void(const v1::QueryRequest&, const StatementStart&)>;

}  // namespace graphdb::cluster
