// Watches: foreign transactions whose intents are in the way of a read or a write (rules T2, T4,
// T6). It knows the waiting requests only by id, and returns those that may continue.
//
// Invariant: whatever the home shard answers, intents are removed only by a Resolve in this
// shard's log.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/txn/leader/local_replica.h"
#include "core/txn/leader/proposals.h"
#include "core/txn/leader/read_floor.h"

namespace graphdb::txn {

class Watches {
 public:
  // The requests that no longer wait for the transaction `start_ts`.
  struct Released {
    Timestamp start_ts;
    std::set<uint64_t> readers;
    std::set<uint64_t> writers;
  };

  Watches(LocalReplica& replica, Proposals& proposals, ReadFloor& floor)
      : replica_(replica), outbox_(replica.outbox()), proposals_(proposals), floor_(floor) {}

  // These return whether the request has to wait for the transaction.
  bool AddReader(Timestamp start_ts, uint64_t id);
  bool AddWriter(Timestamp start_ts, uint64_t id);
  void RemoveReader(Timestamp start_ts, uint64_t id) { watches_.at(start_ts).readers.erase(id); }
  // Asks the home shard to abort the transaction, unless a question or a Resolve is under way.
  void DemandDecision(Timestamp start_ts);
  // Likewise, but a transaction that is pending at its home goes on.
  void AskHome(Timestamp start_ts);

  std::vector<Timestamp> InPieces() const;
  // Releases the writers unless the home shard is being asked, and the readers if the
  // transaction is being resolved in steps.
  Released ReleaseFromPieces(Timestamp start_ts);

  // Returns nothing if `ask` is not a question of a watch.
  std::optional<Released> OnAnswer(uint64_t ask, bool ok, const v1::ShardResponse& response);
  Released OnResolved(Timestamp start_ts);
  void OnResolveLost(Timestamp start_ts);
  void OnTimer(uint64_t id);

 private:
  struct Watch {
    v1::TxnId txn;
    std::set<uint64_t> readers;
    std::set<uint64_t> writers;
    bool in_pieces = false;
    bool asking = false;
    bool resolving = false;
    bool timer = false;
    Duration period;
    Duration waited;
  };

  Watch* WatchOn(Timestamp start_ts);
  void ArmTimer(Timestamp start_ts, Watch* watch);
  void Ask(Timestamp start_ts, Watch* watch, v1::StatusMode mode);
  void ProposeResolve(Timestamp start_ts, v1::TxnState state, Timestamp commit_ts);
  void DropIdleWatch(Timestamp start_ts);

  LocalReplica& replica_;
  Outbox& outbox_;
  Proposals& proposals_;
  ReadFloor& floor_;
  std::map<Timestamp, Watch> watches_;
  std::map<uint64_t, Timestamp> asks_;    // The transaction of each question.
  std::map<uint64_t, Timestamp> timers_;  // The transaction of each timer.
};

}  // namespace graphdb::txn
