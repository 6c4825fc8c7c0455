// ResolutionSteps: proposes the steps that resolve transactions prepared in pieces (rule T8).
//
// Invariant: each transaction has at most one step in the log that is not yet applied.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>

#include "core/txn/leader/local_replica.h"
#include "core/txn/leader/proposals.h"

namespace graphdb::txn {

class ResolutionSteps {
 public:
  ResolutionSteps(const LocalReplica& replica, Proposals& proposals)
      : replica_(replica), proposals_(proposals) {}

  void Continue();

 private:
  const LocalReplica& replica_;
  Proposals& proposals_;
  std::map<Timestamp, uint64_t> steps_;  // The proposed step of each transaction.
};

}  // namespace graphdb::txn
