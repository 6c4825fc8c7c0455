#include "core/txn/client/transaction_manager.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/txn/client/conflict_queue.h"
#include "core/txn/client/constraint_table.h"
#include "core/txn/client/distributed_transaction.h"
#include "core/txn/client/interactive_transaction.h"
#include "core/txn/client/moved.h"
#include "core/txn/client/reservation.h"

namespace graphdb::txn {
namespace {

constexpr Duration kBackoffFirst = Duration::Milliseconds(5);
constexpr Duration kBackoffMax = Duration::Milliseconds(200);
constexpr uint32_t kLongBackoff = 6;  // an attempt whose pause is the longest
constexpr uint32_t kAttemptsPerTurn = 4;
constexpr uint32_t kSpuriousConflictsMax = 2;  // of a request
// A transaction that may write takes this many further timestamps (rule T3).
constexpr Threshold kSpareTimestamps{"spare-timestamps", 15};
// txn.commit_reserve: the end of a timeout in which no commit starts.
constexpr Duration kReserveMin = Duration::Milliseconds(100);
constexpr int64_t kReserveCommits = 4;    // times the recent duration of a commit
constexpr int64_t kReserveShareMax = 4;   // at most this fraction of the timeout
constexpr int64_t kCommitTimeDecay = 16;  // commits
constexpr Duration kSharedFor = Duration::Seconds(60);

uint64_t DrawSession(Random* random) {
  uint64_t session = 0;
  while (session == 0) session = random->Next();
  return session;
}

bool IsKept(const std::string& result, const TransactionLimits& limits) {
  return result.size() <= limits.result_bytes_max && result != kResultNotKept;
}

// A node of an earlier release could not explain kResultNotKept to a retry.
absl::Status ResultTooLarge(const TransactionLimits& limits) {
  return absl::ResourceExhaustedError(
      absl::StrCat("limit txn.result_bytes_max (", limits.result_bytes_max,
                   ") is exceeded by the results of a request that writes; larger results need "
                   "cluster version 11"));
}

}  // namespace

struct TransactionManager::Attempts {
  bool read_only = false;
  Body body;
  CommitGuard guard;
  bool queues = false;                   // conflicts are retried in turns until the deadline
  std::string key = {};                  // the first that the last attempt wrote
  std::optional<std::string> turn = {};  // the key for which it has the gateway's turn
  bool kept_alive = false;
  bool repeats = false;
  uint64_t priority = 0;       // the start_ts of the first attempt
  Footprints footprints = {};  // of the last attempt, if it has lost a conflict
  std::unique_ptr<Reservation> reservation = {};
  Contention unwatched = {};  // of a request without a control
  uint32_t spurious_conflicts = 0;

  // Only a request that the gateway runs again loses one, so that no client sees it.
  bool LosesSpuriously() {
    if (!repeats || spurious_conflicts == kSpuriousConflictsMax) return false;
    if (!GRAPHDB_BUGGIFY("txn.conflict_spurious")) return false;
    ++spurious_conflicts;
    return true;
  }
  Contention& contention() { return guard.control ? guard.control->contention : unwatched; }
};

struct TransactionManager::Running {
  explicit Running(ShardClient& client) : queue(client) {}

  // Follows a rise at once and a fall slowly.
  void NoteCommit(Duration took) {
    commit_time = std::max(took, commit_time - (commit_time - took) / kCommitTimeDecay);
  }
  Instant CommitBy(Instant now, Instant deadline) const {
    const Duration wanted = kReserveMin + commit_time * kReserveCommits;
    const Duration left = deadline - now;
    return now + (left - std::min(wanted, left / kReserveShareMax));
  }

  void Enter(Instant now) {
    if (transactions++ > 0) last_overlap = now;
  }

