// The statements, results and transactions of a Session.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/bolt/session.h"

namespace graphdb::bolt {
namespace {

constexpr int64_t kTimeoutMsMax = 600'000;  // also without tx_timeout
constexpr Duration kSettleFor = Duration::Seconds(30);
constexpr Duration kSettlePause = Duration::Milliseconds(50);
// In the metadata of a transaction. Applications use plain names such as "at" for their own ends.
constexpr char kAtKey[] = "graphdb.at";

}  // namespace

// Bookmarks need no wait: every transaction sees all that were committed before it began.
std::optional<Failure> Session::Prepare(const v1::Value& extra, v1::ClientRequest* request) {
  const int64_t timeout = Entry(extra, "tx_timeout").int_value();
  // The node knows whether a statement runs in batches, and may therefore take longer.
  const int64_t most = request->has_query() ? int64_t{UINT32_MAX} : kTimeoutMsMax;
  request->set_timeout_ms(
      static_cast<uint32_t>(timeout > 0 ? std::min(timeout, most) : kTimeoutMsMax));
  if (request->has_query()) request->mutable_query()->set_timeout_per_batch(timeout <= 0);
  has_own_timeout_ = timeout > 0;
  request->set_session(options_.id);
  filter_ = filter_of_hello_.With(extra);
  request->set_sequence(++sequence_);
  issued_unix_s_ = client::TimeOfIssue(host_.WallUnixMilliseconds());
  request->set_issued_unix_s(issued_unix_s_);
  const bool read_only = Entry(extra, "mode").string_value() == "r";
  if (request->has_query()) request->mutable_query()->set_read_only(read_only);
  if (request->has_begin()) request->mutable_begin()->set_read_only(read_only);
  const v1::Value& metadata = Entry(extra, "tx_metadata");
  if (metadata.has_map_value()) *request->mutable_metadata() = metadata.map_value();
  const v1::Value& at = Entry(metadata, kAtKey);
  if (at.kind_case() != v1::Value::KIND_NOT_SET) {
    request->set_at(at.has_int_value() ? absl::StrCat(at.int_value()) : at.string_value());
    if (request->at().empty()) {
      return Failure{
          "Neo.ClientError.Statement.ArgumentError",
          absl::StrCat("the transaction metadata ", kAtKey, " must be a time in RFC 3339 ",
                       "form as a string, or a commit timestamp")};
    }
  }
  return ChooseDatabase(extra);
}

void Session::AddStep(v1::ClientRequest* request) {
  request->set_timeout_ms(kTimeoutMsMax);
  request->mutable_transaction()->set_id(transaction_->begin->first()->transaction_id());
  request->mutable_transaction()->set_step(++transaction_->steps);
}

void Session::DiscardStep() {
  v1::ClientRequest request;
  request.mutable_discard();
  request.mutable_transaction()->set_id(transaction_->begin->first()->transaction_id());
  request.mutable_transaction()->set_step(transaction_->steps);
  progress_.discard = Send(std::move(request));
}

void Session::EndTransaction() {
  results_.clear();
  unread_memory_.Release();
  last_qid_ = -1;
  const std::optional<Transaction> ended = std::exchange(transaction_, std::nullopt);
  if (!ended.has_value() || ended->begin->last().has_value()) return;
  v1::ClientRequest request;
  request.mutable_rollback();
  request.mutable_transaction()->set_id(ended->begin->first()->transaction_id());
  (void)Send(std::move(request));
}

bool Session::Begin(const v1::Value& extra) {
  if (progress_.call == nullptr) {
    v1::ClientRequest request;
    request.mutable_begin();
    if (const auto failure = Prepare(extra, &request)) return Fail(*failure);
    progress_.call = Send(std::move(request));
  }
  if (!progress_.call->first().has_value()) return false;
  if (progress_.call->failed()) return Fail(progress_.call->last()->error());
  transaction_ = {progress_.call};
  return Answer(Success(1).String("db").String(database_));
}

absl::Status Session::HoldUnreadResults() {
  const bool few = unread_->bytes <= kFewUnreadBytesMax && results_.size() < kFewUnreadResultsMax;
  return unread_memory_.Resize(few ? 0 : unread_->memory_bytes);
}

// Only the newest result matters, because each statement has awaited the one before it.
bool Session::AwaitStatements() {
  if (results_.empty()) return true;
  Call& newest = *results_.rbegin()->second;
  if (newest.failed()) return Fail(v1::ErrorInfo(newest.last()->error()));
  newest.RunAhead(unread_);
  if (const absl::Status held = HoldUnreadResults(); !held.ok()) {
    return Fail(absl::Status(
        held.code(), absl::StrCat("the transaction's unread results do not fit into memory, so "
                                  "read a result before running the next statement: ",
                                  held.message())));
  }
  return newest.last().has_value();
}

v1::ClientRequest Session::UnsettledRequest() const {
  v1::ClientRequest request = *progress_.unsettled;
  if (request.has_query() && !queue_.front().encoded.empty()) {
    absl::StatusOr<Message> run = DecodeRequest(queue_.front().encoded);
    GRAPHDB_CHECK(run.ok()) << "it has been decoded before";
    request.mutable_query()->mutable_parameters()->Swap(run->fields[1].mutable_map_value());
  }
  return request;
}

void Session::KeepForRetry(v1::ClientRequest& request) {
  // Copying large parameters would stall the event loop.
  const bool omits_parameters = request.has_query() && !queue_.front().encoded.empty();
  v1::MapValue parameters;
  if (omits_parameters) parameters.Swap(request.mutable_query()->mutable_parameters());
  progress_.unsettled = request;
  if (omits_parameters) parameters.Swap(request.mutable_query()->mutable_parameters());
  // The driver repeats a transaction that has had no effect.
  progress_.retry = client::SafeRetry({.write = true,
                                       .repeats = client::RepeatedRefusals::kNone,
                                       .settled_by = client::SettlingRefusals::kFinalOrConflict,
                                       .settle_for = kSettleFor,
                                       .repeats_late_statements = false});
}

// Bolt has no way to ask again, so the server settles the outcome itself (rule T7).
bool Session::Settles() {
  if (progress_.pausing) return true;
  if (!progress_.unsettled.has_value() || !progress_.call->failed()) return false;
  const client::Attempt attempt{
      .error = progress_.call->last()->error(), .said_by_node = true, .maybe_ran = true};
  const client::RetryStep step = progress_.retry.After(*progress_.unsettled, attempt, host_.Now());
  if (step.action == client::RetryAction::kGiveUp) {
    v1::ClientResponse unknown = *progress_.call->last();
    unknown.mutable_error()->set_reason(v1::OUTCOME_UNKNOWN);
    progress_.call->Add(std::move(unknown));
  }
  if (step.action != client::RetryAction::kRepeat) return false;
  if (!GRAPHDB_MUTANT("bolt.repeats-as-retry"))
    progress_.retry.PrepareRepeat(&*progress_.unsettled);
  progress_.pausing = true;
  host_.After(kSettlePause, [self = weak_from_this(), call = std::weak_ptr(progress_.call)] {
    const std::shared_ptr<Session> session = self.lock();
    if (session == nullptr || call.expired()) return;
    session->progress_.call = session->Send(session->UnsettledRequest());
    session->progress_.pausing = false;
    session->Advance();
  });
  return true;
}

bool Session::Run(Message& message) {
  if (progress_.call == nullptr) {
    if (!AwaitStatements()) return false;
    if (state_ != State::kReady) return true;
    v1::ClientRequest request;
    v1::QueryRequest* const query = request.mutable_query();
    query->set_text(std::move(*message.fields[0].mutable_string_value()));
    query->mutable_parameters()->Swap(message.fields[1].mutable_map_value());
    query->set_plan_as_profile(true);
    if (transaction_.has_value()) {
      AddStep(&request);
    } else {
      if (const auto failure = Prepare(message.fields[2], &request)) return Fail(*failure);
    }
    query->set_advise(!filter_.off);
    query->set_administrative_only(database_ == "system");
    if (!transaction_.has_value() && !query->read_only()) KeepForRetry(request);
    progress_.began = host_.Now();
    progress_.call = Send(std::move(request));
  }
  const CallRef call = progress_.call;
  if (!call->first().has_value() || (call->last().has_value() && Settles())) return false;
  if (call->failed() && !call->has_row()) return Fail(call->last()->error());
  results_[++last_qid_] = call;
  Packer success = Success(3);
  success.String("fields").Strings(call->first()->rows().columns());
  success.String("t_first").Integer((host_.Now() - progress_.began).milliseconds());
  return Answer(transaction_.has_value() ? success.String("qid").Integer(last_qid_)
                                         : success.String("db").String(database_));
}

bool Session::Pull(const v1::Value& extra, bool sends) {
  const int64_t wanted = Entry(extra, "n").int_value();
  const v1::Value& qid = Entry(extra, "qid");
  const auto found =
      results_.find(qid.has_int_value() && qid.int_value() != -1 ? qid.int_value() : last_qid_);
  if (found == results_.end()) return Fail(InvalidRequest("there is no such open result"));
  if (wanted < 1 && wanted != -1) return Fail(InvalidRequest("n must be positive or -1"));
  if (progress_.call == nullptr) {
    progress_.call = found->second;
    progress_.began = host_.Now();
  }
  Call& result = *progress_.call;
  if (!sends && wanted == -1 && result.is_running_read()) {
    if (!transaction_.has_value()) return Abandon();
    if (progress_.discard == nullptr) DiscardStep();
  }
  Packer record(dialect_);
  for (; progress_.records != wanted && result.has_row(); result.PopRow()) {
    if (sends && host_.IsCongested()) return false;
    ++progress_.records;
    if (!sends) continue;
    record.Clear();
    record.Structure(kRecord, 1).List(static_cast<size_t>(result.row().values_size()));
    for (const v1::Value& value : result.row().values()) record.Value(value);
    Write(record);
  }
  const bool rows_left = result.has_row() && !GRAPHDB_MUTANT("bolt.keeps-unread-rows");
  if (rows_left || !result.last().has_value()) {
    return progress_.records == wanted && Answer(Success(1).String("has_more").Boolean(true));
  }
  if (result.failed()) return Fail(result.last()->error());
  results_.erase(found);
  result.ForgetUnread();
  if (unread_->memory_bytes < unread_memory_.bytes())
    HoldUnreadResults().IgnoreError();  // it shrinks
  return Answer(Summary(result, {.version = options_.version,
                                 .database = database_,
                                 .elapsed_ms = (host_.Now() - progress_.began).milliseconds(),
                                 .with_bookmark = !transaction_.has_value(),
                                 .filter = filter_}));
}

bool Session::Abandon() {
  results_.clear();
  return Answer(Summary(*progress_.call, {.version = options_.version, .database = database_}));
}

bool Session::Commit() {
  if (progress_.call == nullptr) {
    if (!AwaitStatements()) return false;
    if (state_ != State::kReady) return true;
    v1::ClientRequest request;
    request.mutable_commit();
    request.set_session(options_.id);
    request.set_sequence(sequence_);
    request.set_issued_unix_s(issued_unix_s_);
    AddStep(&request);
    if (!GRAPHDB_MUTANT("bolt.settles-commit")) KeepForRetry(request);
    progress_.call = Send(std::move(request));
  }
  if (!progress_.call->last().has_value() || Settles()) return false;
  const v1::ClientResponse& last = *progress_.call->last();
  if (progress_.call->failed()) return Fail(last.error());
  transaction_.reset();
  EndTransaction();
  return Answer(Success(1).String("bookmark").String(Bookmark(last.commit_timestamp())));
}

bool Session::Rollback() {
  EndTransaction();
  return Answer(Success(0));
}

}  // namespace graphdb::bolt
