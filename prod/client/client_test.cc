#include "prod/client/client.h"

#include <deque>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/rpc/errors.h"

namespace graphdb::client {
namespace {

void NoSleep(Duration) {}

// Answers from a script; when it is empty, success.
class ScriptedTransport : public Transport {
 public:
  struct Seen {
    std::string address;
    uint64_t sequence;
    bool retry;
    uint64_t session;
    Duration timeout;
    uint64_t issued;
  };

  Attempt Call(const std::string& address, const v1::ClientRequest& request, Duration timeout,
               OnResponse on_response) override {
    seen.push_back({address, request.sequence(), request.retry(), request.session(), timeout,
                    request.issued_unix_s()});
    v1::ClientResponse response;
    response.set_last(true);
    if (script.empty()) {
      on_response(response);
      return {};
    }
    const Attempt attempt = script.front();
    if (script.size() > 1 || !forever) script.pop_front();
    return attempt;
  }

  void Refuse(v1::ErrorReason reason, const std::string& hint = "") {
    Attempt attempt;
    attempt.error = prod::MakeError(absl::StatusCode::kUnavailable, reason, "refused");
    attempt.error.set_leader_hint(hint);
    attempt.said_by_node = true;
    attempt.maybe_ran = true;
    script.push_back(attempt);
  }
  void Break(bool maybe_ran) {
    Attempt attempt;
    attempt.error = prod::MakeError(absl::StatusCode::kUnavailable, v1::REASON_NONE, "broken");
    attempt.maybe_ran = maybe_ran;
    script.push_back(attempt);
  }
  // As gRPC does where it can't take the call at all.
  void TurnAway() {
    Attempt attempt;
    attempt.error =
        prod::MakeError(absl::StatusCode::kResourceExhausted, v1::REASON_NONE, "turned away");
    attempt.maybe_ran = true;
    script.push_back(attempt);
  }