  size_t transactions = 0;
  std::optional<Instant> last_overlap;  // when a request began beside another
  std::optional<Instant> last_shared;   // when a large transaction did not run alone
  ConflictQueue queue;
  std::map<uint64_t, Instant> writers;  // when each running attempt began, by its start_ts
  std::vector<std::weak_ptr<const std::pair<uint64_t, Instant>>> kept;  // likewise, of KeepJournals
  Instant kept_alive;
  Duration commit_time;
  std::shared_ptr<const ConstraintTable> constraints;
};

TransactionManager::~TransactionManager() = default;

TransactionManager::TransactionManager(ShardClient& client, Random random, TransactionLimits limits,
                                       CommitOptions commit)
    : client_(client),
      random_(random),
      limits_(limits),
      commit_(commit),
      own_session_(DrawSession(&random_)),
      ids_(client, limits.id_block),
      running_(std::make_unique<Running>(client)) {}

TransactionManager::Usage TransactionManager::usage() const {
  return {running_->transactions, running_->writers.size(), running_->queue.turns()};
}

std::shared_ptr<const ConstraintTable> TransactionManager::ConstraintsOf(
    std::shared_ptr<const v1::Schema> schema) {
  std::shared_ptr<const ConstraintTable>& known = running_->constraints;
  if (known == nullptr || &known->schema() != schema.get()) {
    known = std::make_shared<const ConstraintTable>(std::move(schema));
  }
  return known;
}

std::shared_ptr<const void> TransactionManager::KeepJournals(Timestamp ts) {
  auto kept = std::make_shared<const std::pair<uint64_t, Instant>>(ts.value(), client_.Now());
  if (!GRAPHDB_MUTANT("rule-R2.keeps-journals")) running_->kept.push_back(kept);
  return kept;
}

// Holding the floors down for the oldest transaction protects the younger ones too.
void TransactionManager::Tick() {
  const Instant now = client_.Now();
  const Duration period = limits_.life / 4;
  uint64_t oldest = UINT64_MAX;
  bool is_due = false;
  const auto consider = [&](const std::pair<uint64_t, Instant>& begun) {
    if (now - begun.second >= limits_.kept_life) return;
    oldest = std::min(oldest, begun.first);
    is_due |= now - begun.second >= period;
  };
  std::erase_if(running_->kept, [](const auto& kept) { return kept.expired(); });
  for (const auto& kept : running_->kept) consider(*kept.lock());
  for (const auto& writer : running_->writers) consider(writer);
  if (!is_due || now - running_->kept_alive < period) return;
  if (!client_.features().indexes) return;
  GRAPHDB_COVER("txn.kept_alive");
  running_->kept_alive = now;
  v1::ShardRequest request;
  request.mutable_keep_alive()->set_start_ts(oldest);
  for (const shard::ShardEntry& entry : client_.map().shards()) {
    Spawn(client_.Send(entry.shard, request), [](const absl::StatusOr<v1::ShardResponse>&) {});
  }
}

AsyncOr<std::unique_ptr<DistributedTransaction>> TransactionManager::Begin() {
  const absl::StatusOr<Timestamp> start = co_await client_.GetTimestamp();
  if (!start.ok()) co_return absl::UnavailableError(start.status().message());
  v1::TxnId identity;
  identity.set_session(own_session_);
  identity.set_sequence(++own_sequence_);
  identity.set_issued_unix_s(1);
  identity.set_start_ts(start->value());
  co_return std::make_unique<DistributedTransaction>(*this, std::move(identity));
}

Duration TransactionManager::Backoff(uint32_t attempt) {
  const Duration base =
      std::min(kBackoffFirst * (int64_t{1} << std::min(attempt, 8u)), kBackoffMax);
  return base + random_.UniformDuration(base);
}

Task<bool> TransactionManager::MakeWayForWrite() {
  if (make_way_ == nullptr) co_return false;
  co_return co_await make_way_();
}

void TransactionManager::NoteCommit(Duration took) { running_->NoteCommit(took); }

bool TransactionManager::RunsAlone(Instant begun) {
  if (!client_.IsOnlyNode()) return false;
  const Instant now = client_.Now();
  if (running_->transactions > 1 || running_->last_overlap >= begun ||
      client_.LastStartOnOtherLoop() >= begun) {
    running_->last_shared = now;
  }
  return !running_->last_shared.has_value() || now - *running_->last_shared > kSharedFor;
}

AsyncOr<TimestampBlock> TransactionManager::TakeStart(bool may_write) {
  const bool takes_spares = may_write && !GRAPHDB_BUGGIFY("txn.no_spare_timestamps");
  const absl::StatusOr<TimestampBlock> block = co_await client_.GetTimestampBlock(
      takes_spares ? static_cast<uint32_t>(kSpareTimestamps()) : 0);
  if (!block.ok()) co_return absl::UnavailableError(block.status().message());
  co_return block;
}

absl::StatusOr<v1::TxnId> TransactionManager::IdentityOf(const RunRequest& request) {
  // What commits nothing can't happen twice: it needs no number of its client.
  const bool own = request.session == 0 || request.read_only;
  v1::TxnId identity;
  identity.set_session(own ? own_session_ : request.session);
  identity.set_sequence(own ? ++own_sequence_ : request.sequence);
  identity.set_issued_unix_s(std::max<uint64_t>(request.issued_unix_s, 1));
  if (identity.sequence() == 0) {
    return absl::InvalidArgumentError("sequence: 0, expected the number of a write request");
  }
  return identity;
}

// Keeping the first start_ts alive also protects the later ones to which the transaction may move.
AsyncOr<RunOutcome> TransactionManager::RunInteractive(RunRequest request, InteractiveBody body) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::TxnId identity, IdentityOf(request));
  std::optional<uint64_t> schema_at_begin;
  if (request.checks_steps) {
    const auto schema = co_await client_.Schema();
    schema_at_begin = schema.ok() ? (*schema)->revision() : 0;
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const TimestampBlock start, co_await TakeStart(/*may_write=*/true));
  running_->Enter(client_.Now());
  running_->writers.emplace(start.first.value(), client_.Now());
  InteractiveTransaction txn(*this, std::move(identity), start, request.control);
  if (schema_at_begin.has_value()) txn.CheckEachStep(*schema_at_begin);
  const absl::Status status = co_await body(txn);
  absl::StatusOr<RunOutcome> outcome = RunOutcome();
  if (!status.ok()) outcome = status;
  if (status.ok()) outcome = co_await txn.Commit();
  running_->writers.erase(start.first.value());
  co_await txn.End();
  --running_->transactions;
  co_return outcome;
}

