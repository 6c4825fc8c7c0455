// RetryModel: what a shard may answer to the attempts and fences of requests, according to rule T7
// and docs/internals/safe-retry.md. It forgets nothing. It knows the floors that were proposed, and
// thus what the shard may have forgotten.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/shard/shard_state_machine.h"
#include "proto/shard.pb.h"
#include "sim/check/history.h"

namespace graphdb::sim {

class RetryModel {
 public:
  // `holds_all`: the shard's limit of held marks is never reached.
  explicit RetryModel(bool holds_all) : holds_all_(holds_all) {}

  // These judge the result of an entry. A commit's result is the text of its start timestamp.
  MaybeViolation OnAttempt(const v1::TxnId& txn, bool prepares, const shard::ApplyResult& result);
  MaybeViolation OnDecision(const v1::TxnId& txn, bool commits, const shard::ApplyResult& result);
  MaybeViolation OnFence(const v1::Fence& fence, const shard::ApplyResult& result);

  void OnFloors(const v1::RaiseFloors& floors);
  // The records were copied to another shard, where each fence has this timestamp.
  void OnMove(uint64_t ts);

  uint64_t dedupe_floor() const { return dedupe_floor_; }

 private:
  using Id = std::pair<uint64_t, uint64_t>;     // session and sequence
  using Order = std::pair<uint32_t, uint64_t>;  // of attempts

  struct Request {
    uint64_t issued_unix_s = 0;
    uint64_t first_record = UINT64_MAX;  // the lowest timestamp of its results and fences
    uint64_t start_ts = 0;               // of the attempt that has committed
    uint64_t commit_ts = 0;
    Order fence;                        // earlier attempts must be refused
    std::map<uint64_t, Order> pending;  // by start timestamp
  };

  MaybeViolation Commit(const v1::TxnId& txn, uint64_t commit_ts);
  bool MayBeMarked(Id id) const;
  bool MayBeBelowFloors(const v1::Fence& fence) const;
  static std::set<uint64_t> PendingBefore(const Request& request, Order order);
  static v1::FenceState AnswerTo(const Request& request, Order order);

  const bool holds_all_;
  std::map<Id, Request> requests_;
  uint64_t start_floor_ = 0;
  uint64_t dedupe_floor_ = 0;
  uint64_t expired_below_ = 0;
  uint64_t recent_after_unix_s_ = 0;
};

}  // namespace graphdb::sim
