#include "core/txn/client/interactive_transaction.h"

#include <algorithm>
#include <utility>

#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/txn/client/touched_data.h"

namespace graphdb::txn {
namespace {

// txn.idle_turn: a client may pause this long between two steps and keep its reservation.
constexpr Duration kIdleTurn = Duration::Milliseconds(200);
constexpr Duration kIdleTurnMax = Duration::Seconds(2);
constexpr Duration kTurnWaitMax = Duration::Seconds(10);  // txn.turn_wait
constexpr Duration kClientWatchPeriod = Duration::Milliseconds(25);
constexpr Duration kRivalPollPeriod = Duration::Milliseconds(2);
// A statement that updates this many keys reserves them even if it is not known to be contended.
constexpr Threshold kLargeStepUpdates{"large-step-updates", 100};
// A single conflict does not make all readers of a statement wait.
constexpr uint64_t kMarksOfContendedRead = 3;
constexpr uint32_t kTurnsPerStepMax = 4;
constexpr uint32_t kCommitsMax = 4;
constexpr size_t kShapesMax = 32;
constexpr size_t kListedKeysMax = 64;

}  // namespace

InteractiveTransaction::InteractiveTransaction(TransactionManager& manager, v1::TxnId identity,
                                               TimestampBlock start,
                                               std::shared_ptr<RunControl> control)
    : manager_(manager),
      history_(manager.history()),
      identity_(std::move(identity)),
      control_(std::move(control)),
      takes_turns_(manager.client().features().turns &&
                   !GRAPHDB_MUTANT("rule-T10.explicit-reserves")),
      priority_(start.first.value()),
      txn_(MakeAttempt(start)),
      writer_(std::make_shared<ContentionHistory::Writer>()),
      patience_(kIdleTurn) {
  writer_->name = control_->contention.name;
}

std::unique_ptr<DistributedTransaction> InteractiveTransaction::MakeAttempt(
    TimestampBlock start) const {
  v1::TxnId identity = identity_;
  identity.set_start_ts(start.first.value());
  auto attempt = std::make_unique<DistributedTransaction>(manager_, std::move(identity));
  attempt->SetGuard({control_, std::nullopt});
  attempt->SetSpareTimestamps(start.spares);
  return attempt;
}

void InteractiveTransaction::SetFingerprint(uint64_t fingerprint) {
  fingerprint_ = fingerprint;
  const std::optional<uint64_t> inherited = history_.Inherit(fingerprint, Now());
  if (!inherited.has_value()) return;
  GRAPHDB_COVER("txn.inherits_priority");
  priority_ = *inherited;
  is_retry_ = true;
}

bool InteractiveTransaction::IsContended(uint64_t shape, bool writes) {
  if (!takes_turns_ || stuck_) return false;
  const ContentionHistory::Marked* const marked = history_.Find(shape, Now());
  if (marked == nullptr) return GRAPHDB_BUGGIFY("txn.step_is_contended");
  if (is_retry_) patience_ = std::clamp(marked->pause + kIdleTurn, patience_, kIdleTurnMax);
  return writes || is_retry_ || marked->times >= kMarksOfContendedRead;
}

void InteractiveTransaction::NoteActive() {
  const std::optional<Instant> since = std::exchange(writer_->idle_since, std::nullopt);
  if (!since.has_value()) return;
  longest_pause_ = std::max(longest_pause_, Now() - *since);
  paused_ = paused_ || Now() - *since >= patience_;
}

Task<absl::Status> InteractiveTransaction::Run(InteractiveStep step) {
  GRAPHDB_CHECK_SIM(step_ == nullptr) << "two steps run at once";
  NoteActive();
  step_ = &step;
  if (step.writes) co_await manager_.MakeWayForWrite();
  absl::Status status;
  if (takes_turns_ && !stuck_ && (step.writes || step.contended)) {
    status = co_await RunInTurn(step);
    txn_->ReleaseSavepoint();
  } else if (step.writes && schema_at_begin_.has_value()) {
    status = co_await RunFromSavepoint(step);
    txn_->ReleaseSavepoint();
  } else {
    status = co_await step.run(*txn_);
  }
  step_ = nullptr;
  if (shapes_.size() < kShapesMax) shapes_.insert(step.shape);
  writer_->idle_since = Now();
  co_return status;
}

Task<absl::Status> InteractiveTransaction::RunFromSavepoint(InteractiveStep& step) {
  txn_->SetSavepoint();
  const absl::Status status = co_await step.run(*txn_);
  if (!status.ok() || !schema_at_begin_.has_value() || GRAPHDB_MUTANT("rule-X5.checks-steps")) {
    co_return status;
  }
  co_return co_await txn_->CheckStep(*schema_at_begin_);
}

Task<absl::Status> InteractiveTransaction::RunInTurn(InteractiveStep& step) {
  absl::Status status = co_await RunFromSavepoint(step);
  if (!status.ok() || !step.may_repeat()) co_return status;
  std::vector<std::string> keys = KeysOfStep(txn_->view());
  const ContentionHistory::WriterRef rival = FindRival(keys);
  const size_t updates = txn_->view().writes.step().updates;
  const bool on_trial = updates > 0 && history_.IsOnTrial(step.shape, Now());
  const bool needs_turn = rival != nullptr || step.contended || updates >= kLargeStepUpdates();
  if (rival != nullptr) {
    history_.Mark(step.shape, Duration(), Now());
    co_await AwaitRival(rival, *step.control);
  } else if (!needs_turn && !on_trial) {
    ListAsWriter(std::move(keys));
    co_return status;
  }
  for (uint32_t turns = 0; turns < kTurnsPerStepMax; ++turns) {
    const bool all = LacksReservation();
    const Turn turn =
        co_await TakeTurn(all ? txn_->TakeFootprints() : FootprintsOfStep(txn_->view()),
                          *step.control, /*on_trial=*/!needs_turn);
    if (turns == 0) history_.NoteTurn(step.shape, turn.changed, Now());
    const bool changed = turn.changed || (turns == 0 && GRAPHDB_BUGGIFY("txn.turn_finds_change"));
    if (!turn.granted || !changed) break;
    co_await txn_->UndoStep();
    const Timestamp before = txn_->start_ts();
    const bool moved = co_await MoveForward();
    GRAPHDB_CHECK_SIM(moved ? txn_->start_ts() > before : txn_->start_ts() == before);
    stuck_ = !moved;
    if (stuck_) Release();
    status = co_await RunFromSavepoint(step);
    if (stuck_ || !status.ok() || !step.may_repeat()) break;
  }
  co_return status;
}

ContentionHistory::WriterRef InteractiveTransaction::FindRival(
    const std::vector<std::string>& keys) const {
  for (const std::string& key : keys) {
    ContentionHistory::WriterRef other = history_.WriterOf(key);
    if (other != nullptr && other != writer_) return other;
  }
  return nullptr;
}

void InteractiveTransaction::ListAsWriter(std::vector<std::string> keys) {
  for (std::string& key : keys) {
    if (listed_keys_.size() == kListedKeysMax) return;
    history_.Add(key, writer_);
    listed_keys_.insert(std::move(key));
  }
}

// The rival has answered its client, so it should get its turn first.
Task<void> InteractiveTransaction::AwaitRival(ContentionHistory::WriterRef rival,
                                              const RunControl& control) {
  GRAPHDB_COVER("txn.meets_rival");
  rival->has_rival = true;
  // The rival may be waiting for this transaction.
  if (rival->waits || reservation_ != nullptr) co_return;
  const Instant until = rival->idle_since.value_or(Now()) + kIdleTurn;
  writer_->waits = true;
  while (!rival->reserved && Now() < until && control.stop.ok()) {
    co_await manager_.client().Sleep(kRivalPollPeriod);
  }
  writer_->waits = false;
}

bool InteractiveTransaction::LacksReservation() const {
  return (lapsed_ || writer_->has_rival) && reservation_ == nullptr &&
         txn_->view().items() <= Footprints::kItemsMax;
}

Task<InteractiveTransaction::Turn> InteractiveTransaction::TakeTurn(Footprints footprints,
                                                                    RunControl& control,
                                                                    bool on_trial) {
  ShardClient& client = manager_.client();
  ContentionStats& stats = manager_.contention();
  if (footprints.empty()) co_return Turn();
  if (reservation_ == nullptr) {
    GRAPHDB_COVER("txn.explicit_reserves");
    reservation_ = std::make_unique<GrowingReservation>(
        client, priority_, writer_->name.empty() ? "an explicit transaction" : writer_->name,
        history_.last_number());
    watched_ = std::make_shared<bool>();
    Spawn(WatchClient(client, watched_));
  }
  const Instant begun = Now();
  // Half of the time that is left is for the attempt without a turn.
  Duration wait = kTurnWaitMax;
  for (const RunControl* const one : {&control, control_.get()}) {
    if (one->deadline.has_value()) wait = std::min(wait, (*one->deadline - begun) / 2);
  }
  GrowingReservation::Request request;
  request.footprints = std::move(footprints);
  request.start_ts = txn_->start_ts();
  request.whole_shards = is_retry_;
  request.waits = &control.contention;
  request.gives_up = [&] {
    return Now() - begun >= wait || !control.stop.ok() || !control_->stop.ok();
  };
  ++stats.waiting;
  const Turn turn = co_await reservation_->Add(std::move(request));
  --stats.waiting;
  stats.waited_ns_total += static_cast<uint64_t>((Now() - begun).nanoseconds());
  control.contention.blocked_by.clear();
  writer_->reserved = true;
  gave_way_ = gave_way_ || turn.gave_way;
  const bool needed = !on_trial || turn.changed || turn.gave_way || !turn.granted;
  if (needed && !std::exchange(contended_, true)) ++stats.reservations_total;
  if (!turn.granted) Release();
  co_return turn;
}

void InteractiveTransaction::Release() {
  if (reservation_ == nullptr) return;
  watched_ = nullptr;
  lapsed_ = true;
  std::exchange(reservation_, nullptr)->Release();
}

// A client that is being sent rows sets the pace, like one that is idle.
Task<void> InteractiveTransaction::WatchClient(ShardClient& client, std::weak_ptr<bool> token) {
  Instant active = client.Now();
  for (co_await client.Sleep(kClientWatchPeriod); !token.expired();
       co_await client.Sleep(kClientWatchPeriod)) {
    if (step_ == nullptr || step_->may_repeat()) active = writer_->idle_since.value_or(Now());
    if (Now() - active < patience_ || GRAPHDB_MUTANT("rule-T10.idle-client-loses")) continue;
    GRAPHDB_COVER("txn.idle_client_loses_turn");
    Release();
    break;
  }
}

Task<bool> InteractiveTransaction::MoveForward() {
  const absl::StatusOr<TimestampBlock> start = co_await manager_.TakeStart(/*may_write=*/true);
  if (!start.ok()) co_return false;
  const bool moved = co_await txn_->MoveTo(*start);
  if (moved) co_return true;
  // An earlier statement has read contended data without a turn, unless this one took it away.
  if (!gave_way_) MarkShapes(Duration());
  if (paused_) co_return false;
  co_return co_await Replay();
}

Task<bool> InteractiveTransaction::Replay() {
  if (earlier_ == nullptr || !earlier_->CanReplay() || !control_->stop.ok()) co_return false;
  const absl::StatusOr<TimestampBlock> start = co_await manager_.TakeStart(/*may_write=*/true);
  if (!start.ok()) co_return false;
  std::unique_ptr<DistributedTransaction> other = MakeAttempt(*start);
  other->ReuseIdsOf(*txn_);
  bool same = true;
  for (size_t i = 0; same && i < earlier_->count(); ++i) same = co_await ReplayStep(i, *other);
  if (same) {
    GRAPHDB_COVER("txn.replayed");
    std::swap(other, txn_);
  }
  co_await other->Discard();
  co_return same;
}

Task<bool> InteractiveTransaction::ReplayStep(size_t number, DistributedTransaction& on) {
  if (!schema_at_begin_.has_value()) co_return co_await earlier_->Replay(number, on);
  on.SetSavepoint();
  bool same = co_await earlier_->Replay(number, on);
  if (same) same = (co_await on.CheckStep(*schema_at_begin_)).ok();
  on.ReleaseSavepoint();
  co_return same;
}

void InteractiveTransaction::MarkShapes(Duration pause) {
  for (const uint64_t shape : shapes_) history_.Mark(shape, pause, Now());
}

AsyncOr<RunOutcome> InteractiveTransaction::CommitOnce() {
  if (takes_turns_) txn_->SetPriority(priority_);
  if (txn_->has_writes()) co_await manager_.MakeWayForWrite();
  const Instant begun = Now();
  const absl::StatusOr<CommitOutcome> committed = co_await txn_->Commit();
  if (txn_->has_writes() && !txn_->was_large()) manager_.NoteCommit(Now() - begun);
  control_->may_commit = committed.ok() ? txn_->has_writes() : absl::IsUnknown(committed.status());
  GRAPHDB_CHECK_SIM(committed.ok() == (txn_->decision().state == CommitState::kCommitted));
  if (!committed.ok()) co_return committed.status();
  RunOutcome outcome;
  outcome.commit_ts = committed->commit_ts;
  outcome.duplicate = txn_->decision().duplicate;
  co_return outcome;
}

// Only a transaction that has taken turns is replayed, or one that has met a reservation and no
// conflict. A program that provokes a conflict between two transactions therefore gets it.
AsyncOr<RunOutcome> InteractiveTransaction::Commit() {
  NoteActive();
  if (takes_turns_ && !stuck_ && txn_->has_writes() && LacksReservation()) {
    co_await TakeTurn(txn_->TakeFootprints(), *control_);
  }
  for (uint32_t commits = 1;; ++commits) {
    absl::StatusOr<RunOutcome> outcome = co_await CommitOnce();
    if (!absl::IsAborted(outcome.status())) co_return outcome;
    ++manager_.contention().conflicts_total;
    ++control_->contention.conflicts;
    const bool kept_pace = (contended_ || writer_->has_rival) && !paused_;
    bool again = takes_turns_ && !stuck_ && commits < kCommitsMax && earlier_ != nullptr &&
                 earlier_->CanReplay() && (kept_pace || txn_->decision().reserved);
    if (again) {
      MarkShapes(Duration());
      // A new leader may have none of it.
      Release();
      const Turn turn = co_await TakeTurn(txn_->TakeFootprints(), *control_);
      again = turn.granted;
    }
    if (again) again = co_await Replay();
    if (again) continue;
    NoteLoss();
    co_return outcome;
  }
}

void InteractiveTransaction::NoteLoss() {
  if (!takes_turns_) return;
  if (!gave_way_ || paused_) MarkShapes(paused_ ? longest_pause_ : Duration());
  if (fingerprint_.has_value()) history_.NoteLoser(*fingerprint_, priority_, Now());
}

Task<void> InteractiveTransaction::End() {
  Release();
  writer_->reserved = true;
  for (const std::string& key : listed_keys_) history_.Remove(key, writer_);
  co_await txn_->Discard();
}

}  // namespace graphdb::txn