AsyncOr<RunOutcome> TransactionManager::Run(RunRequest request, Body body) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::TxnId identity, IdentityOf(request));
  if (request.read_at != Timestamp()) {
    if (!request.read_only) co_return absl::InvalidArgumentError("routing.read_at is for reads");
    identity.set_start_ts(request.read_at.value());
    co_return co_await ReadAt(std::move(identity), std::move(body), /*copied=*/true);
  }
  if (request.past != Timestamp()) {
    if (!request.read_only) co_return absl::InvalidArgumentError("the past can only be read");
    identity.set_start_ts(request.past.value());
    co_return co_await ReadAt(std::move(identity), std::move(body), /*copied=*/false);
  }
  const bool fence = request.retry && request.session != 0 && !request.read_only;
  if (!fence || GRAPHDB_MUTANT("rule-T7.fence-first")) {
    co_return co_await RunAttempts(std::move(identity), std::move(request), std::move(body));
  }
  if (request.control != nullptr) request.control->may_commit = true;
  const absl::StatusOr<Timestamp> fence_ts = co_await client_.GetTimestamp();
  if (!fence_ts.ok()) co_return absl::UnknownError("no timestamp to settle the earlier attempt");
  const absl::StatusOr<v1::FenceResponse> fenced = co_await FenceEverywhere(request, *fence_ts);
  if (!fenced.ok()) co_return fenced.status();
  switch (fenced->state()) {
    case v1::FENCE_FOUND: {
      GRAPHDB_COVER("txn.retry_finds_commit");
      RunOutcome outcome;
      outcome.commit_ts = Timestamp(fenced->commit_ts());
      outcome.result = fenced->result();
      outcome.duplicate = true;
      if (!GRAPHDB_MUTANT("rule-T7.found")) co_return outcome;
      break;
    }
    case v1::FENCE_CLEAR:
      break;
    case v1::FENCE_MOVED:
      co_return MovedError();
    case v1::FENCE_UNKNOWN:
      co_return absl::UnknownError("the retry is beyond txn.dedupe_retention");
    default:
      co_return absl::UnknownError("a newer attempt of this request has taken over");
  }
  if (request.control != nullptr) request.control->may_commit = false;
  identity.set_attempt_ts(fence_ts->value());
  identity.set_attempt(request.attempt);
  co_return co_await RunAttempts(std::move(identity), std::move(request), std::move(body));
}

