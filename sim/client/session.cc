#include "sim/client/session.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "sim/bolt/client.h"
#include "sim/bolt/dialogue_client.h"
#include "sim/client/operator.h"
#include "sim/env/sim_clock.h"
#include "sim/model/batches.h"

namespace graphdb::sim {
namespace {

// How much longer than the server the client waits.
constexpr Duration kGrace = Duration::Milliseconds(500);
constexpr int64_t kPatience = 10;  // of a patient client, in timeouts of another
// A snapshot of many small pages over slow links takes its time.
constexpr Duration kOperatorTimeout = Duration::Seconds(20);
constexpr uint32_t kOperatorAttempts = 2;
constexpr Duration kImpatientMax = Duration::Milliseconds(30);
constexpr Duration kTardyMax = Duration::Seconds(3);
constexpr Duration kBackoffMin = Duration::Milliseconds(10);
constexpr uint32_t kDoublingsMax = 6;
constexpr uint32_t kShortRetentionPeriods = 20;  // 10 s

// A workload judges each refusal, so only a request that must succeed is repeated after one.
client::RetryOptions RetryOptionsOf(const SessionPolicy& policy, bool write) {
  if (policy.like_library) return {.write = write, .attempts_max = policy.attempts_max};
  const bool insist = policy.attempts_max == 0;
  return {.write = write,
          .repeats = insist ? client::RepeatedRefusals::kAll : client::RepeatedRefusals::kNone,
          .settled_by = client::SettlingRefusals::kOfExecution,
          .attempts_max = policy.attempts_max};
}

constexpr size_t kRecordedTextMax = 2000;

const char* NameOf(Outcome outcome) {
  return outcome == Outcome::kOk ? "ok" : outcome == Outcome::kFail ? "failed" : "unknown";
}

}  // namespace

v1::ClientResponse ResponseOf(const OpOutcome& outcome) {
  v1::ClientResponse response;
  response.set_commit_timestamp(outcome.commit.value());
  *response.mutable_error() = outcome.error;
  *response.mutable_rows() = outcome.rows;
  if (outcome.result.results_size() > 0) *response.mutable_batch() = outcome.result;
  return response;
}

Session::Session(World& world, uint32_t client, Random rng, SessionCounters& counters)
    : gateways_(world),
      client_(client),
      // A proxy chooses by the session whether it shifts a read.
      session_(world.options().migration ? StreamSeed(world.options().seed, "session", client) | 1
                                         : 1 + client),
      rng_(rng),
      counters_(counters) {
  gateway_ = NodeId(static_cast<uint32_t>(rng_.Below(world.options().nodes)));
}

void Session::ConnectTo(Gateways gateways) {
  GRAPHDB_CHECK(!busy()) << "client " << client_;
  gateways_ = std::move(gateways);
  gateway_ = NodeId(static_cast<uint32_t>(rng_.Below(gateways_.size())));
  bolt_ = nullptr;
  dialogues_ = nullptr;
}

void Session::Open(const PlannedOp& op, SessionPolicy policy, Done done) {
  GRAPHDB_CHECK(!busy()) << "client " << client_;
  const uint32_t patient_ppm = world().options().clients.patient_ppm;
  const bool may_fail = policy.attempts_max > 0 && !policy.like_library && !policy.faultless;
  if (may_fail && Happens(ChoiceKind::kPatient, patient_ppm)) {
    policy.timeout = policy.timeout * kPatience;
  }
  ++counters_.requests;
  if (op.admin.request_case() != v1::AdminRequest::REQUEST_NOT_SET) {
    *request_.mutable_admin() = op.admin;
    policy.timeout = kOperatorTimeout;
    if (may_fail) policy.attempts_max = kOperatorAttempts;
  } else if (op.query.text().empty()) {
    *request_.mutable_batch() = op.batch;
  } else {
    *request_.mutable_query() = op.query;
  }
  request_.set_retry(false);
  request_.set_attempt(0);
  const uint32_t anonymous_ppm = world().options().clients.anonymous_ppm;
  const bool anonymous =
      policy.anonymous || (may_fail && op.write && Happens(ChoiceKind::kAnonymous, anonymous_ppm));
  request_.clear_issued_unix_s();
  if (op.write) IssueWrite(may_fail);
  request_.set_session(anonymous ? 0 : session_);
  const bool has_dialogue = !op.dialogue.messages.empty();
  request_.set_sequence(op.write && !anonymous && !op.over_bolt && !has_dialogue ? ++sequence_ : 0);
  request_.set_timeout_ms(static_cast<uint32_t>(policy.timeout.milliseconds()));
  write_ = op.write;
  multi_shard_ = write_ && ShardsTouched(request_.batch(), gateways_.shards()) > 1;
  verbatim_ = op.verbatim || !may_fail;
  earlier_ = op.earlier;
  pause_before_commit_ = op.pause_before_commit;
  policy_ = policy;
  retry_ = client::SafeRetry(RetryOptionsOf(policy, op.write));
  attempts_ = 0;
  steps_ = nullptr;
  last_refusal_ = "none";
  done_ = std::move(done);
  invoked_ = world().loop().now();
  ++operations_;
  if (world().trace().recorder() != nullptr) {
    Record(TraceEvent::Kind::kInvoked, gateway_,
           request_.has_admin()   ? op.admin.ShortDebugString()
           : request_.has_batch() ? op.batch.ShortDebugString()
                                  : op.query.ShortDebugString());
  }
  const bool another = rng_.Chance(1, 8);
  TurnTo(another ? rng_.Below(gateways_.size()) : 0);
}

void Session::IssueWrite(bool faulty) {
  const ClientFaults& faults = world().options().clients;
  const auto chance = [this](uint32_t ppm) { return ppm != 0 && rng_.Chance(ppm, 1'000'000); };
  if (faulty && chance(faults.new_session_ppm)) {
    session_ += uint64_t{1} << 32;
    sequence_ = 0;
  }
  if (faults.dated_ppm == 0 || (faulty && !chance(faults.dated_ppm))) return;
  const int64_t offset_max = faulty ? faults.clock_offset_max.milliseconds() : 0;
  request_.set_issued_unix_s(client::TimeOfIssue(ClockModel().wall_unix_ms_at_start +
                                                 world().now().milliseconds() +
                                                 rng_.Between(-offset_max, offset_max)));
}

void Session::Run(const PlannedOp& op, SessionPolicy policy, Done done) {
  Open(op, std::move(policy), std::move(done));
  if (!op.dialogue.messages.empty()) return RunDialogue(op.dialogue);
  script_ = op.script;
  if (!script_.empty()) return ContinueScript();
  op.over_bolt ? RunOverBolt() : Attempt();
}

void Session::ContinueScript() {
  v1::ClientRequest request = script_[answers_.size()];
  request.set_timeout_ms(request_.timeout_ms());
  if (!answers_.empty()) request.mutable_transaction()->set_id(answers_[0].transaction_id());
  // The begin's call is answered twice: when the transaction opens, and when it ends.
  const auto answered = [this, attempt = ++attempt_id_](CallResult result) {
    if (attempt != attempt_id_) return;
    ++attempt_id_;
    world().loop().Cancel(timer_);
    const bool opened = !result.response.transaction_id().empty() || !answers_.empty();
    const bool goes_on = opened && Answered(result);
    if (goes_on) answers_.push_back(std::move(result.response));
    if (goes_on && answers_.size() < script_.size()) return ContinueScript();
    if (!gateways_.Up(gateway_)) TurnTo(1);
    Finish(goes_on ? Outcome::kOk : Outcome::kInfo, v1::REASON_NONE, {});
  };
  ++counters_.attempts;
  gateways_.Call(client_, gateway_, request, request.has_commit(), answered,
                 request.has_begin() ? World::Done(answered) : nullptr);
  timer_ = world().loop().After(
      policy_.timeout + kGrace, world().ClientLife(client_), "client.timeout",
      [answered] { answered({.kind = CallResult::Kind::kBroken, .response = {}}); });
}

// Later attempts only ask for the outcome of the commit, which any gateway can tell.
void Session::Commit(const v1::ClientRequest& commit) {
  commit_ = commit;
  request_.mutable_commit();
  client::RetryOptions options = RetryOptionsOf(policy_, write_);
  options.settled_by = client::SettlingRefusals::kFinalOrConflict;
  retry_ = client::SafeRetry(options);
  Attempt();
}

void Session::Abort(const v1::ErrorInfo& error) {
  error_ = error;
  Finish(Outcome::kFail, error.reason(), {});
}

// The workload reads the outcome of the statement from the transcript.
void Session::RunDialogue(const BoltDialogue& dialogue) {
  if (dialogues_ == nullptr) dialogues_ = std::make_shared<BoltDialogueClient>(gateways_, client_);
  ++counters_.attempts;
  Record(TraceEvent::Kind::kAttempt, gateway_, "Bolt");
  dialogues_->Run(gateway_, dialogue, [this](BoltTranscript transcript) {
    transcript_ = std::move(transcript);
    if (!gateways_.Up(gateway_)) TurnTo(1);
    Finish(transcript_.broken ? Outcome::kInfo : Outcome::kOk, v1::REASON_NONE, {});
  });
}

// A driver cannot ask for an outcome again, so there is one attempt.
void Session::RunOverBolt() {
  if (bolt_ == nullptr) bolt_ = std::make_shared<BoltClient>(gateways_, client_);
  ++counters_.attempts;
  Record(TraceEvent::Kind::kAttempt, gateway_, "Bolt");
  bolt_->Run(gateway_, request_.batch(), write_, policy_.timeout, [this](BoltResult result) {
    v1::ClientResponse response;
    response.set_commit_timestamp(result.commit.value());
    for (int i = 0; result.outcome == Outcome::kOk && i < request_.batch().ops_size(); ++i) {
      auto* list = response.mutable_batch()->add_results()->mutable_value()->mutable_list_value();
      for (const int64_t item : result.lists[i]) list->add_items()->set_int_value(item);
    }
    protocol_error_ = std::move(result.protocol_error);
    if (!gateways_.Up(gateway_)) TurnTo(1);
    Finish(result.outcome, v1::REASON_NONE, std::move(response));
  });
}

void Session::TurnTo(uint64_t step) {
  if (policy_.gateway) {
    gateway_ = *policy_.gateway;
    return;
  }
  const uint32_t nodes = gateways_.size();
  gateway_ = NodeId(static_cast<uint32_t>((gateway_.value() + step) % nodes));
  // When the faults have ended nobody asks a node that has one for ever.
  for (uint32_t n = 0; n < nodes && gateways_.Lost(gateway_); ++n) {
    gateway_ = NodeId((gateway_.value() + 1) % nodes);
  }
}

bool Session::Happens(ChoiceKind kind, uint32_t ppm) {
  if (!world().faults_on()) return false;
  const bool drawn = ppm != 0 && rng_.Chance(ppm, 1'000'000);
  return world().loop().choices().Happens(kind, ClientActor(client_), kWorldActor, attempt_id_,
                                          drawn);
}

bool Session::Sometimes(uint32_t percent) {
  return percent != 0 && rng_.Chance(percent, 100) && world().faults_on();
}

void Session::Send(World::Done done) {
  if (const auto commit = std::exchange(commit_, std::nullopt)) {
    return gateways_.Call(client_, gateway_, *commit, write_, std::move(done));
  }
  if (steps_ != nullptr) {
    // The outcome of its commit is unknown.
    v1::ClientRequest settle = request_;
    settle.mutable_commit();
    return gateways_.Call(client_, gateway_, settle, write_, std::move(done));
  }
  // A write that must succeed could otherwise be delayed until the shards have forgotten it.
  if (policy_.attempts_max == 0 && write_ &&
      world().options().knobs.dedupe_retention_periods < kShortRetentionPeriods) {
    return gateways_.Call(kReliableClient, gateway_, request_, write_, std::move(done));
  }
  const uint32_t stepwise_ppm = world().options().clients.stepwise_ppm;
  const bool may = stepwise_ppm != 0 && !verbatim_ && attempts_ == 1;
  if (earlier_.empty() &&
      (!may || !Stepwise::Suits(request_) || !Happens(ChoiceKind::kStepwise, stepwise_ppm))) {
    return gateways_.Call(client_, gateway_, request_, write_, std::move(done));
  }
  steps_ = std::make_shared<Stepwise>(gateways_, client_, gateway_, Random(rng_.Below(UINT64_MAX)));
  steps_->Prepend(earlier_);
  steps_->SetPauseBeforeCommit(pause_before_commit_);
  steps_->Start(request_, write_, std::move(done));
}

void Session::Attempt() {
  ++attempts_;
  error_.Clear();
  ++counters_.attempts;
  if (request_.retry()) ++counters_.retried;
  const uint64_t attempt = ++attempt_id_;
  Record(TraceEvent::Kind::kAttempt, gateway_, request_.retry() ? "retry" : "");
  Send([this, attempt](CallResult result) { OnResult(attempt, std::move(result)); });
  Duration patience = policy_.timeout + kGrace;
  const uint32_t impatient_ppm = world().options().clients.impatient_ppm;
  if (Happens(ChoiceKind::kImpatient, impatient_ppm)) {
    patience = rng_.UniformDuration(policy_.timeout / 4);
  }
  if (Sometimes(policy_.impatient_percent)) patience = rng_.UniformDuration(kImpatientMax);
  timer_ = world().loop().After(patience, world().ClientLife(client_), "client.timeout",
                                [this, attempt] {
                                  CallResult silence;
                                  silence.kind = CallResult::Kind::kBroken;
                                  OnResult(attempt, std::move(silence));
                                });
}

void Session::OnResult(uint64_t attempt, CallResult result) {
  if (attempt != attempt_id_ || !busy()) return;  // too late: it was given up
  ++attempt_id_;
  world().loop().Cancel(timer_);
  if (policy_.like_library && !Succeeded(result)) return RetryLikeLibrary(std::move(result));
  if (steps_ != nullptr) {
    steps_->Abandon();
    // A proxy reports its own broken connection in this way.
    const bool relayed = host().kind == Host::Kind::kProxy &&
                         result.response.error().reason() == v1::OUTCOME_UNKNOWN;
    const bool answered = Answered(result) && !relayed;
    if (answered && result.response.error().code() == 0) {
      result.response = steps_->Result(result.response);
    } else if (!answered && !(write_ && steps_->commit_sent())) {
      return Finish(Outcome::kFail, v1::OUTCOME_UNKNOWN, {});
    }
  }
  if (result.kind == CallResult::Kind::kAnswered) return OnAnswer(std::move(result.response));
  client::Attempt broken;
  broken.error.set_code(static_cast<int32_t>(absl::StatusCode::kUnavailable));
  broken.maybe_ran = result.kind == CallResult::Kind::kBroken;
  Again(retry_.After(request_, broken, Instant()).action);
}

void Session::RetryLikeLibrary(CallResult result) {
  if (!Answered(result)) {
    result.response.mutable_error()->set_code(static_cast<int32_t>(absl::StatusCode::kUnavailable));
    result.response.mutable_error()->set_message("the connection failed");
  }
  error_ = result.response.error();
  last_refusal_ = error_.message();
  if (error_.reason() == v1::CONFLICT) ++counters_.conflicts;
  const bool sent = result.kind != CallResult::Kind::kRefused;
  const auto [action, next] = retry_.After(request_, {error_, Answered(result), sent}, Instant());
  const bool late = policy_.gives_up_after && world().now() - invoked_ > *policy_.gives_up_after;
  const bool repeats = action == client::RetryAction::kRepeat && !late &&
                       (!request_.has_commit() || retry_.unknown());
  if (policy_.on_error) policy_.on_error(result.response, repeats);
  if (!repeats) {
    const bool unknown = action != client::RetryAction::kFailed && retry_.unknown();
    return Finish(unknown ? Outcome::kInfo : Outcome::kFail, error_.reason(), {});
  }
  retry_.PrepareRepeat(&request_);
  TurnTo(next == client::Next::kAgain ? 0 : 1);
  if (!policy_.gateway) gateway_ = gateways_.Learn(error_.leader_hint()).value_or(gateway_);
  const Duration backoff = kBackoffMin * (int64_t{1} << std::min(attempts_ - 1, kDoublingsMax));
  AttemptAfter(rng_.UniformDuration(Sometimes(policy_.tardy_percent) ? kTardyMax : backoff));
}

void Session::OnAnswer(v1::ClientResponse response) {
  const v1::ErrorReason reason = response.error().reason();
  if (response.error().code() == 0) {
    return Finish(Outcome::kOk, reason, std::move(response));
  }
  error_ = response.error();
  if (reason == v1::CONFLICT) ++counters_.conflicts;
  last_refusal_ = absl::StrCat(v1::ErrorReason_Name(reason), ": ", response.error().message());
  const bool insist = policy_.attempts_max == 0;
  // Over pages of one entry a statement of several hops takes thousands of round trips.
  // A commit in pieces of a few keys takes dozens of round trips. Each lost message adds 600 ms.
  const bool tiny_pieces = world().options().knobs.piece_keys < NodeKnobs().piece_keys;
  if (insist && reason == v1::TIMED_OUT && (request_.has_query() || tiny_pieces)) {
    policy_.timeout = policy_.timeout * 2;
    request_.set_timeout_ms(static_cast<uint32_t>(policy_.timeout.milliseconds()));
  }
  const client::Attempt refused{.error = response.error(), .said_by_node = true, .maybe_ran = true};
  const client::RetryAction action = retry_.After(request_, refused, Instant()).action;
  if (action != client::RetryAction::kFailed) return Again(action);
  // That it took too long says nothing of what was asked.
  const bool late = absl::StrContains(response.error().message(), "limit txn.life");
  Finish(Outcome::kFail, late ? v1::TIMED_OUT : reason, {});
}

void Session::Record(TraceEvent::Kind kind, NodeId peer, absl::string_view text) {
  Recorder* recorder = world().trace().recorder();
  if (recorder == nullptr) return;
  TraceEvent event;
  event.kind = kind;
  event.at = world().loop().now();
  event.actor = ClientActor(client_);
  event.peer = gateways_.host(peer).actor();
  event.id = (uint64_t{client_} << 32) | operations_;
  event.request = {request_.session(), request_.sequence()};
  event.text = text.substr(0, kRecordedTextMax);
  recorder->On(event);
}

std::string Session::Describe() const {
  if (bolt_ != nullptr && bolt_->awaited() != nullptr) {
    return absl::StrCat("client", client_, " is waiting for ", ActorName(host().actor()),
                        " to answer the Bolt message ", bolt_->awaited());
  }
  return absl::StrCat("client", client_, " is waiting on attempt ", attempts_, " of a ",
                      write_ ? "write" : "read", "; last error: ", last_refusal_);
}

void Session::Again(client::RetryAction action) {
  if (action != client::RetryAction::kRepeat) {
    return Finish(retry_.unknown() ? Outcome::kInfo : Outcome::kFail, v1::OUTCOME_UNKNOWN, {});
  }
  retry_.PrepareRepeat(&request_);
  TurnTo(1 + rng_.Below(gateways_.size()));
  Duration pause = Duration::Milliseconds(rng_.Between(20, 40 + 100 * attempts_));
  const ClientFaults& faults = world().options().clients;
  if (policy_.attempts_max > 0 && Happens(ChoiceKind::kTardy, faults.tardy_ppm)) {
    pause = pause + rng_.UniformDuration(faults.tardy_max);
  }
  AttemptAfter(pause);
}

void Session::AttemptAfter(Duration pause) {
  timer_ = world().loop().After(pause, world().ClientLife(client_), "client.retry",
                                [this] { Attempt(); });
}

void Session::Finish(Outcome outcome, v1::ErrorReason reason, v1::ClientResponse response) {
  OpOutcome done;
  done.outcome = outcome;
  done.reason = reason;
  done.invoked = invoked_;
  done.completed = world().loop().now();
  done.sequence = request_.sequence();
  done.protocol_error = std::exchange(protocol_error_, {});
  done.error = std::exchange(error_, {});
  done.kind = response.statement_kind();
  done.transcript = std::exchange(transcript_, {});
  done.answers = std::exchange(answers_, {});
  if (outcome == Outcome::kOk) done.commit = Timestamp(response.commit_timestamp());
  if (response.has_batch()) done.result = std::move(*response.mutable_batch());
  if (response.has_admin()) done.admin = std::move(*response.mutable_admin());
  if (response.has_rows()) done.rows = std::move(*response.mutable_rows());
  if (outcome == Outcome::kOk) {
    ++counters_.acknowledged;
    if (multi_shard_) ++counters_.multi_shard;
  } else {
    ++(outcome == Outcome::kFail ? counters_.failed : counters_.unknown);
  }
  if (world().trace().recorder() != nullptr) {
    Record(TraceEvent::Kind::kCompleted, gateway_,
           absl::StrCat(NameOf(outcome), reason == v1::REASON_NONE ? "" : " ",
                        reason == v1::REASON_NONE ? "" : v1::ErrorReason_Name(reason), " ",
                        done.rows.ShortDebugString(), done.result.ShortDebugString()));
  }
  Done callback = std::move(done_);
  done_ = nullptr;
  callback(std::move(done));
}

}  // namespace graphdb::sim
