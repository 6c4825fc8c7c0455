// Statement: the client, the memory and the thread of one running query or batch.
//
// A query starts on the deterministic thread (the loop). Its coroutine moves to a worker with
// `co_await ToWorker()` and back with `co_await ToLoop()`.
//
// Invariants:
//   1. The client receives exactly one last response. A stop sends it at once.
//   2. A stop says "no effect" only if no commit has begun, and then none begins.
//   3. Every error of a statement that runs in batches begins with what is committed (rule J2).
//   4. On a worker the coroutine suspends in nothing but ToLoop, and uses only the methods that are
//      marked "own thread". All others are called on the loop.
#pragma once

#include <coroutine>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/cluster/api/client_call.h"
#include "core/cluster/api/node_options.h"
#include "core/cluster/statement/memory_budget.h"
#include "core/cluster/statement/overload_control.h"
#include "core/cluster/statement/temporary_files.h"
#include "core/cluster/statement/worker_gate.h"
#include "core/env/loop_ref.h"
#include "core/env/task.h"
#include "core/env/workers.h"
#include "core/txn/client/transaction_manager.h"

namespace graphdb::cluster::statement {

class Statement {
 public:
  enum class Phase : uint8_t { kWaitingForMemory, kRunning, kWaitingForClient };
  struct Client {
    Reply reply;
    Backlog backlog;  // may be null
    bool may_write = false;
    bool retry = false;
    bool holds_transaction = false;
    std::string user = {};
    bool in_batches = false;  // the statement commits transactions of its own
    bool wants_progress = false;
    uint64_t number = 0;  // rises with each request of the node
    Instant started = {};
    std::string text = {};  // shortened
    v1::MapValue metadata = {};
    size_t query_bytes = 0;  // of the encoded QueryRequest
    // Of a write that another node has forwarded: its id there, where it is listed and logged.
    std::optional<std::string> forwarded_as = {};
  };

  class Hop {
   public:
    Hop(Statement& statement, bool to_worker) : statement_(statement), to_worker_(to_worker) {}
    bool await_ready() const {
      return statement_.on_worker_ == to_worker_ || statement_.env_.workers == nullptr;
    }
    void await_suspend(std::coroutine_handle<> coroutine) const { statement_.Move(coroutine); }
    void await_resume() const {}

   private:
    Statement& statement_;
    const bool to_worker_;
  };

  // They outlive the statement.
  struct Surroundings {
    const env::LoopEnv& env;
    MemoryBudget& budget;
    WorkerGate& gate;
    const NodeOptions& options;
    env::LoopRef<TemporaryFiles> files;
  };

  Statement(const Surroundings& around, Client client);

  // Own thread.
  Hop ToWorker() { return {*this, true}; }
  Hop ToLoop() { return {*this, false}; }
  bool on_worker() const { return on_worker_; }
  env::Workers* workers() const { return env_.workers; }  // may be null
  bool has_workers() const { return env_.workers != nullptr; }
  // Whether it runs on a worker and has used up its time slice.
  bool SliceIsOver() const { return on_worker_ && env_.workers->SliceIsOver(); }
  Reservation& memory() { return memory_; }
  const std::string& user() const { return client_.user; }

  const NodeOptions& options() const { return options_; }
  int64_t WallUnixMilliseconds() const { return env_.clock.WallUnixMilliseconds(); }

  uint64_t number() const { return client_.number; }
  Instant started() const { return client_.started; }
  const std::string& text() const { return client_.text; }
  size_t query_bytes() const { return client_.query_bytes; }
  // That of its transaction. Only on the loop.
  v1::MapValue& metadata() { return (holder_ != nullptr ? holder_ : this)->client_.metadata; }

  // Runs a job of the statement on a worker.
  void RunJob(const char* kind, env::Workers::Job work, env::Workers::Job done);
  // Includes a first job that waits at the gate.
  size_t jobs() const { return jobs_ + (waits_at_gate() ? 1 : 0); }
  bool waits_at_gate() const { return first_job_ != nullptr; }
  bool is_expected_at_gate() const {
    return !in_batches() && !has_entered_gate_ && gate_.Expects(text());
  }
  void BeginFirstJob();
  // As stopped() was when the running job was submitted. Own thread.
  const absl::Status& stopped_before_job() const { return stopped_before_job_; }
  // Whether it has used up a time slice of a worker.
  bool is_heavy() const { return is_heavy_; }
  void NoteHeavy();
  bool is_deferred() const { return is_deferred_; }
  void SetDeferred(bool deferred);

  void SetTimeout(Duration timeout) { timeout_ = timeout; }
  // While it is a step of an open transaction, `holder` is that transaction's request.
  void SetHolder(Statement* holder) { holder_ = holder; }
  // Its own or that of its holder, whichever ends first. Requires SetTimeout and a deadline.
  TimeLimit time_limit() const;

