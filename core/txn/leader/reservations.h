// Reservations: the data that transactions have reserved, and their turns (rule T10). A reservation
// holds back every younger transaction that could make its owner conflict, whether or not it is the
// owner's turn yet. The turn of an explicit transaction is a *grant*, which also holds back older
// ones, because its client has seen results that depend on the data.
//
// Invariants:
//   1. A transaction that waits for an older one has no grant, so no waits form a cycle. Its
//      gateway gives up those of other shards with YIELD.
//   2. A reservation ends unless it is renewed, and no request waits here for more than
//      kWaitTicksMax ticks.
//   3. No result depends on it: the log validates every commit.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/txn/leader/footprint.h"
#include "core/txn/leader/local_replica.h"
#include "core/txn/leader/proposals.h"

namespace graphdb::txn {

class Reservations {
 public:
  static constexpr Duration kTick = Duration::Milliseconds(100);
  static constexpr uint64_t kWaitTicksMax = 3;

  struct Obstacle {
    uint64_t priority = 0;
    std::string owner;
    std::string resource;
    bool younger = false;
  };

  Reservations(LocalReplica& replica, const Proposals& proposals)
      : replica_(replica), outbox_(replica.outbox()), proposals_(proposals) {}

  void Serve(uint64_t id, v1::Reserve request);
  void OnApplied(const shard::ApplyResult& result);
  // Returns whether the timer was its own.
  bool OnTimer(uint64_t id);
  // Answers every waiting request with SHARD_NOT_LEADER.
  void RefuseAll();

  // The reservation that a commit or a prepare has to give way to.
  std::optional<Obstacle> FindObstacle(uint64_t priority, const Contender& contender) const;
  // The prepared transactions for which a request has been waiting for a whole tick.
  std::set<Timestamp> Overdue() const;
  bool Contains(uint64_t priority) const { return held_.contains(priority); }
  bool empty() const { return held_.empty(); }
  uint64_t ticks() const { return ticks_; }
  void Describe(LeaderMemory* memory) const;

 private:
  static constexpr uint64_t kLeaseTicks = 20;

  // A request that waits for its turn, and then for the writes that were under way at that time.
  struct Waiter {
    uint64_t request = 0;
    uint64_t since = 0;       // in ticks
    Timestamp start_ts = {};  // of an explicit transaction
    v1::Reserve::Impatience impatience = v1::Reserve::NEVER;
    std::optional<Obstacle> obstacle = {};
    uint64_t last_proposal = 0;
    std::optional<std::set<Timestamp>> prepared = {};  // unset until that proposal is applied
  };
  struct Part {
    Footprint footprint;
    bool granted = false;
    bool current = false;  // it has been found unchanged under the grant
  };
  struct Held {
    std::string owner;
    std::map<uint64_t, Part> parts = {};  // by the number of their TAKE
    uint64_t number = 0;                  // the highest of its requests
    uint64_t renewed = 0;                 // in ticks
    std::optional<Waiter> waiter = {};
  };
  struct Release {
    uint64_t tick = 0;
    uint64_t number = 0;
  };

  absl::Status Take(v1::Reserve* request);
  void Remove(uint64_t priority);
  void DropGrants(uint64_t priority, Held& held);
  void WakeWaitersFor(uint64_t priority);
  // The youngest of the older reservations, or the oldest of the younger grants, that it meets.
  std::optional<Obstacle> FindOlder(uint64_t priority, const Contender& contender) const;
  std::optional<Obstacle> FindYounger(uint64_t priority, const Contender& contender) const;
  std::optional<Obstacle> Meets(uint64_t priority, const Held& held, const Contender& contender,
                                bool only_grants) const;
  bool NeedsGrantOf(const Held& waiting, const Held& holder) const;
  void LookAhead(uint64_t priority, Held& held);
  void AnswerIfReady(Held& held);
  // Whether what has been granted to an explicit transaction is as its snapshot has it.
  bool IsCurrent(Held& held, const Waiter& waiter);
  void Answer(Held& held);
  void ArmTimer();

  LocalReplica& replica_;
  Outbox& outbox_;
  const Proposals& proposals_;
  std::map<uint64_t, Held> held_;  // by priority
  // When each was released, so that a delayed copy of its request does not bring it back.
  std::map<uint64_t, Release> released_;
  uint64_t ticks_ = 0;
  uint64_t timer_ = 0;
};

}  // namespace graphdb::txn
