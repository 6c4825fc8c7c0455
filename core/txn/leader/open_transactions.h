// OpenTransactions: the unfinished transactions that are prepared on this shard or have their
// home here. If their gateway is gone, it has them decided and resolved (rules T6, T8).
//
// Invariant: it only proposes and asks. The log decides.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "core/txn/leader/local_replica.h"
#include "core/txn/leader/proposals.h"
#include "core/txn/leader/watches.h"

namespace graphdb::txn {

class OpenTransactions {
 public:
  OpenTransactions(LocalReplica& replica, Proposals& proposals, Watches& watches)
      : replica_(replica), outbox_(replica.outbox()), proposals_(proposals), watches_(watches) {}

  // Reads the transactions that earlier leaders left.
  absl::Status Load();
  void NoteApplied(const shard::ApplyResult& result);
  // A transaction in pieces is not aborted while it makes progress.
  void NoteProgress(Timestamp start_ts);
  // Answers a question to the home shard, or proposes it.
  void StartQuestion(uint64_t id, const v1::TxnStatusQuestion& question);
  void OnPeerReply(uint64_t ask, bool ok);

  // These are called once per janitor period.
  void CheckPrepared();
  void CheckHomes();

  bool empty() const { return open_prepared_.empty() && open_home_.empty(); }

 private:
  struct OpenHome {
    Slot home;
    uint32_t periods = 0;
    std::set<uint64_t> asks;  // Resolves that are on their way to participants.
    bool failed = false;
  };

  uint32_t PatienceWith(Timestamp start_ts) const;  // In janitor periods.
  v1::StatusMode ModeOf(const v1::TxnStatusQuestion& question) const;
  void DriveResolution(Timestamp start_ts, OpenHome* open, const v1::TxnRecord& record);
  void OnDriveReply(Timestamp start_ts, uint64_t ask, bool ok);

  LocalReplica& replica_;
  Outbox& outbox_;
  Proposals& proposals_;
  Watches& watches_;
  std::map<Timestamp, uint32_t> open_prepared_;  // The age of each, in janitor periods.
  std::map<Timestamp, OpenHome> open_home_;
  std::map<uint64_t, Timestamp> drives_;  // The transaction of each Resolve that was sent.
};

}  // namespace graphdb::txn
