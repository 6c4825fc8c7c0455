// Runs a history of the workload `phantoms` on the model, one statement at a time and in the order
// of the timestamps. Every statement must have seen what it sees there. A write that committed
// although something had appeared in, or vanished from, one of its searches therefore fails the
// check, whatever its commit reported about those searches.
//
// A write whose client did not learn the outcome has no known timestamp. If it has a receipt, the
// replay tries every position after the requests that had ended before it began.
//
// Pure function; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/ids.h"
#include "core/env/time.h"
#include "sim/check/history.h"
#include "sim/workload/phantom_statements.h"

namespace graphdb::sim {

// A statement that took effect.
struct PhantomStep {
  PhantomStatement statement;
  uint32_t client = 0;
  Duration invoked;
  Duration completed;
  std::optional<Timestamp> at;  // unset if the outcome was unknown
  Seen seen;
};

struct PhantomReplay {
  MaybeViolation violation;
  bool gave_up = false;  // too many orders were possible; the steps until then are right
};

PhantomReplay ReplayPhantoms(const std::vector<PhantomStep>& steps);

}  // namespace graphdb::sim
