// RetryWatch: what makes a retry safe must survive a switch (rules T7 and M4). A client notices a
// missing record only if an attempt happens to arrive late, so this oracle looks at the records.
//
//   - At a switch, the follower has a trace of every request that either side has committed or
//     fenced: the result, the fence, or the mark that its records were dropped.
//   - A fenced side records no retry fence, because the other side might not learn of it.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/shard/records.h"
#include "sim/check/history.h"
#include "sim/model/committed_state.h"

namespace graphdb::sim {

class RetryWatch {
 public:
  struct Commit {
    uint64_t session = 0;
    uint64_t sequence = 0;
    v1::DedupeRecord record;
  };

  // Adds the transactions that the batch commits to `commits`. `mode` is the shard's role.
  MaybeViolation OnBatch(ShardId shard, v1::LiveMode mode, const env::KvBatch& batch,
                         std::vector<Commit>* commits);
  // The retry fences that the batch writes.
  static std::vector<shard::RequestAge> FencesIn(ShardId shard, const env::KvBatch& batch);
  MaybeViolation CheckFollower(const CommittedState& follower) const;

 private:
  using Request = std::pair<uint64_t, uint64_t>;  // session and sequence

  std::set<Request> committed_;
  std::set<Request> fenced_;
};

}  // namespace graphdb::sim