AsyncOr<v1::FenceResponse> TransactionManager::FenceEverywhere(RunRequest request,
                                                               Timestamp fence_ts) {
  ShardRequests requests;
  for (const shard::ShardEntry& entry : client_.map().shards()) {
    v1::ShardRequest fence;
    fence.mutable_fence()->set_session(request.session);
    fence.mutable_fence()->set_sequence(request.sequence);
    fence.mutable_fence()->set_issued_unix_s(request.issued_unix_s);
    fence.mutable_fence()->set_fence_ts(fence_ts.value());
    fence.mutable_fence()->set_yields(request.control != nullptr && request.control->is_own_retry);
    if (!GRAPHDB_MUTANT("rule-T7.attempts-in-order")) {
      fence.mutable_fence()->set_attempt(request.attempt);
    }
    requests.emplace_back(entry.shard, std::move(fence));
    if (GRAPHDB_MUTANT("rule-T7.every-shard")) break;
  }
  const ShardAnswers answers = co_await SendAll(client_, std::move(requests));
  v1::FenceResponse worst;
  worst.set_state(v1::FENCE_CLEAR);
  bool silent = false;
  for (const absl::StatusOr<v1::ShardResponse>& answer : answers) {
    if (!answer.ok() || answer->status() != v1::SHARD_OK) {
      silent = true;
      continue;
    }
    // Found on one shard settles it, whatever the others say.
    if (answer->fence().state() == v1::FENCE_FOUND) co_return answer->fence();
    if (answer->fence().state() != v1::FENCE_CLEAR) worst = answer->fence();
  }
  if (silent) co_return absl::UnknownError("a shard does not answer for the earlier attempt");
  if (CostlyChecksEnabled() && worst.state() == v1::FENCE_CLEAR) {
    const auto is_clear = [](const auto& answer) {
      return answer.ok() && answer->fence().state() == v1::FENCE_CLEAR;
    };
    GRAPHDB_CHECK_EQ(std::ranges::count_if(answers, is_clear), std::ssize(client_.map().shards()))
        << "the earlier attempt may still commit on a shard";
  }
  co_return worst;
}

AsyncOr<RunOutcome> TransactionManager::RunAttempts(v1::TxnId identity, RunRequest request,
                                                    Body body) {
  Attempts attempts{request.read_only, std::move(body), {request.control, std::nullopt}};
  attempts.kept_alive = !request.read_only || request.once;
  running_->Enter(client_.Now());
  if (request.once) {
    absl::StatusOr<RunOutcome> only = co_await RunOnce(std::move(identity), &attempts);
    --running_->transactions;
    co_return only;
  }
  attempts.queues =
      !request.read_only && request.control != nullptr && request.control->deadline.has_value();
  if (attempts.queues) {
    attempts.guard.commit_by = running_->CommitBy(client_.Now(), *request.control->deadline);
  }
  attempts.repeats = true;
  absl::StatusOr<RunOutcome> outcome = co_await RunUntilCommitted(std::move(identity), &attempts);
  if (attempts.reservation != nullptr) attempts.reservation->Release();
  LeaveQueue(&attempts);
  --running_->transactions;
  co_return outcome;
}

void TransactionManager::LeaveQueue(Attempts* attempts) {
  const std::optional<std::string> turn = std::exchange(attempts->turn, std::nullopt);
  if (turn.has_value()) running_->queue.Leave(*turn);
}

