// PendingReads: reads that wait for the oracle, a ReadIndex round, the log, an intent or the disk
// (rules T2, T3, L11).
//
// Invariant: no read skips an undecided intent that it could have to see.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/shard/node_filter.h"
#include "core/shard/stored_read.h"
#include "core/txn/leader/local_replica.h"
#include "core/txn/leader/pending_writes.h"
#include "core/txn/leader/proposals.h"
#include "core/txn/leader/read_floor.h"
#include "core/txn/leader/watches.h"

namespace graphdb::txn {

class PendingReads {
 public:
  PendingReads(LocalReplica& replica, const Proposals& proposals, ReadFloor& floor,
               Watches& watches, const PendingWrites& writes)
      : replica_(replica),
        outbox_(replica.outbox()),
        proposals_(proposals),
        floor_(floor),
        watches_(watches),
        writes_(writes) {}

  void Start(uint64_t id, const v1::ReadRequest& request, std::optional<LogIndex> read_index);
  void OnReadIndex(const shard_event::ReadIndexDone& event);
  void OnOracleReply(const shard_event::OracleReply& event);
  void OnPrefetched(uint64_t id);
  // Continues the reads that commits have held back.
  void ConfirmHeld();
  // The released reads continue in the next call of TryReads.
  void Release(const Watches::Released& released);
  void TryReads();

  // Refuses the reads that have waited too long for an intent. Called once per janitor period.
  void RefuseBlocked();
  // Refuses reads that wait for a transaction that is being resolved in steps.
  void RefuseResolving(const std::set<uint64_t>& ids);
  // Answers every waiting request with SHARD_NOT_LEADER.
  void RefuseAll();

  size_t size() const { return reads_.size(); }
  Timestamp newest_answered() const { return newest_read_; }

 private:
  static constexpr uint32_t kBlockedPeriodsMax =
      2;  // Janitor periods that a read waits for intents.

  enum class Prefetch : uint8_t { kNone, kRunning, kDone };

  struct Read : shard::StoredRead {
    Timestamp ts;
    bool copied = false;                  // As in ReadRequest.
    uint32_t spares = 0;                  // As in ReadRequest.
    Timestamp election_mark;              // As in ReadRequest.
    Timestamp unchanged_since;            // As in ReadRequest.
    shard::NodeFilters filters;           // As in ReadRequest.
    bool names_holders = false;           // It has unique keys, and `holders` is not filled in yet.
    bool confirmed = false;               // Its ReadIndex round is done.
    LogIndex index;                       // The log must be applied up to here.
    uint64_t after_proposal = 0;          // The last proposed commit that it must see.
    std::set<Timestamp> blockers;         // The transactions whose intents it waits for.
    uint32_t periods = 0;                 // Janitor periods that it has waited for them.
    Prefetch prefetch = Prefetch::kNone;  // Of its unique keys.
  };
  // The newest read timestamp that a ReadIndex round, a witness or an election mark has covered.
  // The floor of any later leader starts above it (T3), so reads at or below it need no round.
  struct Covered {
    Timestamp ts;
    LogIndex index;  // The result of that round.
  };

  // Whether what it would see may have been collected (rule L5).
  bool BelowReadFloor(const Read& read) const;
  void RefuseTooOld(uint64_t id);
  void ConfirmRead(uint64_t id, std::optional<LogIndex> read_index = {});
  void TryRead(uint64_t id);
  // Starts a prefetch, and finds none, if the unique keys of the read are not in memory.
  absl::StatusOr<std::set<Timestamp>> FindBlockers(uint64_t id, Read& read);
  void PrefetchHolders(uint64_t id, Read& read);
  void BlockRead(uint64_t id, const std::set<Timestamp>& blockers);
  // Answers the read if this side of a live migration may not serve it.
  bool RefusedByRole(uint64_t id, const Read& read);
  void ServeCopiedRead(uint64_t id);
  void ServeImportRead(uint64_t id, const Read& read, uint64_t token);
  void ServeRead(uint64_t id, Read read);
  void ServeRefresh(uint64_t id, Read read);

  LocalReplica& replica_;
  Outbox& outbox_;
  const Proposals& proposals_;
  ReadFloor& floor_;
  Watches& watches_;
  const PendingWrites& writes_;
  std::map<uint64_t, Read> reads_;            // By request.
  std::map<uint64_t, uint64_t> read_rounds_;  // The request of each ReadIndex round.
  std::map<uint64_t, uint64_t> read_checks_;  // The request of each question to the oracle.
  std::vector<uint64_t> held_reads_;          // See PendingWrites::HoldsBack.
  Covered covered_;
  Timestamp newest_read_;
};

}  // namespace graphdb::txn
