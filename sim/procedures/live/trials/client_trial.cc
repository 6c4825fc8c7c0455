// The decisions that every caller of the client port shares, against the rules of
// docs/internals/safe-retry.md and docs/limits.md.
#include <algorithm>
#include <optional>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_format.h"
#include "core/base/crc32c.h"
#include "core/base/utf8.h"
#include "core/client/error_message.h"
#include "core/client/request_id.h"
#include "core/client/safe_retry.h"
#include "core/client/wire.h"
#include "sim/procedures/live/trials/trials.h"

namespace graphdb::sim::jobs {
namespace {

using client::Next;
using client::RetryAction;

constexpr v1::ErrorReason kTemporaryRefusals[] = {
    v1::CONFLICT, v1::NOT_LEADER, v1::FORMING, v1::UNAVAILABLE_SHARD, v1::TIMED_OUT, v1::DRAINING};
constexpr v1::ErrorReason kRefusalsOfExecution[] = {
    v1::CONFLICT, v1::CONSTRAINT, v1::NO_SUCH_ELEMENT, v1::LIMIT,
    v1::SEMANTIC, v1::READ_ONLY,  v1::WRITES_DISABLED};
constexpr absl::StatusCode kCodesOfBrokenConnections[] = {
    absl::StatusCode::kUnavailable, absl::StatusCode::kDeadlineExceeded,
    absl::StatusCode::kCancelled, absl::StatusCode::kInternal, absl::StatusCode::kUnknown};

client::Attempt DrawAttempt(Random& rng) {
  client::Attempt attempt;
  attempt.said_by_node = rng.Chance(1, 2);
  attempt.maybe_ran = attempt.said_by_node || rng.Chance(2, 3);
  const absl::StatusCode usual = Pick(rng, kCodesOfBrokenConnections);
  attempt.error.set_code(
      static_cast<int32_t>(rng.Chance(1, 5) ? rng.Between(0, 16) : static_cast<int64_t>(usual)));
  if (!attempt.said_by_node) return attempt;
  const auto any = static_cast<v1::ErrorReason>(rng.Between(0, v1::ErrorReason_MAX));
  const v1::ErrorReason reasons[] = {any, any, v1::OUTCOME_UNKNOWN, Pick(rng, kTemporaryRefusals)};
  attempt.error.set_reason(Pick(rng, reasons));
  return attempt;
}

Next ExpectedNext(const client::Attempt& attempt, bool write) {
  const Next if_lost = write ? Next::kSettle : Next::kElsewhere;
  const v1::ErrorReason reason = attempt.error.reason();
  if (attempt.error.code() == 0) return Next::kDone;
  if (!attempt.said_by_node) {
    const auto code = static_cast<absl::StatusCode>(attempt.error.code());
    if (!absl::c_linear_search(kCodesOfBrokenConnections, code)) return Next::kFail;
    return attempt.maybe_ran ? if_lost : Next::kElsewhere;
  }
  if (reason == v1::OUTCOME_UNKNOWN) return if_lost;
  if (!absl::c_linear_search(kTemporaryRefusals, reason)) return Next::kFail;
  return reason == v1::CONFLICT ? Next::kAgain : Next::kElsewhere;
}

struct RetryModel {
  RetryAction After(const v1::ClientRequest& request, const client::Attempt& attempt, Instant now) {
    const Next next = ExpectedNext(attempt, options.write);
    if (next == Next::kDone) return RetryAction::kSucceeded;
    unknown = unknown || next == Next::kSettle;
    if (next == Next::kSettle && request.retry() && !options.numbers_attempts) unordered = true;
    if (unknown && !unknown_since) unknown_since = now;
    if (!attempt.said_by_node && next == Next::kFail) {
      return unknown ? RetryAction::kGiveUp : RetryAction::kFailed;
    }
    if (attempt.said_by_node && EndsRequest(attempt.error.reason(), next == Next::kFail)) {
      return RetryAction::kFailed;
    }
    const bool too_long =
        unknown && options.settle_for != Duration() && now - *unknown_since >= options.settle_for;
    const bool late_statement =
        request.has_query() && !options.repeats_late_statements &&
        attempt.error.code() == static_cast<int32_t>(absl::StatusCode::kDeadlineExceeded);
    const bool gives_up = ++failures == options.attempts_max || too_long || late_statement ||
                          (unknown && request.session() == 0);
    return gives_up ? RetryAction::kGiveUp : RetryAction::kRepeat;
  }