AsyncOr<RunOutcome> TransactionManager::RunUntilCommitted(v1::TxnId identity, Attempts* attempts) {
  const auto over = [&] { return !attempts->guard.Check(client_.Now()).ok(); };
  Contention& contention = attempts->contention();
  absl::Status last;
  for (uint32_t attempt = 1;; ++attempt) {
    const Instant begun = client_.Now();
    absl::StatusOr<RunOutcome> outcome = co_await RunOnce(identity, attempts);
    const bool again = absl::IsAborted(outcome.status());
    const bool late = absl::IsDeadlineExceeded(outcome.status()) && !last.ok() && over();
    if (!again && !late) co_return outcome;
    GRAPHDB_COVER("txn.conflict_retried");
    if (again) last = outcome.status();
    if (!attempts->queues && attempt >= limits_.conflict_attempts_max) {
      co_return absl::AbortedError(
          absl::StrCat("txn.conflict_attempts_max reached; last: ", last.message()));
    }
    co_await AwaitTurn(attempt, client_.Now() - begun, attempts);
    const std::string blocker = std::exchange(contention.blocked_by, {});
    const std::string resource = std::exchange(contention.resource, {});
    if (!over()) continue;
    if (!attempts->guard.control->stop.ok()) co_return attempts->guard.control->stop;
    const std::string waited =
        blocker.empty() ? "" : absl::StrCat("; it waited for ", blocker, " (", resource, ")");
    co_return absl::AbortedError(absl::StrCat(
        "conflicts lasted until the request's timeout (txn.commit_reserve); nothing was written "
        "in ",
        attempt, " attempts", waited, "; last: ", last.message()));
  }
}

// A request first gets the turn among those of its gateway, so that few of them wait at the shards.
// Once it has reserved, it no longer queues here, where it could wait for a request that it blocks.
Task<bool> TransactionManager::AwaitTurn(uint32_t attempt, Duration took, Attempts* attempts) {
  const std::function<bool()> over = [&] { return !attempts->guard.Check(client_.Now()).ok(); };
  const bool reserved = attempts->reservation != nullptr;
  if (!reserved && attempt % kAttemptsPerTurn == 0) LeaveQueue(attempts);
  const Instant begun = client_.Now();
  ++contention_.waiting;
  Duration pause = Backoff(attempts->queues ? attempt / kAttemptsPerTurn : attempt - 1);
  bool admitted = true;
  if (attempts->queues && !reserved && !attempts->turn.has_value() && !attempts->key.empty()) {
    // Without reservations, a pause as long as an attempt leaves a gap for other gateways.
    pause = random_.UniformDuration(std::max(pause, std::min(took, kBackoffMax)));
    admitted = co_await running_->queue.Enter(attempts->key, attempts->contention(), over);
    if (admitted) attempts->turn = attempts->key;
  }
  if (admitted && !attempts->footprints.empty() && !over()) {
    if (!reserved) {
      attempts->reservation =
          std::make_unique<Reservation>(client_, attempts->priority, attempts->contention());
      ++contention_.reservations_total;
      pause = Duration();
    }
    // The pause comes first, because others wait once it is this request's turn.
    if (reserved) co_await client_.Sleep(std::exchange(pause, Duration()));
    admitted = co_await attempts->reservation->Take(std::exchange(attempts->footprints, {}), over);
  }
  if (admitted) attempts->contention().blocked_by.clear();
  if (admitted && pause > Duration()) co_await client_.Sleep(pause);
  --contention_.waiting;
  contention_.waited_ns_total += static_cast<uint64_t>((client_.Now() - begun).nanoseconds());
  co_return admitted;
}

AsyncOr<RunOutcome> TransactionManager::ReadAt(v1::TxnId identity, Body body, bool copied) {
  DistributedTransaction txn(*this, std::move(identity), /*read_only=*/true);
  copied ? txn.ReadFromCopy() : txn.ReadThePast();
  absl::StatusOr<std::string> result = co_await body(txn);
  if (!result.ok()) co_return result.status();
  RunOutcome outcome;
  outcome.commit_ts = txn.start_ts();
  outcome.result = *std::move(result);
  co_return outcome;
}

