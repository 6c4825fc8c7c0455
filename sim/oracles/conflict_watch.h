// ConflictWatch: a part that a shard commits or prepares conflicts with no part that is prepared
// there (rules T1 and X2). Each write of either is compared with all that the other one touches.
//
// The parts come from the log, not from the stored intents. A missed conflict is therefore seen at
// once, whichever of the two transactions commits, and in whatever order.
//
// Not seen: conflicts with a transaction that is being resolved in steps.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "core/env/kv_engine.h"
#include "sim/check/history.h"
#include "sim/world/program.h"

namespace graphdb::sim {

class ConflictWatch {
 public:
  // Each entry once, in the order of its log.
  void OnCommitted(ShardId group, LogIndex index, const DecisionView& decision);
  // A replica writes `batch` for an entry. This may precede OnCommitted.
  void OnApplied(ShardId group, LogIndex index, const env::KvReader& before,
                 const env::KvBatch& batch);
  const MaybeViolation& violation() const { return violation_; }

 private:
  struct Entry {
    DecisionView decision;
    bool applied = false;
    Timestamp prepares;                          // the transaction whose prepared record it stored
    Timestamp commits_at;                        // of the versions that it stored
    std::map<Timestamp, uint32_t> prepared;      // before it: the number of pieces, by start
    std::map<std::string, std::string> records;  // before it, of the elements that it writes
  };

  void Judge(ShardId group, LogIndex index, const Entry& entry);

  std::map<std::pair<ShardId, LogIndex>, Entry> entries_;
  std::map<std::tuple<ShardId, Timestamp, uint32_t>, const Entry*> pieces_;  // by start and number
  MaybeViolation violation_;
};

}  // namespace graphdb::sim