  bool EndsRequest(v1::ErrorReason reason, bool is_final) const {
    using enum client::SettlingRefusals;
    if (reason == v1::OUTCOME_UNKNOWN || options.repeats == client::RepeatedRefusals::kAll) {
      return false;
    }
    if (!unknown) return is_final || options.repeats == client::RepeatedRefusals::kNone;
    if (unordered) return false;
    if (options.settled_by == kOfExecution) {
      return absl::c_linear_search(kRefusalsOfExecution, reason);
    }
    return is_final || (options.settled_by == kFinalOrConflict && reason == v1::CONFLICT);
  }

  client::RetryOptions options;
  bool unknown = options.resumed;
  bool unordered = false;
  uint32_t failures = 0;
  std::optional<Instant> unknown_since = {};
};

client::RetryOptions DrawRetryOptions(Random& rng) {
  client::RetryOptions options;
  options.write = rng.Chance(3, 4);
  options.resumed = options.write && rng.Chance(1, 4);
  options.repeats = static_cast<client::RepeatedRefusals>(rng.Below(3));
  options.settled_by = static_cast<client::SettlingRefusals>(rng.Below(3));
  options.attempts_max = rng.Chance(1, 3) ? static_cast<uint32_t>(rng.Between(1, 4)) : 0;
  options.settle_for = Duration::Seconds(rng.Chance(1, 3) ? 2 : 0);
  options.numbers_attempts = rng.Chance(2, 3);
  options.repeats_late_statements = rng.Chance(2, 3);
  return options;
}

std::string DrawErrorText(Random& rng, bool valid) {
  constexpr const char* kPieces[] = {"a", "\xc3\xa9", "\xe2\x82\xac", "\xf0\x9f\x98\x80"};
  constexpr size_t kSizes[] = {10, 1'196, 1'200, 1'201, 1'500};
  std::string text = valid ? "" : "\xff";
  const size_t size = Pick(rng, kSizes);
  while (text.size() + 4 <= size) text += Pick(rng, kPieces);
  text.resize(size, 'z');
  return text;
}

void TryResuming(Random& rng, const client::RequestId& id, Findings& findings) {
  const int64_t elapsed_ms = rng.Between(-20, 100);
  const int64_t now_ms = int64_t{id.issued_unix_s} * 1'000 + elapsed_ms;
  const client::ResumedWrite write = id.ResumeAt(now_ms);
  findings.Holds("the repetition is the same request",
                 write.session == id.session && write.sequence == id.sequence &&
                     write.issued_unix_s == (id.dated ? id.issued_unix_s : 0));
  findings.Equal("the attempt", std::max<int64_t>(elapsed_ms / 5, 1), write.attempt);
  findings.Holds("a stop overtakes the write", id.OvertakeAt(now_ms).attempt > write.attempt);

  const uint64_t dice = rng.Below(4);
  std::optional<v1::QueryRows> rows;
  if (dice != 0) rows.emplace();
  if (dice == 2) rows->add_columns("n");
  if (dice == 3) rows->mutable_counters()->set_nodes_created(1);
  using enum client::StopOutcome;
  const client::StopOutcome expected = dice == 0 ? kUnknown : dice == 1 ? kStopped : kCommitted;
  const auto call = [&rows](const client::ResumedWrite&, const std::string&) { return rows; };
  findings.Equal("the outcome of a stop", static_cast<int>(expected),
                 static_cast<int>(client::StopWrite(write, call)));
}

}  // namespace

void TrySafeRetry(Random& rng, Findings& findings) {
  constexpr int kAttemptsMax = 8;
  findings.Begin("requests", "a client's retries");
  RetryModel model{DrawRetryOptions(rng)};
  client::SafeRetry retry(model.options);
  v1::ClientRequest request;
  request.set_session(rng.Below(5));
  request.set_retry(model.options.resumed);
  if (rng.Chance(1, 2)) request.mutable_query();
  Instant now;
  for (uint32_t number = 1; number <= kAttemptsMax; ++number) {
    now = now + Duration::Seconds(rng.Between(0, 1));
    const client::Attempt attempt = DrawAttempt(rng);
    const client::RetryStep step = retry.After(request, attempt, now);
    findings.Equal("the next step", static_cast<int>(ExpectedNext(attempt, model.options.write)),
                   static_cast<int>(step.next));
    findings.Equal("the action", static_cast<int>(model.After(request, attempt, now)),
                   static_cast<int>(step.action));
    findings.Whether("the outcome is unknown", model.unknown, retry.unknown());
    const Duration timeout = Duration::Seconds(9);
    findings.Whether("the client gives up early", attempt.error.reason() == v1::FORMING,
                     client::PatienceWith(attempt, timeout) < timeout);
    if (step.action != RetryAction::kRepeat) break;
    retry.PrepareRepeat(&request);
    findings.Whether("the repeat is a retry", model.unknown, request.retry());
    findings.Equal("the attempt", model.options.numbers_attempts ? number : 0, request.attempt());
  }
}

void TryRequestId(Random& rng, Findings& findings) {
  findings.Begin("exec", "a request id");
  const std::string statement = "CREATE ()";
  const auto sequence = static_cast<uint32_t>(rng.Between(1, 2));
  const auto issued = static_cast<uint32_t>(rng.Next());
  client::RequestId id = client::RequestId::Make(rng.Next(), sequence, issued, statement, {});
  // The checksum of an earlier release.
  id.dated = sequence != 1 || rng.Chance(2, 3);
  if (!id.dated) id.checksum = Crc32c(absl::StrCat(id.session, " ", issued, " 9 ", statement));
  std::string text = id.ToString();
  findings.Equal("its length", sequence == 1 ? 32 : 40, text.size());
  const absl::StatusOr<client::RequestId> parsed = client::RequestId::Parse(text, statement, {});
  if (!findings.Succeeds(parsed.status())) return;
  findings.Equal("the parsed id", text, parsed->ToString());
  findings.Whether("it has a time of issue", id.dated, parsed->dated);
  TryResuming(rng, *parsed, findings);

  v1::MapValue parameters;
  const uint64_t mistake = rng.Below(6);
  char& digit = text[rng.Below(text.size())];
  if (mistake == 0) digit = digit == '0' ? '1' : '0';
  if (mistake == 1) parameters.add_entries();
  if (mistake == 3) digit = rng.Chance(1, 2) ? ' ' : 'g';
  if (mistake == 4) text.pop_back();
  if (mistake == 5) text.push_back('0');
  findings.Ends(
      Invalid(mistake < 3 ? "mistyped" : "hexadecimal digits"),
      client::RequestId::Parse(text, mistake == 2 ? "CREATE (n)" : statement, parameters).status());
}

void TryResponse(Random& rng, Findings& findings) {
  constexpr size_t kMessageBytesMax = 1'200;
  constexpr size_t kKeptBytes = 500;
  findings.Begin("protocol", "a response");
  const bool valid = rng.Chance(3, 4);
  const std::string text = DrawErrorText(rng, valid);
  const std::string fitted = client::FitErrorMessage(text);
  findings.Holds("the message can be sent",
                 fitted.size() <= kMessageBytesMax && !FirstInvalidUtf8(fitted).has_value());
  if (valid && text.size() <= kMessageBytesMax) findings.Equal("the message", text, fitted);
  if (valid && text.size() > kMessageBytesMax) {
    findings.Holds("the message keeps both ends",
                   fitted.starts_with(text.substr(0, kKeptBytes)) &&
                       fitted.ends_with(text.substr(text.size() - kKeptBytes)));
  }

  v1::ClientResponse response;
  if (rng.Chance(1, 2)) response.mutable_error()->set_message(fitted);
  response.set_last(rng.Chance(1, 2));
  response.set_commit_timestamp(rng.Below(3));
  const std::string bytes = response.SerializeAsString();
  v1::ClientResponse decoded;
  findings.Holds("it is decoded", client::DecodeResponse(bytes, &decoded));
  findings.Same("the decoded response", response, decoded);
  findings.Whether("it is the last", response.last(), client::IsLastResponse(bytes));
  // A field that is cut short, and the end of a group that has not begun.
  for (const char* damage : {"\x0a\x7f", "\x0c"}) {
    findings.Whether("damage is accepted", false, client::DecodeResponse(damage, &decoded));
    findings.Whether("damage is the last response", false,
                     client::IsLastResponse(absl::StrCat(damage, "\x10\x01")));
  }
}

}  // namespace graphdb::sim::jobs
