// TimestampWatch: what the oracle issues is unique, so no timestamp is the beginning or the
// commit of two transactions, in whichever shards.
//
// What it does not see: transactions that leave nothing in a log.
//
// Deterministic thread only.
#pragma once

#include <map>

#include "sim/check/history.h"
#include "sim/world/program.h"

namespace graphdb::sim {

class TimestampWatch {
 public:
  // Each entry of a shard, once committed.
  MaybeViolation OnCommitted(ShardId group, LogIndex index, const DecisionView& decision);

 private:
  struct Use {
    Timestamp txn;  // by its beginning
    bool commits = false;
  };
  std::map<Timestamp, Use> uses_;
};

}  // namespace graphdb::sim
