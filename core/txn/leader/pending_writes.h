// PendingWrites: commits and prepares on their way to the log. Each first waits until decided
// intents are cleared (rule T4). A one-shard commit then waits a short time for older reservations
// (rule T10), and for a timestamp.
//
// Invariant: no one-shard commit is proposed at or below the read floor (rule T3).
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/shard/validation.h"
#include "core/txn/leader/local_replica.h"
#include "core/txn/leader/proposals.h"
#include "core/txn/leader/read_floor.h"
#include "core/txn/leader/reservations.h"
#include "core/txn/leader/watches.h"

namespace graphdb::txn {

// Returns the part of a commit or a prepare.
inline const v1::TxnPart& PartOf(const v1::ShardRequest& request) {
  return request.has_commit() ? request.commit().part() : request.prepare().part();
}

class PendingWrites {
 public:
  PendingWrites(LocalReplica& replica, Proposals& proposals, ReadFloor& floor, Watches& watches,
                const Reservations& reservations)
      : replica_(replica),
        outbox_(replica.outbox()),
        proposals_(proposals),
        floor_(floor),
        watches_(watches),
        reservations_(reservations) {}

  void Start(uint64_t id, v1::ShardRequest request);
  void Release(const Watches::Released& released);
  // Continues the commits whose reservation has ended, or that have waited long enough for it.
  void ContinueYielding();
  void AskTimestamps();
  bool AwaitsOracle(uint64_t ask) const { return timestamp_ask_ != 0 && ask == timestamp_ask_; }
  // Commits that got too low a timestamp wait for the next call of AskTimestamps.
  void TakeTimestamps(const shard_event::OracleReply& event);
  // Answers every waiting request with SHARD_NOT_LEADER.
  void RefuseAll();

  // Whether a read has to wait for the oracle's answer before it raises the floor.
  bool HoldsBack(Timestamp read_ts) const;
  size_t size() const { return writes_.size(); }

 private:
  // After a commit loses this many timestamps to reads, new reads wait for it.
  static constexpr uint32_t kLostTimestampsMax = 2;

  struct Write {
    v1::ShardRequest body;
    shard::Touched touched;  // points into `body`
    std::set<Timestamp> blockers;
    uint32_t timestamps_taken = 0;
    std::optional<uint64_t> yields_since;  // In ticks of the reservations.
  };

  void Proceed(uint64_t id);
  // Returns whether the write has to wait. One that may not wait is marked to be refused.
  bool Yields(uint64_t id, Write& write);
  bool ProposeAtSpareTimestamp(uint64_t id);
  void ProposeCommit(uint64_t id, Timestamp commit_ts);

  LocalReplica& replica_;
  Outbox& outbox_;
  Proposals& proposals_;
  ReadFloor& floor_;
  Watches& watches_;
  const Reservations& reservations_;
  std::map<uint64_t, uint64_t> yielding_;  // The priority that each request waits for.
  std::map<uint64_t, Write> writes_;       // By request.
  std::vector<uint64_t> wants_timestamp_;  // Requests, in order.
  std::vector<uint64_t> asked_timestamp_;  // The requests that `timestamp_ask_` is for.
  uint64_t timestamp_ask_ = 0;
};

}  // namespace graphdb::txn
