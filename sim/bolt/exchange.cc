#include "sim/bolt/exchange.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/bolt/framing.h"
#include "core/bolt/packstream.h"

namespace graphdb::sim {
namespace {

constexpr uint8_t kSuccessTag = 0x70;
constexpr uint8_t kRecordTag = 0x71;
constexpr uint8_t kIgnoredTag = 0x7e;
constexpr uint8_t kFailureTag = 0x7f;

}  // namespace

BoltExchange::BoltExchange(BoltScript script) : unsent_(std::move(script)) {}

bool BoltExchange::done() const {
  return (unsent_.empty() && awaited_.empty()) || !result_.protocol_error.empty();
}

std::string BoltExchange::TakeOutput(Random& rng) {
  std::string out;
  if (!awaited_.empty()) return out;
  while (!unsent_.empty() && (awaited_.empty() || !unsent_.front().needs_qid)) {
    SendNext(&out);
    // A limited PULL may have to be repeated before the next message.
    if (awaited_.back().records_max > 0 || rng.Chance(1, 3)) break;
  }
  return out;
}

std::string BoltExchange::Interrupt() {
  unsent_ = {ResetStep()};
  std::string out;
  SendNext(&out);
  return out;
}

void BoltExchange::SendNext(std::string* out) {
  BoltStep& step = awaited_.emplace_back(std::move(unsent_.front()));
  unsent_.pop_front();
  if (std::exchange(step.needs_qid, false)) {
    step.message += bolt::Packer().Integer(qids_[*step.operation]).bytes();
  }
  if (step.may_commit) result_.outcome = Outcome::kInfo;
  reset_sent_ = reset_sent_ || step.resets;
  bolt::AppendChunked(step.message, out);
}

void BoltExchange::Receive(absl::string_view bytes) {
  if (awaited_.empty()) {
    result_.protocol_error = "the server sent a message that answers nothing";
    return;
  }
  const absl::StatusOr<bolt::Message> message = bolt::Decode(bytes);
  if (!message.ok() || message->fields.size() != (message->tag == kIgnoredTag ? 0u : 1u)) {
    return Report(awaited_.front(), "got a malformed answer");
  }
  if (message->tag == kRecordTag) return OnRecord(message->fields[0]);
  const BoltStep step = std::move(awaited_.front());
  awaited_.pop_front();
  if (step.resets) {
    if (message->tag != kSuccessTag) Report(step, "did not succeed");
  } else if (message->tag == kIgnoredTag) {
    if (!failed_ && !reset_sent_) Report(step, "was ignored without a failure or a RESET");
    if (step.may_commit) result_.outcome = Outcome::kFail;
  } else if (failed_) {
    Report(step, "was not ignored after a failure");
  } else if (message->tag == kSuccessTag) {
    OnSuccess(step, message->fields[0]);
  } else if (message->tag == kFailureTag) {
    OnFailure(step, message->fields[0]);
  } else {
    Report(step, "got an answer of an unknown kind");
  }
  records_ = 0;
}

void BoltExchange::OnRecord(const v1::Value& fields) {
  const BoltStep& step = awaited_.front();
  if (failed_ || records_++ == step.records_max) return Report(step, "got too many records");
  if (fields.list_value().items_size() != 1) return Report(step, "got a record of another width");
  const int64_t item = fields.list_value().items(0).int_value();
  if (step.operation.has_value()) result_.lists[*step.operation].push_back(item);
}

void BoltExchange::OnSuccess(const BoltStep& step, const v1::Value& summary) {
  if (step.must_fail) return Report(step, "succeeded, although it divides by zero");
  const v1::Value& qid = bolt::Entry(summary, "qid");
  if (qid.has_int_value() && step.operation.has_value()) qids_[*step.operation] = qid.int_value();
  if (bolt::Entry(summary, "has_more").bool_value()) {
    if (records_ == 0 || records_ != step.records_max) Report(step, "got too few records");
    if (step.operation.has_value() && !reset_sent_) unsent_.push_front(step);
    return;
  }
  if (!step.acknowledges) return;
  uint64_t timestamp = 0;
  const std::string& bookmark = bolt::Entry(summary, "bookmark").string_value();
  if (!absl::SimpleAtoi(absl::StripPrefix(bookmark, "graphdb:"), &timestamp)) {
    return Report(step, "ended the transaction without a bookmark");
  }
  result_.outcome = Outcome::kOk;
  result_.commit = Timestamp(timestamp);
}

void BoltExchange::OnFailure(const BoltStep& step, const v1::Value& error) {
  failed_ = true;
  if (!reset_sent_) unsent_ = {ResetStep()};
  // The key depends on the version.
  const std::string code =
      bolt::Entry(error, "code").string_value() + bolt::Entry(error, "neo4j_code").string_value();
  const bool unknown = code == "Neo.DatabaseError.Transaction.TransactionCommitFailed";
  const bool blames_client = absl::StartsWith(code, "Neo.ClientError.Request.") ||
                             absl::StartsWith(code, "Neo.ClientError.Statement.");
  if (code.empty() || (blames_client && !step.must_fail) ||
      (unknown && !step.may_commit && !step.acknowledges)) {
    return Report(step, absl::StrCat("is valid, but failed with ", code, ": ",
                                     bolt::Entry(error, "message").string_value()));
  }
  // A RESET does not wait for the outcome of an auto-commit statement.
  const bool auto_commit = step.may_commit != step.acknowledges;
  const bool interrupted = reset_sent_ && code == "Neo.ClientError.Transaction.Terminated";
  if (!unknown && !(auto_commit && interrupted)) result_.outcome = Outcome::kFail;
}

void BoltExchange::Report(const BoltStep& step, absl::string_view problem) {
  if (result_.protocol_error.empty())
    result_.protocol_error = absl::StrCat(step.name, " ", problem);
}

}  // namespace graphdb::sim
