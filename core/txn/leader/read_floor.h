// ReadFloor: the timestamp at or below which this leadership proposes no one-shard commit (rule
// T3), and the spare timestamps just above it.
//
// A transaction that may write takes several consecutive timestamps. It starts at the first, and
// gives the others, its *spares*, to one shard. That saves a one-shard commit a second request to
// the oracle. Any commit may use a spare that is above the floor and its own start_ts: the serial
// order needs only the former, and the order of real time only the latter.
//
// No spare is used twice, because the floor passes each one that is used. If a read is repeated at
// a new leader, either that leader's floor is above the spares, or they were issued after its
// election and the old leader can no longer commit.
//
// Invariant: the floor never falls, and never exceeds what the oracle has issued.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>

#include "core/txn/leader/local_replica.h"

namespace graphdb::txn {

class ReadFloor {
 public:
  explicit ReadFloor(LocalReplica& replica) : replica_(replica), outbox_(replica.outbox()) {}

  Timestamp value() const { return floor_; }
  // Whether the floor is above everything that earlier leaders have read.
  bool ready() const { return ready_; }
  void SetReady() { ready_ = true; }

  void Raise(Timestamp ts);
  // Raises the floor to the timestamp of a commit.
  void RaiseResolved(Timestamp ts);

  // Asks the oracle for a fresh floor. The floor is not ready until the answer arrives.
  void Ask();
  // Sets the timer after which the leadership founds the shard or asks again.
  void ArmTimer();
  // These return whether `id` belongs to the pending question or timer, and forget it if so.
  bool TakeAsk(uint64_t id);
  bool TakeTimer(uint64_t id);

  // Whether the timestamp is near enough to a known one to be trusted without asking the oracle.
  bool IsPlausible(Timestamp ts) const;
  // The `count` timestamps after `read_ts` have been issued, and nobody else commits at them.
  void OfferSpares(Timestamp read_ts, uint32_t count);
  // Uses up the next spare timestamp above the floor and `start_ts`, if there is one.
  std::optional<Timestamp> TakeSpare(Timestamp start_ts);

 private:
  // The timestamps in (after, through].
  struct Spares {
    Timestamp after;
    Timestamp through;
  };

  LocalReplica& replica_;
  Outbox& outbox_;
  Timestamp floor_;
  bool ready_ = false;
  uint64_t ask_ = 0;
  uint64_t timer_ = 0;
  Spares spares_;
};

}  // namespace graphdb::txn
