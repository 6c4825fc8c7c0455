#include "core/cluster/statement/statement.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/api/batch_report.h"
#include "core/cluster/api/client_call.h"
#include "core/env/workers.h"

namespace graphdb::cluster::statement {
namespace {

constexpr Duration kProgressReportPeriod = Duration::Seconds(1);
constexpr Duration kHeavyWork = Duration::Milliseconds(5);

// Only the primary of a live migration can settle the earlier attempts of a retry.
v1::ErrorReason RedirectReason(const Statement::Client& client) {
  if (!client.may_write) return v1::NOT_LEADER;
  return client.retry ? v1::OUTCOME_UNKNOWN : v1::WRITES_DISABLED;
}

}  // namespace

Statement::Statement(const Surroundings& around, Client client)
    : env_(around.env),
      gate_(around.gate),
      options_(around.options),
      files_(around.files),
      client_(std::move(client)),
      memory_(around.budget) {
  // An earlier attempt may commit until this one has fenced it.
  control_->may_commit = client_.retry;
  control_->needs_kept_result = is_forwarded();
  batches_.set_incomplete(client_.retry);
}

void Statement::Move(std::coroutine_handle<> coroutine) {
  if (on_worker_) {
    returning_ = coroutine;
    return;
  }
  GRAPHDB_COVER("statement.moved_to_worker");
  if (std::exchange(has_entered_gate_, true)) return ResumeOnWorker(coroutine);
  first_job_ = coroutine;
  gate_.Enter(*this);
}

void Statement::BeginFirstJob() {
  GRAPHDB_CHECK(waits_at_gate());
  ResumeOnWorker(std::exchange(first_job_, nullptr));
}

void Statement::LeaveGate() {
  if (has_entered_gate_ && !std::exchange(has_left_gate_, true)) gate_.Leave();
}

void Statement::NoteHeavy() {
  is_heavy_ = true;
  // This may run inside Workers::Pause, which forbids starting a job.
  if (has_entered_gate_ && !std::exchange(has_left_gate_, true)) {
    env_.scheduler.Post("statement.left_gate", [gate = &gate_] { gate->Leave(); });
  }
}

void Statement::ResumeOnWorker(std::coroutine_handle<> coroutine) {
  stopped_before_job_ = stopped();
  memory_bytes_on_loop_ = memory_.bytes();
  on_worker_ = true;
  RunJob(
      "statement.slice",
      [this, coroutine] {
        const Instant began = env_.clock.Monotonic();
        coroutine.resume();
        worked_ = worked_ + (env_.clock.Monotonic() - began);
      },
      [this] {
        GRAPHDB_CHECK(returning_ != nullptr) << "a statement on a worker waited for something else";
        on_worker_ = false;
        LeaveGate();
        if (worked_ >= kHeavyWork) NoteHeavy();
        std::exchange(returning_, nullptr).resume();
      });
}

void Statement::RunJob(const char* kind, env::Workers::Job work, env::Workers::Job done) {
  ++jobs_;
  env_.workers->RunFor(number(), kind, std::move(work), [this, done = std::move(done)]() mutable {
    --jobs_;
    done();
  });
}

void Statement::SetDeferred(bool deferred) {
  is_deferred_ = deferred;
  was_deferred_ |= deferred;
  if (holder_ != nullptr) holder_->was_deferred_ |= deferred;
}

TimeLimit Statement::time_limit() const {
  GRAPHDB_CHECK(control_->deadline.has_value());
  const TimeLimit own{*control_->deadline + WaitedForClient(), timeout_};
  if (holder_ == nullptr) return own;
  const TimeLimit of_holder = holder_->time_limit();
  return of_holder.deadline < own.deadline ? of_holder : own;
}

Task<void> Statement::Pause(Duration duration) {
  Completion<void> resumed;
  env_.scheduler.After(duration, "statement.pause", [resumed]() mutable { resumed.Resolve(); });
  co_await resumed;
}

void Statement::Send(v1::ClientResponse piece) {
  NoteProgress();
  if (client_.reply != nullptr) client_.reply(std::move(piece));
}

void Statement::NoteProgress() {
  obstacle_ = absl::OkStatus();
  if (!stall_limit_.has_value() || GRAPHDB_MUTANT("rule-J4.progress-extends")) return;
  control_->deadline = env_.clock.Monotonic() + *stall_limit_;
}

void Statement::BeginBatchCommit() {
  partial_effect_ = true;
  batches_.set_in_doubt(batches_.in_doubt() + 1);
}

void Statement::NoteBatchCommitted(uint64_t rows) {
  batches_.set_batches(batches_.batches() + 1);
  batches_.set_rows(batches_.rows() + rows);
  if (!client_.wants_progress || !partial_effect_) return;
  const Instant now = env_.clock.Monotonic();
  if (progress_sent_at_.has_value() && now < *progress_sent_at_ + kProgressReportPeriod) return;
  progress_sent_at_ = now;
  v1::ClientResponse report;
  *report.mutable_progress() = batches_;
  Send(std::move(report));
}

// The layers below know only the transaction that has failed.
void Statement::ExplainBatches(v1::ErrorInfo* error) const {
  if (partial_effect_) {
    error->set_message(absl::StrReplaceAll(
        error->message(), {{"nothing was written", "this batch was not written"}}));
  }
  ReportBatches(batches_, error);
}

void Statement::Answer(v1::ClientResponse response) {
  if (client_.reply == nullptr) return;
  if (client_.in_batches && response.error().code() != 0) ExplainBatches(response.mutable_error());
  outcome_ = response.error();
  if (response.error().has_redirect()) {
    response.mutable_error()->set_reason(RedirectReason(client_));
  }
  response.set_last(true);
  client_.backlog = nullptr;
  std::exchange(client_.reply, nullptr)(std::move(response));
}

size_t Statement::Unread() {
  if (client_.backlog == nullptr) return 0;
  const std::optional<size_t> unread = client_.backlog();
  if (unread.has_value()) return *unread;
  GRAPHDB_COVER("statement.client_gone");
  Stop(absl::StatusCode::kCancelled, v1::TIMED_OUT, "lost its client");
  return 0;
}

void Statement::TimeOut(uint32_t timeout_ms) {
  const char* const why =
      phase_ == Phase::kWaitingForMemory   ? " while it waited for room in query.memory_budget"
      : phase_ == Phase::kWaitingForClient ? " while it waited for the client to read the result"
                                           : "";
  std::string what = absl::StrCat("timed out after ", timeout_ms, " ms",
                                  limits_stalls() ? " without progress" : "", why);
  const txn::Contention& contention = control_->contention;
  if (!contention.blocked_by.empty()) {
    absl::StrAppend(&what, " while it waited for ", contention.blocked_by, " (",
                    contention.resource, ")");
  }
  if (contention.conflicts > 0) {
    absl::StrAppend(&what, ", having lost ", contention.conflicts,
                    contention.conflicts == 1 ? " conflict" : " conflicts",
                    " with other transactions");
  }
  if (was_deferred_) absl::StrAppend(&what, ", having waited for the node's overloaded workers");
  if (!obstacle_.ok()) absl::StrAppend(&what, " (", obstacle_.message(), ")");
  Stop(absl::StatusCode::kDeadlineExceeded, v1::TIMED_OUT, what);
}

void Statement::Terminate() {
  Stop(absl::StatusCode::kCancelled, v1::TERMINATED, "was stopped by TERMINATE TRANSACTION");
}

void Statement::StopWithTransaction() {
  Stop(absl::StatusCode::kAborted, v1::CONFLICT, "was stopped because its transaction has ended");
}

void Statement::Stop(absl::StatusCode code, v1::ErrorReason reason, const std::string& what) {
  if (outcome_.has_value()) return;
  if (!client_.may_write || !GRAPHDB_MUTANT("statement.stop-prevents-commit")) {
    control_->stop = absl::Status(code, "the request was stopped");
  }
  const char* const subject = client_.holds_transaction ? "the transaction "
                              : client_.may_write       ? "the write "
                                                        : "the read ";
  if (!client_.may_write) {
    Answer(ErrorResponse(code, reason, absl::StrCat(subject, what)));
  } else if (partial_effect_) {
    Answer(ErrorResponse(code, v1::PARTIALLY_APPLIED, absl::StrCat(subject, what)));
  } else if (!control_->continues.empty()) {
    Answer(ErrorResponse(code, may_commit() ? v1::OUTCOME_UNKNOWN : reason,
                         absl::StrCat("the statement ", what, ", but ", control_->continues)));
  } else if (may_commit() && !GRAPHDB_MUTANT("statement.stop-reports-commit")) {
    Answer(ErrorResponse(code, v1::OUTCOME_UNKNOWN,
                         absl::StrCat(subject, what, " and may still commit")));
  } else {
    GRAPHDB_COVER("statement.write_stopped");
    Answer(ErrorResponse(code, reason, absl::StrCat(subject, what, "; it had no effect")));
  }
  gate_.Open(*this);
  if (on_stop_ != nullptr) std::exchange(on_stop_, nullptr)();
}

void Statement::SetPhase(Phase phase) {
  waited_for_client_ = WaitedForClient();
  if (phase == Phase::kWaitingForClient) waiting_since_ = env_.clock.Monotonic();
  phase_ = phase;
}

Duration Statement::WaitedForClient() const {
  if (phase_ != Phase::kWaitingForClient) return waited_for_client_;
  return waited_for_client_ + (env_.clock.Monotonic() - waiting_since_);
}

}  // namespace graphdb::cluster::statement
