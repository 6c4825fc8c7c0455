// InteractiveTransaction: an explicit transaction that may write. Its client sees the result of
// each statement before it sends the next, so the gateway cannot simply run it again after a
// conflict. It takes turns instead (rules T10 and T11).
//
// A contended statement reserves its data before it is answered. If the data has changed, the
// transaction moves to a later timestamp and the statement runs again.
//
// Leaving the retry to the driver is slow, because drivers pause for about a second before each
// one. A replay without reservations would repeat all earlier statements while others wait, and a
// replay after every conflict would hide those on which programs and their tests rely.
//
// Invariants:
//   1. Every result that the client has seen is that of its statement at the current start_ts.
//   2. No step fails for want of a turn. The transaction then goes on without one, and its commit
//      is validated like any other.
//   3. With CheckEachStep, the check of uniqueness is a part of each run of a step. Its reads are
//      therefore reserved, validated and replayed with those of the statement.
//
// Deterministic thread only; one call at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/txn/client/contention_history.h"
#include "core/txn/client/distributed_transaction.h"
#include "core/txn/client/growing_reservation.h"
#include "core/txn/client/transaction_manager.h"

namespace graphdb::txn {

// The statements that have been answered.
class EarlierSteps {
 public:
  virtual ~EarlierSteps() = default;
  virtual bool CanReplay() const = 0;
  virtual size_t count() const = 0;
  // Runs one on a transaction that has run just those before it. True if it has the result that
  // the client has seen.
  virtual Task<bool> Replay(size_t number, GraphTransaction& transaction) = 0;
};

struct InteractiveStep {
  uint64_t shape = 0;  // as in ContentionHistory
  bool writes = false;
  bool contended = false;  // as IsContended has said
  std::function<Task<absl::Status>(GraphTransaction&)> run;
  // False once a part of the result has gone to the client. `run` is then not called again.
  std::function<bool()> may_repeat;
  RunControl* control = nullptr;  // of the step's request
};

class InteractiveTransaction {
 public:
  // `control` is that of the request that holds the transaction open.
  InteractiveTransaction(TransactionManager& manager, v1::TxnId identity, TimestampBlock start,
                         std::shared_ptr<RunControl> control);
  InteractiveTransaction(const InteractiveTransaction&) = delete;
  InteractiveTransaction& operator=(const InteractiveTransaction&) = delete;

  // It may be another object after each step.
  GraphTransaction& current() { return *txn_; }
  // `steps` outlives the object.
  void SetEarlierSteps(EarlierSteps& steps) { earlier_ = &steps; }
  // Call it before the first step. The argument is that of DistributedTransaction::CheckStep.
  void CheckEachStep(uint64_t schema_at_begin) { schema_at_begin_ = schema_at_begin; }
  // Call it at most once, before the first step.
  void SetFingerprint(uint64_t fingerprint);
  bool IsContended(uint64_t shape, bool writes);

  Task<absl::Status> Run(InteractiveStep step);
  // The errors are those of DistributedTransaction::Commit.
  AsyncOr<RunOutcome> Commit();
  // Must be awaited last, with or without a commit.
  Task<void> End();

 private:
  using Turn = GrowingReservation::Turn;

  std::unique_ptr<DistributedTransaction> MakeAttempt(TimestampBlock start) const;
  Instant Now() const { return manager_.client().Now(); }
  void NoteActive();
  // Sets a savepoint, which the caller releases or returns to.
  Task<absl::Status> RunFromSavepoint(InteractiveStep& step);
  Task<absl::Status> RunInTurn(InteractiveStep& step);
  // Another transaction of this gateway that has updated one of the keys without a reservation.
  ContentionHistory::WriterRef FindRival(const std::vector<std::string>& keys) const;
  Task<void> AwaitRival(ContentionHistory::WriterRef rival, const RunControl& control);
  void ListAsWriter(std::vector<std::string> keys);
  // Whether it has to reserve what its earlier statements have touched, too.
  bool LacksReservation() const;
  // A turn on trial counts as contention only if it finds some.
  Task<Turn> TakeTurn(Footprints footprints, RunControl& control, bool on_trial = false);
  void Release();
  // Releases the reservation when the client has been idle for too long. Ends with `token`.
  Task<void> WatchClient(ShardClient& client, std::weak_ptr<bool> token);
  // Each returns false, and leaves the transaction as it is, if invariant 1 forbids the move.
  Task<bool> MoveForward();
  Task<bool> Replay();
  Task<bool> ReplayStep(size_t number, DistributedTransaction& on);
  void MarkShapes(Duration pause);
  AsyncOr<RunOutcome> CommitOnce();
  void NoteLoss();

  TransactionManager& manager_;
  ContentionHistory& history_;
  const v1::TxnId identity_;
  const std::shared_ptr<RunControl> control_;
  const bool takes_turns_;  // the cluster version allows it
  uint64_t priority_;
  std::unique_ptr<DistributedTransaction> txn_;
  EarlierSteps* earlier_ = nullptr;
  std::optional<uint64_t> schema_at_begin_;  // unset: only the commit checks constraints
  std::optional<uint64_t> fingerprint_;
  std::set<uint64_t> shapes_;
  const ContentionHistory::WriterRef writer_;
  std::set<std::string> listed_keys_;  // for which `writer_` is in the history

  std::unique_ptr<GrowingReservation> reservation_;  // may be null
  std::shared_ptr<bool> watched_;                    // exists along with it
  const InteractiveStep* step_ = nullptr;            // that is running
  Duration patience_;                                // with an idle client
  Duration longest_pause_;

  bool is_retry_ = false;
  bool contended_ = false;  // it has needed a turn
  bool lapsed_ = false;     // it has lost its reservation
  bool gave_way_ = false;
  bool paused_ = false;  // its client has been idle for longer than `patience_`
  bool stuck_ = false;   // it could not move forward, and takes no more turns
};

}  // namespace graphdb::txn
