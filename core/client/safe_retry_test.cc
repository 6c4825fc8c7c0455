// Shows the invariants of SafeRetry and the effect of each option. Each test feeds it a sequence of
// attempts and checks the decisions and the fields of the repeated request.
#include "core/client/safe_retry.h"

#include <cstdint>
#include <set>

#include "absl/status/status.h"
#include "gtest/gtest.h"

namespace graphdb::client {
namespace {

using Reasons = std::set<v1::ErrorReason>;

Attempt Broken(bool maybe_ran, absl::StatusCode code = absl::StatusCode::kUnavailable) {
  Attempt attempt;
  attempt.error.set_code(static_cast<int32_t>(code));
  attempt.maybe_ran = maybe_ran;
  return attempt;
}

Attempt Refused(v1::ErrorReason reason, absl::StatusCode code = absl::StatusCode::kUnavailable) {
  Attempt attempt = Broken(/*maybe_ran=*/true, code);
  attempt.error.set_reason(reason);
  attempt.said_by_node = true;
  return attempt;
}

Attempt Lost() { return Broken(/*maybe_ran=*/true); }

// One request with a session, driven as a client would drive it.
class Caller {
 public:
  explicit Caller(const RetryOptions& options) : retry_(options) { request_.set_session(1); }

  RetryAction After(const Attempt& attempt, int64_t now_s = 0) {
    const RetryStep step = retry_.After(request_, attempt, Instant() + Duration::Seconds(now_s));
    if (step.action == RetryAction::kRepeat) retry_.PrepareRepeat(&request_);
    return step.action;
  }
  v1::ClientRequest& request() { return request_; }
  bool unknown() const { return retry_.unknown(); }

