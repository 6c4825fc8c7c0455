// RetentionClock: counts janitor periods, and remembers which timestamps had been issued by then.
// Leaders store it in the shard, so that each continues where the last one stopped.
//
// Versions are retained for longer than a statement of one transaction may run, so an ordinary read
// need not register at every shard. Only long readers take a hold.
//
// Invariants:
//   1. It never overstates an age. Time without a leader or without a janitor is not counted.
//   2. Its size grows with the logarithm of its age, because older samples are further apart.
//
// Plain value.
#pragma once

#include <cstdint>
#include <vector>

#include "core/base/ids.h"
#include "proto/shard.pb.h"

namespace graphdb::txn {

class RetentionClock {
 public:
  RetentionClock() = default;
  explicit RetentionClock(const v1::RetentionClock& stored);

  // Begins a period, by which `newest` has been issued.
  void Tick(Timestamp newest);
  // A timestamp that had been issued that many periods ago, or 0.
  Timestamp Ago(uint32_t periods) const;
  // The periods that have passed since `ts` was issued, at least.
  uint64_t AgeOf(Timestamp ts) const;
  Timestamp newest() const { return samples_.empty() ? Timestamp() : samples_.back().ts; }
  // Has fewer samples, so that a successor's floors may lag by an eighth of their distance.
  v1::RetentionClock Store() const;

 private:
  struct Sample {
    uint64_t period = 0;
    Timestamp ts;
  };

  // Removes samples as long as no gap becomes longer than its age divided by `resolution`.
  void Thin(uint64_t resolution);

  uint64_t period_ = 0;
  std::vector<Sample> samples_;  // ascending in both fields
};

}  // namespace graphdb::txn
