// TransactionManager: begins transactions on one node and runs whole requests
// exactly once (rule T7): fence if it is a retry, then attempt, and again after
// conflicts.
//
//   TransactionManager manager(client, random.Stream("txn.gateway", 0));
//   auto outcome = co_await manager.Run({.session = s, .sequence = n}, body);
//
// Invariants:
//   1. A body may run several times; at most one run commits.
//   2. Run answers kUnknown only where the outcome could not be settled;
//      every other error means: no effect, now or later.
//
// Errors of Run: what `body` returns; kAborted (conflicts, attempts used up),
// kUnknown (may have committed, or a newer attempt of the request has taken
// over and will know), kUnavailable, kFailedPrecondition (constraint),
// kResourceExhausted (a limit, named).
//
// Deterministic thread only. Outlives what it began.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/env/random.h"
#include "core/env/task.h"
#include "core/txn/client/contention.h"
#include "core/txn/client/contention_history.h"
#include "core/txn/client/graph_transaction.h"
#include "core/txn/client/id_allocator.h"
#include "core/txn/client/shard_client.h"
#include "core/txn/commit/commit_options.h"

namespace graphdb::txn {

class ConstraintTable;
class DistributedTransaction;
class InteractiveTransaction;

// Named limits. What exceeds one is refused with kResourceExhausted and its name.
struct TransactionLimits {
  // Below cluster version 3 the first four are at most what one log entry can hold.
  size_t write_keys_max = 1'000'000;    // txn.write_keys_max
  size_t write_bytes_max = 256u << 20;  // txn.write_bytes_max
  size_t read_keys_max = 3'000'000;     // txn.read_keys_max
  size_t read_ranges_max = 3'000'000;   // txn.read_ranges_max
  size_t result_bytes_max = 1u << 20;   // txn.result_bytes_max: what is kept for retries
  // txn.commit_bytes_max: what one log entry reads and writes, and the result.
  // It is one proposal with its frame; core/cluster checks that Raft takes it.
  size_t commit_bytes_max = (8u << 20) - (64u << 10);
  // batch.result_bytes_max: of the answers of one batch, in memory at once.
  size_t batch_result_bytes_max = 64u << 20;
  // txn.conflict_attempts_max: of a request without a deadline.
  uint32_t conflict_attempts_max = 10;
  // The shards may refuse a transaction that they have not heard of for this long.
  Duration life = Duration::Seconds(30);
  // txn.life from cluster version 3: Tick keeps a transaction alive for this long.
  Duration kept_life = Duration::Seconds(600);
  // Keys and ranges, and their bytes, in one piece of a prepare; keys of a one-shard commit.
  size_t piece_keys = 2'000;
  size_t piece_bytes = 1u << 20;
  size_t one_shard_keys = 8'000;
  uint32_t page_nodes_max = 1'000;  // of ScanNodes
  // Of one request to a shard; what is more follows in another.
  size_t keys_per_read = 2'000;
  size_t ranges_per_read = 500;
  uint32_t id_block = 1'000;  // counters taken from meta at once
};

// Shared between a running request and its caller.
struct RunControl {
  // Conflicts are retried until shortly before it, and no commit starts that is likely to miss it.
  std::optional<Instant> deadline;
  // The caller sets an error to stop the request. Unless `may_commit` is true at that moment, the
  // request has no effect.
  absl::Status stop;
  // Set by the manager while this or an earlier attempt may have committed or may still commit.
  bool may_commit = false;
  // What goes on in the background if the request is stopped now, for its error. May be empty.
  std::string continues;
  // A write whose result exceeds txn.result_bytes_max is refused instead of committed.
  bool needs_kept_result = false;
  // The gateway has made the request a retry. It then gives way to every retry of the client.
  bool is_own_retry = false;
  Contention contention;
};

struct RunRequest {
  uint64_t session = 0;  // 0: none; a retry is not safe then
  uint64_t sequence = 0;
  bool retry = false;
  uint32_t attempt = 0;    // of a retry: the client's number of it
  bool read_only = false;  // commits nothing: `result` is not stored
  Timestamp read_at;       // with read_only: as in MigrationRouting; 0: the present
  std::shared_ptr<RunControl> control = {};  // may be null
  // The body runs at most once, so a conflict is the caller's. Its snapshot is kept for up to
  // TransactionLimits::kept_life even if it only reads.
  bool once = false;
  Timestamp past = {};  // with read_only: a timestamp of this database to read at; 0: the present
  uint64_t issued_unix_s = 0;  // as in ClientRequest
  bool checks_steps = false;   // for RunInteractive: a step that violates uniqueness fails
};

// Stored in place of a result that is too large. No protobuf message has this encoding.
inline constexpr absl::string_view kResultNotKept = "\xff";

struct RunOutcome {
  Timestamp commit_ts;     // of a body that wrote nothing: its start_ts
  std::string result;      // what the body returned in the run that committed
  bool duplicate = false;  // an earlier attempt had committed; the body's own run is void
};

class TransactionManager {
 public:
  // Returns what a retry of the request shall be told; empty is fine. If a body that has written
  // returns more than txn.result_bytes_max, a retry is told kResultNotKept. Below cluster version
  // 11 such a request is refused.
  using Body = std::function<Task<absl::StatusOr<std::string>>(GraphTransaction& txn)>;