  std::deque<Attempt> script;
  bool forever = false;  // the last line of the script is repeated
  std::vector<Seen> seen;
};

struct Fixture {
  ScriptedTransport transport;
  Client client{{.addresses = {"a", "b"}, .timeout = Duration::Seconds(5), .sleep = NoSleep},
                &transport};
};

TEST(ClientTest, WritesCountUpWithinTheSession) {
  Fixture f;
  EXPECT_TRUE(f.client.Batch({}).ok());
  EXPECT_TRUE(f.client.Batch({}).ok());
  ASSERT_EQ(f.transport.seen.size(), 2u);
  EXPECT_EQ(f.transport.seen[0].sequence, 1u);
  EXPECT_EQ(f.transport.seen[1].sequence, 2u);
  EXPECT_NE(f.transport.seen[0].session, 0u);
  EXPECT_FALSE(f.transport.seen[1].retry);
}

TEST(ClientTest, OnlyTheNextWriteResumesAnEarlierOne) {
  Fixture f;
  f.client.ResumeWrite(77, 5, 9);
  EXPECT_TRUE(f.client.Admin({}).ok());
  EXPECT_TRUE(f.client.Batch({}).ok());
  EXPECT_TRUE(f.client.Batch({}).ok());
  ASSERT_EQ(f.transport.seen.size(), 3u);
  EXPECT_FALSE(f.transport.seen[0].retry);
  EXPECT_TRUE(f.transport.seen[1].retry);
  EXPECT_EQ(f.transport.seen[1].session, 77u);
  EXPECT_EQ(f.transport.seen[1].sequence, 5u);
  EXPECT_FALSE(f.transport.seen[2].retry);
  EXPECT_EQ(f.transport.seen[2].session, f.client.session());
}

TEST(ClientTest, EveryAttemptHasTheTimeOfIssueOfTheFirst) {
  Fixture f;
  f.transport.Break(/*maybe_ran=*/true);
  f.client.SetNextTimeOfIssue(1234);
  EXPECT_TRUE(f.client.Batch({}).ok());
  f.client.ResumeWrite(f.client.session(), f.client.sequence(), 3);
  EXPECT_TRUE(f.client.Batch({}).ok());
  f.client.ResumeWrite(77, 1, 3);
  EXPECT_TRUE(f.client.Batch({}).ok());
  EXPECT_TRUE(f.client.Batch({}).ok());
  ASSERT_EQ(f.transport.seen.size(), 5u);
  for (size_t i = 0; i < 3; ++i) EXPECT_EQ(f.transport.seen[i].issued, 1234u) << i;
  EXPECT_EQ(f.transport.seen[3].issued, 0u) << "that of another process is unknown";
  EXPECT_GT(f.transport.seen[4].issued, 1234u);
}

TEST(ClientTest, AnUnknownOutcomeIsGivenUpAfterSettleFor) {
  ScriptedTransport transport;
  transport.Break(true);
  transport.forever = true;
  Client client({.addresses = {"a"},
                 .timeout = Duration::Seconds(600),
                 .sleep = NoSleep,
                 .settle_for = Duration::Seconds(3)},
                &transport);
  const absl::Status status = client.Batch({}).status();
  EXPECT_EQ(prod::ToErrorInfo(status).reason(), v1::OUTCOME_UNKNOWN);
  EXPECT_NE(status.message().find(" in 3.0 s "), std::string::npos) << status;
}

TEST(ClientTest, ABrokenWriteIsSettledWithTheSameSequence) {
  Fixture f;
  f.transport.Break(true);
  f.transport.Refuse(v1::UNAVAILABLE_SHARD);
  EXPECT_TRUE(f.client.Batch({}).ok());
  ASSERT_EQ(f.transport.seen.size(), 3u);
  EXPECT_FALSE(f.transport.seen[0].retry);
  EXPECT_TRUE(f.transport.seen[1].retry);
  EXPECT_TRUE(f.transport.seen[2].retry) << "one unknown attempt stays unknown until it is settled";
  EXPECT_EQ(f.transport.seen[2].sequence, 1u);
}

TEST(ClientTest, OnlyANodeSaysWhatBecameOfABrokenWrite) {
  Fixture f;
  f.transport.Break(true);
  f.transport.TurnAway();
  EXPECT_EQ(prod::ToErrorInfo(f.client.Batch({}).status()).reason(), v1::OUTCOME_UNKNOWN);

  f.transport.Break(true);
  f.transport.Refuse(v1::CONSTRAINT);
  EXPECT_EQ(prod::ToErrorInfo(f.client.Batch({}).status()).reason(), v1::CONSTRAINT);

  f.transport.TurnAway();
  EXPECT_EQ(f.client.Batch({}).status().code(), absl::StatusCode::kResourceExhausted)
      << "nothing came before it";
}

TEST(ClientTest, AWriteThatNeverLeftIsNoRetry) {
  Fixture f;
  f.transport.Break(false);
  EXPECT_TRUE(f.client.Batch({}).ok());
  ASSERT_EQ(f.transport.seen.size(), 2u);
  EXPECT_FALSE(f.transport.seen[1].retry);
  EXPECT_EQ(f.transport.seen[1].address, "b");
}

TEST(ClientTest, HintsAreFollowedAndConflictsStay) {
  Fixture f;
  f.transport.Refuse(v1::NOT_LEADER, "c");
  f.transport.Refuse(v1::CONFLICT);
  EXPECT_TRUE(f.client.Batch({}).ok());
  ASSERT_EQ(f.transport.seen.size(), 3u);
  EXPECT_EQ(f.transport.seen[1].address, "c");
  EXPECT_EQ(f.transport.seen[2].address, "c");
  EXPECT_EQ(f.client.stats().conflicts, 1u);
}

TEST(ClientTest, FinalRefusalsAreNotRetried) {
  Fixture f;
  f.transport.Refuse(v1::SYNTAX);
  const auto result = f.client.Query("x", {}, true);
  EXPECT_EQ(prod::ToErrorInfo(result.status()).reason(), v1::SYNTAX);
  EXPECT_EQ(f.transport.seen.size(), 1u);
  EXPECT_EQ(f.transport.seen[0].session, 0u) << "a read needs no session";
}

TEST(ClientTest, AfterTheDeadlineTheOutcomeIsSaidHonestly) {
  Fixture unknown;
  unknown.transport.Break(true);
  unknown.transport.Refuse(v1::FORMING);
  unknown.transport.forever = true;
  EXPECT_EQ(prod::ToErrorInfo(unknown.client.Batch({}).status()).reason(), v1::OUTCOME_UNKNOWN);

  Fixture none;
  none.transport.Refuse(v1::FORMING);
  none.transport.forever = true;
  EXPECT_EQ(prod::ToErrorInfo(none.client.Batch({}).status()).reason(), v1::FORMING);

  Fixture read;
  read.transport.Break(true);
  read.transport.forever = true;
  const absl::Status gave_up = read.client.Query("x", {}, true).status();
  EXPECT_EQ(gave_up.code(), absl::StatusCode::kUnavailable);
  EXPECT_EQ(gave_up.message(), absl::StrCat(read.transport.seen.size(),
                                            " attempts in 5.0 s at a, b; last error: "
                                            "broken"));
  EXPECT_GT(read.transport.seen.size(), 3u);
}

TEST(ClientTest, AQueryThatBreaksOffStartsOverWithoutItsFirstRows) {
  class BreaksOnce final : public Transport {
    Attempt Call(const std::string&, const v1::ClientRequest&, Duration,
                 OnResponse on_response) override {
      v1::ClientResponse response;
      response.mutable_rows()->add_rows();
      on_response(response);
      if (!std::exchange(broken_, true)) {
        return {prod::MakeError(absl::StatusCode::kUnavailable, v1::REASON_NONE, "broken")};
      }
      response.set_last(true);
      on_response(response);
      return {};
    }
    bool broken_ = false;
  } transport;
  Client client({.addresses = {"a"}, .sleep = NoSleep}, &transport);
  EXPECT_EQ(client.Query("x", {}, true).value().rows.size(), 2u);
}

TEST(ClientTest, AnAnswerMayTakeLongerThanTheSearchForOne) {
  ScriptedTransport transport;
  Client client({.addresses = {"a"},
                 .timeout = Duration::Seconds(600),
                 .retry_for = Duration::Seconds(5),
                 .sleep = NoSleep},
                &transport);
  transport.forever = true;
  transport.Break(false);
  const absl::Status status = client.Admin({}).status();
  EXPECT_THAT(std::string(status.message()), ::testing::HasSubstr(" in 5.0 s at a;"));
  EXPECT_GT(transport.seen.back().timeout, Duration::Seconds(590));
}

TEST(ClientTest, AFormingClusterIsGivenUpSoonAndOthersAreNot) {
  Fixture forming;
  forming.transport.Refuse(v1::FORMING);
  forming.transport.forever = true;
  EXPECT_THAT(std::string(forming.client.Query("x", {}, true).status().message()),
              ::testing::HasSubstr(" attempts in 1.5 s at a, b; last error: refused"));

  // A node that is not up yet isn't all there is to a cluster that forms.
  Fixture mixed;
  mixed.transport.Refuse(v1::FORMING);
  mixed.transport.Refuse(v1::NOT_LEADER);
  EXPECT_TRUE(mixed.client.Query("x", {}, true).ok());

  // The patience begins with the first such refusal, not with the request.
  Fixture restarted;
  for (int i = 0; i < 12; ++i) restarted.transport.Break(false);
  restarted.transport.Refuse(v1::FORMING);
  EXPECT_TRUE(restarted.client.Query("x", {}, true).ok());
}

TEST(ClientTest, WhoWaitsIsToldOnceForWhat) {
  ScriptedTransport transport;
  std::vector<std::string> told;
  Client client({.addresses = {"a"},
                 .timeout = Duration::Seconds(5),
                 .on_long_wait = [&](const v1::ErrorInfo& last) { told.push_back(last.message()); },
                 .sleep = NoSleep},
                &transport);
  transport.Break(false);
  EXPECT_TRUE(client.Query("x", {}, true).ok());
  EXPECT_TRUE(told.empty()) << "a short wait is nobody's business";
  transport.Break(false);
  transport.forever = true;
  EXPECT_FALSE(client.Query("x", {}, true).ok());
  EXPECT_EQ(told, std::vector<std::string>{"broken"});
}

TEST(RetryPolicyTest, WhatCantBeHelpedFails) {
  Attempt large;
  large.error = prod::MakeError(absl::StatusCode::kResourceExhausted, v1::REASON_NONE, "large");
  large.maybe_ran = true;
  EXPECT_EQ(WhatNext(large, true), Next::kFail);
}

}  // namespace
}  // namespace graphdb::client