  const env::LoopRef<TemporaryFiles>& files() const { return files_; }
  void NoteSpill() { has_spilled_ = true; }
  bool has_spilled() const { return has_spilled_; }

  // Lets other events of the loop run.
  Task<void> Pause(Duration duration);
  void Send(v1::ClientResponse piece);
  // Sends the last response, unless a stop has done so.
  void Answer(v1::ClientResponse response);
  // The bytes of earlier responses that the client has not read yet. Stops the statement if the
  // client has gone.
  size_t Unread();

  // The client wants no further rows. A statement that may write produces them all the same.
  void DiscardRows() { discards_rows_ = !client_.may_write; }
  bool discards_rows() const { return discards_rows_; }

  // Each of these answers the client and makes the statement end at its next step.
  void TimeOut(uint32_t timeout_ms);
  void Terminate();
  void StopWithTransaction();
  // `stopped` is called once after the client has been answered. It may be null.
  void OnStop(absl::AnyInvocable<void()> stopped) { on_stop_ = std::move(stopped); }

  // The statement's error once it has been stopped.
  const absl::Status& stopped() const { return control_->stop; }
  const std::shared_ptr<txn::RunControl>& control() const { return control_; }
  bool may_write() const { return client_.may_write; }
  bool may_commit() const { return client_.may_write && (control_->may_commit || changes_schema_); }
  // An attempt on another node may have committed the request, or may still commit it.
  void BecomeRetry() { client_.retry = control_->may_commit = control_->is_own_retry = true; }
  // From now on the statement may have an effect outside its transaction.
  void NoteSchemaChange() { changes_schema_ = true; }

  bool is_forwarded() const { return client_.forwarded_as.has_value(); }
  bool in_batches() const { return client_.in_batches; }
  // A batch that writes is in doubt between these two calls.
  void BeginBatchCommit();
  void EndBatchCommit() { batches_.set_in_doubt(batches_.in_doubt() - 1); }
  void NoteBatchCommitted(uint64_t rows);
  const v1::BatchProgress& batches() const { return batches_; }
  // Whether a batch that writes has ever begun to commit.
  bool has_partial_effect() const { return partial_effect_; }
  // From now on, each call of NoteProgress puts the deadline this far into the future.
  void LimitStalls(Duration limit) { stall_limit_ = limit; }
  bool limits_stalls() const { return stall_limit_.has_value(); }
  void NoteProgress();
  // A timeout names the last obstacle since the last progress.
  void NoteObstacle(const absl::Status& status) { obstacle_ = status; }

  Phase phase() const { return phase_; }
  void SetPhase(Phase phase);
  // The time that it has spent in kWaitingForClient.
  Duration WaitedForClient() const;
  // As of the last time that it was on the loop.
  uint64_t memory_bytes() const { return on_worker_ ? memory_bytes_on_loop_ : memory_.bytes(); }
  // Of the last response; unset before it.
  const std::optional<v1::ErrorInfo>& outcome() const { return outcome_; }

 private:
  void ExplainBatches(v1::ErrorInfo* error) const;
  void Move(std::coroutine_handle<> coroutine);
  void ResumeOnWorker(std::coroutine_handle<> coroutine);
  void LeaveGate();
  void Stop(absl::StatusCode code, v1::ErrorReason reason, const std::string& what);

  const env::LoopEnv& env_;
  WorkerGate& gate_;
  const NodeOptions& options_;
  const env::LoopRef<TemporaryFiles>& files_;
  Client client_;
  Reservation memory_;
  const std::shared_ptr<txn::RunControl> control_ = std::make_shared<txn::RunControl>();
  bool has_spilled_ = false;
  bool changes_schema_ = false;
  bool partial_effect_ = false;
  v1::BatchProgress batches_;
  std::optional<Instant> progress_sent_at_;
  std::optional<Duration> stall_limit_;
  absl::Status obstacle_;
  bool discards_rows_ = false;
  absl::AnyInvocable<void()> on_stop_;
  std::optional<v1::ErrorInfo> outcome_;

  bool on_worker_ = false;             // written on the loop only
  std::coroutine_handle<> returning_;  // set by the worker, resumed on the loop
  uint64_t memory_bytes_on_loop_ = 0;
  Duration worked_;                    // on workers; own thread
  std::coroutine_handle<> first_job_;  // while it waits at the gate
  bool has_entered_gate_ = false;
  bool has_left_gate_ = false;
  absl::Status stopped_before_job_;
  size_t jobs_ = 0;
  bool is_heavy_ = false;
  bool is_deferred_ = false;
  bool was_deferred_ = false;  // it or one of its steps

  Duration timeout_;
  Statement* holder_ = nullptr;

  Phase phase_ = Phase::kRunning;
  Instant waiting_since_;
  Duration waited_for_client_;
};

}  // namespace graphdb::cluster::statement