  TransactionManager(ShardClient& client, Random random, TransactionLimits limits = {},
                     CommitOptions commit = {});
  ~TransactionManager();

  AsyncOr<RunOutcome> Run(RunRequest request, Body body);

  // Runs an explicit transaction that may write, and commits it if `body` returns OK. The request
  // has a control, and is neither a retry nor a read of the past.
  using InteractiveBody = std::function<Task<absl::Status>(InteractiveTransaction& txn)>;
  AsyncOr<RunOutcome> RunInteractive(RunRequest request, InteractiveBody body);

  // A transaction by itself, for reads or for callers with their own retry loop.
  AsyncOr<std::unique_ptr<DistributedTransaction>> Begin();

  // Removes an import that yields to writes (rule M10). A failure is not reported: the write then
  // conflicts with the import, and its next attempt calls this again.
  Task<bool> MakeWayForWrite();
  void SetMakeWay(std::function<Task<bool>()> make_way) { make_way_ = std::move(make_way); }

  // Keeps long transactions alive at the shards. Call it every life / 4 while requests run.
  void Tick();
  // While the result exists, but for at most kept_life, Tick treats `ts` as the start of a running
  // transaction. The shards then keep its versions and the journals after it.
  [[nodiscard]] std::shared_ptr<const void> KeepJournals(Timestamp ts);

  struct Usage {
    size_t transactions = 0;  // requests between their first attempt and their end
    size_t kept_alive = 0;    // attempts that Tick keeps alive
    size_t turns = 0;         // taken in the ConflictQueue
  };
  Usage usage() const;

  IdAllocator& ids() { return ids_; }
  // The generations of unique keys for which a shard has answered with a blank (rule X7).
  std::set<uint64_t>& void_key_sets() { return void_key_sets_; }
  // It keeps the table of the last schema.
  std::shared_ptr<const ConstraintTable> ConstraintsOf(std::shared_ptr<const v1::Schema> schema);
  const ContentionStats& contention() const { return contention_; }
  ContentionStats& contention() { return contention_; }
  ContentionHistory& history() { return history_; }
  // A start_ts, with spare timestamps if the transaction may write.
  AsyncOr<TimestampBlock> TakeStart(bool may_write);
  // Of a commit that was not large, for txn.commit_reserve.
  void NoteCommit(Duration took);
  // Whether a large transaction that began at `begun` is unlikely to delay anyone by committing in
  // one long step. A negative answer holds for a minute.
  bool RunsAlone(Instant begun);

  ShardClient& client() { return client_; }
  const TransactionLimits& limits() const { return limits_; }
  const CommitOptions& commit_options() const { return commit_; }

 private:
  absl::StatusOr<v1::TxnId> IdentityOf(const RunRequest& request);
  // What the fences said, taken together; `fence_ts` names the new attempt.
  AsyncOr<v1::FenceResponse> FenceEverywhere(RunRequest request, Timestamp fence_ts);
  struct Attempts;  // of one request
  struct Running;   // of all requests
  AsyncOr<RunOutcome> RunAttempts(v1::TxnId identity, RunRequest request, Body body);
  AsyncOr<RunOutcome> RunUntilCommitted(v1::TxnId identity, Attempts* attempts);
  // Waits until the next attempt may begin. The last one has taken `took`.
  Task<bool> AwaitTurn(uint32_t attempt, Duration took, Attempts* attempts);
  void LeaveQueue(Attempts* attempts);
  AsyncOr<RunOutcome> RunOnce(v1::TxnId identity, Attempts* attempts);
  AsyncOr<RunOutcome> ReadAt(v1::TxnId identity, Body body, bool copied);
  Duration Backoff(uint32_t attempt);

  ShardClient& client_;
  Random random_;
  const TransactionLimits limits_;
  const CommitOptions commit_;
  const uint64_t own_session_;  // of requests that bring none
  uint64_t own_sequence_ = 0;
  IdAllocator ids_;
  std::set<uint64_t> void_key_sets_;
  ContentionStats contention_;
  ContentionHistory history_;
  std::function<Task<bool>()> make_way_;  // may be null
  std::unique_ptr<Running> running_;
};

}  // namespace graphdb::txn
