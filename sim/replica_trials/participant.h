// Participant: a shard that takes part in one transaction. Its state machine is real, and a few
// lines stand in for its leader.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/replica_trials/lone_shard.h"

namespace graphdb::sim {

class Participant {
 public:
  // Returns that many pieces, each of which creates a node.
  std::vector<v1::TxnPart> PlanWrites(size_t pieces);
  // Commits the result "rival": another attempt of the request, or a write to its last key.
  void CommitRival(v1::TxnId txn, bool same_request, uint64_t commit_ts);
  // `now` is a fresh timestamp.
  v1::ShardResponse Serve(const v1::ShardRequest& request, uint64_t now);
  // Does what a janitor does about a transaction that stays prepared.
  void SettleWith(Participant& home, const v1::TxnId& txn);
  void RaiseFloors(uint64_t floor, bool drops_results);

  bool was_prepared() const { return was_prepared_; }
  bool IsPrepared() const { return Prepared().has_value(); }
  // Whether this home has no record of it that still needs a janitor.
  bool IsFinished(const v1::TxnId& txn) const;
  // For each planned key, the timestamp at which the transaction has written it, or 0.
  void AddWriteTimestamps(std::vector<Timestamp>* timestamps) const;

 private:
  std::optional<v1::PreparedRecord> Prepared() const;
  // Also takes the further steps of a resolution in pieces.
  shard::ApplyResult Apply(v1::ShardCommand command);

  LoneShard shard_{shard::kNewestClusterVersion};
  std::vector<std::string> keys_;
  bool was_prepared_ = false;  // with all pieces
};

}  // namespace graphdb::sim
