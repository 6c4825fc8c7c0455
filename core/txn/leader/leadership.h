// Leadership: everything that a ShardLeader keeps while it leads one term. It passes each event
// to the parts concerned.
//
// Invariant: each part uses only the parts that are declared before it.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>

#include "core/txn/leader/local_replica.h"
#include "core/txn/leader/open_transactions.h"
#include "core/txn/leader/pending_reads.h"
#include "core/txn/leader/pending_writes.h"
#include "core/txn/leader/proposals.h"
#include "core/txn/leader/read_floor.h"
#include "core/txn/leader/reservations.h"
#include "core/txn/leader/resolution_steps.h"
#include "core/txn/leader/retention.h"
#include "core/txn/leader/watches.h"

namespace graphdb::txn {

class Leadership {
 public:
  Leadership(LocalReplica& replica, Term term)
      : replica_(replica), outbox_(replica.outbox()), proposals_(replica, term) {}
  Leadership(const Leadership&) = delete;
  Leadership& operator=(const Leadership&) = delete;

  void Begin();
  // Answers every waiting request. The object must be destroyed afterwards.
  void End();

  void On(shard_event::Request& event);
  void On(const shard_event::Applied& event);
  void On(const shard_event::ProposalLost& event);
  void On(const shard_event::ReadIndexDone& event) { reads_.OnReadIndex(event); }
  void On(const shard_event::OracleReply& event);
  void On(const shard_event::PeerReply& event);
  void On(const shard_event::ClusterVersion& event);
  void On(const shard_event::MayCollect&) { retention_.collector().TakeTurn(); }
  void On(const shard_event::Prefetched& event) { reads_.OnPrefetched(event.id); }
  void On(const shard_event::Timer& event);

  const ReadFloor& floor() const { return floor_; }
  const Reservations& reservations() const { return reservations_; }
  const Retention& retention() const { return retention_; }
  size_t queued() const { return reads_.size() + writes_.size(); }
  Timestamp newest_read() const { return reads_.newest_answered(); }

 private:
  void Found();
  std::optional<v1::ShardResponse> Precheck(const v1::ShardRequest& request) const;
  void KeepAlive(uint64_t id, const v1::KeepAlive& request);
  void ArmJanitor();
  void OnJanitor();

  LocalReplica& replica_;
  Outbox& outbox_;
  Proposals proposals_;
  ReadFloor floor_{replica_};
  Watches watches_{replica_, proposals_, floor_};
  Reservations reservations_{replica_, proposals_};
  PendingWrites writes_{replica_, proposals_, floor_, watches_, reservations_};
  PendingReads reads_{replica_, proposals_, floor_, watches_, writes_};
  OpenTransactions open_{replica_, proposals_, watches_};
  ResolutionSteps steps_{replica_, proposals_};
  Retention retention_{replica_, proposals_};
  uint64_t switch_proposal_ = 0;  // The last proposal of a cluster version.
  uint64_t janitor_timer_ = 0;
};

}  // namespace graphdb::txn