AsyncOr<RunOutcome> TransactionManager::RunOnce(v1::TxnId identity, Attempts* attempts) {
  if (!attempts->read_only) co_await MakeWayForWrite();
  const absl::StatusOr<TimestampBlock> block = co_await TakeStart(!attempts->read_only);
  if (!block.ok()) co_return block.status();
  const uint64_t start = block->first.value();
  identity.set_start_ts(start);
  if (GRAPHDB_MUTANT("rule-T7.first-attempt-is-oldest") && identity.attempt_ts() == 0) {
    identity.set_attempt_ts(start);
    identity.set_attempt(~uint32_t{0});
  }
  DistributedTransaction txn(*this, std::move(identity), attempts->read_only);
  txn.SetGuard(attempts->guard);
  const bool reserves = attempts->repeats && !attempts->read_only &&
                        client_.features().unique_keys && !GRAPHDB_MUTANT("rule-T10.reserves");
  if (reserves) txn.SetPriority(attempts->priority);
  if (attempts->priority == 0) attempts->priority = start;
  txn.SetSpareTimestamps(block->spares);
  if (attempts->kept_alive) running_->writers.emplace(start, client_.Now());
  // What others commit meanwhile is newer than all that it may see.
  if (GRAPHDB_BUGGIFY("txn.reads_late")) co_await client_.Sleep(Backoff(kLongBackoff));
  absl::StatusOr<std::string> result = co_await attempts->body(txn);
  absl::Status status = result.status();
  if (status.ok() && txn.has_writes()) {
    attempts->key = txn.first_written_key();
    const RunControl* const control = attempts->guard.control.get();
    const bool needs_kept_result =
        !client_.features().large_results || (control != nullptr && control->needs_kept_result);
    if (needs_kept_result && !IsKept(*result, limits_)) {
      status = ResultTooLarge(limits_);
    } else if (attempts->queues && !attempts->turn.has_value() &&
               attempts->reservation == nullptr && running_->queue.Taken(attempts->key)) {
      status = absl::AbortedError("conflict: earlier requests are waiting to write the same key");
    } else if (attempts->LosesSpuriously()) {
      status = absl::AbortedError("conflict: another transaction was in the way");
    }
  }
  RunOutcome outcome;
  if (status.ok()) {
    txn.SetResult(IsKept(*result, limits_) ? *result : std::string(kResultNotKept));
    if (txn.has_writes()) co_await MakeWayForWrite();
    const Instant begun = client_.Now();
    const absl::StatusOr<CommitOutcome> committed = co_await txn.Commit();
    if (txn.has_writes() && !txn.was_large()) running_->NoteCommit(client_.Now() - begun);
    status = committed.status();
    // With a reservation, there will be nothing to validate.
    if (attempts->repeats && txn.decision().state == CommitState::kLimit) {
      status = absl::AbortedError(status.message());
    }
    if (committed.ok()) outcome.commit_ts = committed->commit_ts;
    outcome.duplicate = txn.decision().duplicate;
    outcome.result = outcome.duplicate ? txn.decision().result : *std::move(result);
  }
  if (attempts->guard.control != nullptr) {
    attempts->guard.control->may_commit = status.ok() ? txn.has_writes() : absl::IsUnknown(status);
  }
  if (absl::IsAborted(status) && txn.has_writes()) {
    ++contention_.conflicts_total;
    ++attempts->contention().conflicts;
    if (reserves) attempts->footprints = txn.TakeFootprints();
  }
  if (!GRAPHDB_MUTANT("rule-T9.ends-keep-alive")) running_->writers.erase(start);
  if (!attempts->read_only) co_await txn.Discard();
  // After an error, the body may run again.
  GRAPHDB_CHECK_SIM(status.ok() == (txn.decision().state == CommitState::kCommitted)) << status;
  if (!status.ok()) co_return status;
  co_return outcome;
}

}  // namespace graphdb::txn
