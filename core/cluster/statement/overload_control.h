// OverloadControl: chooses the statements that get the workers when there is too much work (rule
// W3). With equal shares, all statements would advance and none would end before its timeout.
//
// A statement is *heavy* once it has used up a time slice, and is taken for heavy while it waits at
// the WorkerGate. The workers are *overloaded* while more
// heavy statements compute than they can run, and one of them has used a quarter of its timeout.
// Then a few are preferred until they end, and the other heavy ones are deferred.
//
// A fixed number of running statements would let a few long reports block all others. First come,
// first served would start each statement when its time is nearly over, and last come, first served
// would fail old statements although the node could answer all.
//
// Invariants:
//   1. Without overload, all statements have the normal priority.
//   2. The preferred statements have enough jobs to occupy every worker.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "core/env/time.h"
#include "core/env/workers.h"

namespace graphdb::cluster::statement {

struct TimeLimit {
  Instant deadline;
  Duration timeout;  // positive
};

class OverloadControl {
 public:
  struct Heavy {
    env::Workers::Owner owner = 0;
    TimeLimit limit;
    size_t jobs = 0;  // that run on a worker or wait for one
  };

  env::Workers::Priorities Choose(std::vector<Heavy> statements, size_t threads, Instant now);
  // It has an effect only for a preferred statement.
  void NoteEnd(env::Workers::Owner owner, const TimeLimit& limit, Instant now);

 private:
  // Parts of a statement's timeout are counted in thousandths.
  static constexpr int64_t kWhole = 1000;

  static int64_t PartOf(Duration time, const TimeLimit& limit);

  std::map<env::Workers::Owner, Instant> preferred_since_;
  // The part of its timeout that a statement must have left to be worth preferring.
  int64_t needed_ = kWhole / 4;
};

}  // namespace graphdb::cluster::statement
