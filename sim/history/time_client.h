// TimeClient: takes timestamps, notes when it did so, and then reads at those wall-clock times.
//
// As the oracle `past` it checks that:
//   1. A time before a request began stands for a lower timestamp than that request got.
//   2. A time after its answer stands for at least that timestamp, unless the meta group may have
//      lost its leader without a transfer (rule B5).
//   3. No issued timestamp and no past time is refused as being in the future.
//
// PastClient checks what a read at a timestamp returns.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/history/caller.h"

namespace graphdb::sim {

class TimeClient {
 public:
  explicit TimeClient(Caller& caller) : caller_(caller) {}

  // Ends after Caller::finishing has been set.
  Task<void> Run();

 private:
  struct Sample {
    Timestamp timestamp;
    Duration asked;
    Duration answered;
    Term term;            // of the meta group, when it was asked
    uint64_t losses = 0;  // losses_ at that time
  };

  // Returns the timestamp of a read at the moment, or 0 if it failed. An empty moment is now.
  Task<Timestamp> Read(std::string moment);
  Task<void> CheckTime(Sample sample, bool after);
  bool OnlyTransfers() const;

  Caller& caller_;
  std::vector<Sample> samples_;
  uint64_t losses_ = 0;   // occasions on which time marks may have been lost
  bool too_old_ = false;  // the last read was refused for that reason
  // The start of the last read that succeeded, and the term at that time.
  Duration served_at_;
  Term served_term_;
};

}  // namespace graphdb::sim