 private:
  SafeRetry retry_;
  v1::ClientRequest request_;
};

// The refusals after which a first attempt with these options leads to `action`.
Reasons ReasonsFor(RetryAction action, const RetryOptions& options) {
  Reasons reasons;
  for (int number = v1::ErrorReason_MIN; number <= v1::ErrorReason_MAX; ++number) {
    const auto reason = static_cast<v1::ErrorReason>(number);
    if (Caller(options).After(Refused(reason)) == action) reasons.insert(reason);
  }
  return reasons;
}

TEST(SafeRetryTest, WriteIsMarkedAsRetryOnceItMayHaveRun) {
  Caller caller({.write = true});
  EXPECT_EQ(caller.After(Broken(/*maybe_ran=*/false)), RetryAction::kRepeat);
  EXPECT_FALSE(caller.request().retry());
  EXPECT_EQ(caller.After(Lost()), RetryAction::kRepeat);
  EXPECT_TRUE(caller.request().retry());
  EXPECT_EQ(caller.After(Refused(v1::NOT_LEADER)), RetryAction::kRepeat);
  EXPECT_TRUE(caller.request().retry());
  EXPECT_EQ(caller.request().attempt(), 3U);
  EXPECT_EQ(caller.After(Attempt()), RetryAction::kSucceeded);
}

TEST(SafeRetryTest, OutcomeOfReadIsNeverUnknown) {
  Caller caller({.write = false, .repeats = RepeatedRefusals::kNone});
  EXPECT_EQ(caller.After(Lost()), RetryAction::kRepeat);
  EXPECT_EQ(caller.After(Refused(v1::OUTCOME_UNKNOWN)), RetryAction::kRepeat);
  EXPECT_FALSE(caller.unknown());
  EXPECT_FALSE(caller.request().retry());
}

TEST(SafeRetryTest, WriteWithoutSessionIsRepeatedOnlyIfItHasNotRun) {
  Caller caller({.write = true});
  caller.request().set_session(0);
  EXPECT_EQ(caller.After(Broken(/*maybe_ran=*/false)), RetryAction::kRepeat);
  EXPECT_EQ(caller.After(Lost()), RetryAction::kGiveUp);
  EXPECT_TRUE(caller.unknown());
}

TEST(SafeRetryTest, FinalErrorOfTransportDoesNotSettleEarlierAttempts) {
  const Attempt turned_away = Broken(/*maybe_ran=*/true, absl::StatusCode::kResourceExhausted);
  EXPECT_EQ(Caller({.write = true}).After(turned_away), RetryAction::kFailed);
  EXPECT_EQ(Caller({.write = true, .resumed = true}).After(turned_away), RetryAction::kGiveUp);
}

TEST(SafeRetryTest, RepeatsChoosesTheRefusalsThatAreRepeated) {
  EXPECT_EQ(ReasonsFor(RetryAction::kRepeat, {.write = true, .repeats = RepeatedRefusals::kNone}),
            Reasons({v1::OUTCOME_UNKNOWN}));
  EXPECT_EQ(ReasonsFor(RetryAction::kRepeat, {.write = true}),
            Reasons({v1::OUTCOME_UNKNOWN, v1::CONFLICT, v1::NOT_LEADER, v1::FORMING,
                     v1::UNAVAILABLE_SHARD, v1::TIMED_OUT, v1::DRAINING}));
  EXPECT_EQ(ReasonsFor(RetryAction::kFailed,
                       {.write = true, .resumed = true, .repeats = RepeatedRefusals::kAll}),
            Reasons());
}

TEST(SafeRetryTest, SettledByChoosesTheRefusalsThatEndAnUnknownOutcome) {
  const auto reasons = [](RetryAction action, SettlingRefusals settled_by) {
    return ReasonsFor(action, {.write = true, .resumed = true, .settled_by = settled_by});
  };
  Reasons open = {v1::OUTCOME_UNKNOWN,   v1::DRAINING,   v1::FORMING,
                  v1::UNAVAILABLE_SHARD, v1::NOT_LEADER, v1::TIMED_OUT};
  EXPECT_EQ(reasons(RetryAction::kRepeat, SettlingRefusals::kFinalOrConflict), open);
  open.insert(v1::CONFLICT);
  EXPECT_EQ(reasons(RetryAction::kRepeat, SettlingRefusals::kFinal), open);
  EXPECT_EQ(reasons(RetryAction::kFailed, SettlingRefusals::kOfExecution),
            Reasons({v1::CONFLICT, v1::CONSTRAINT, v1::NO_SUCH_ELEMENT, v1::LIMIT, v1::SEMANTIC,
                     v1::READ_ONLY, v1::WRITES_DISABLED}));
}

TEST(SafeRetryTest, GivesUpAfterAttemptsMax) {
  Caller caller({.write = true, .attempts_max = 2});
  EXPECT_EQ(caller.After(Refused(v1::DRAINING)), RetryAction::kRepeat);
  EXPECT_EQ(caller.After(Refused(v1::DRAINING)), RetryAction::kGiveUp);
  EXPECT_FALSE(caller.unknown());
}

TEST(SafeRetryTest, SettleForBeginsWhenTheOutcomeBecomesUnknown) {
  Caller caller({.write = true, .settle_for = Duration::Seconds(3)});
  EXPECT_EQ(caller.After(Refused(v1::DRAINING), /*now_s=*/0), RetryAction::kRepeat);
  EXPECT_EQ(caller.After(Lost(), /*now_s=*/10), RetryAction::kRepeat);
  EXPECT_EQ(caller.After(Lost(), /*now_s=*/12), RetryAction::kRepeat);
  EXPECT_EQ(caller.After(Lost(), /*now_s=*/13), RetryAction::kGiveUp);
}

TEST(SafeRetryTest, RefusalDoesNotSettleAnotherRetryWithTheSameNumber) {
  Caller once({.write = true, .numbers_attempts = false});
  EXPECT_EQ(once.After(Lost()), RetryAction::kRepeat);
  Caller twice = once;
  EXPECT_EQ(once.After(Refused(v1::CONSTRAINT)), RetryAction::kFailed);
  EXPECT_EQ(twice.After(Lost()), RetryAction::kRepeat);
  EXPECT_EQ(twice.request().attempt(), 0U);
  EXPECT_NE(twice.After(Refused(v1::CONSTRAINT)), RetryAction::kFailed);
}

TEST(SafeRetryTest, LateStatementIsNotRepeatedOnRequest) {
  const Attempt late = Refused(v1::OUTCOME_UNKNOWN, absl::StatusCode::kDeadlineExceeded);
  Caller caller({.write = true, .repeats_late_statements = false});
  caller.request().mutable_commit();
  EXPECT_EQ(caller.After(late), RetryAction::kRepeat);
  caller.request().mutable_query();
  EXPECT_EQ(caller.After(late), RetryAction::kGiveUp);
}

}  // namespace
}  // namespace graphdb::client
