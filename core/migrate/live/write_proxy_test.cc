// Goal: the proxy routes, holds and resends requests by its rules.
// Method: a fake world answers the polls from two routes that the test sets, and keeps every other
// call for the test to answer. GRAPHDB_TEST_MUTANT=ID runs the tests under a mutant.
#include "core/migrate/live/write_proxy.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <deque>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"

namespace graphdb {

const char* ActiveMutant() { return std::getenv("GRAPHDB_TEST_MUTANT"); }
void CoverHit(const char*) {}
bool BuggifyFires(const char*) { return false; }

namespace migrate {
namespace {

using ::testing::HasSubstr;
using Route = v1::MigrationRoute;

v1::ClientRequest Statement(const std::string& text, uint64_t session = 7) {
  v1::ClientRequest request;
  request.set_session(session);
  request.set_sequence(1);
  request.set_timeout_ms(2000);
  request.mutable_query()->set_text(text);
  return request;
}
v1::ClientRequest Write(uint64_t session = 7) { return Statement("CREATE ()", session); }

v1::ClientResponse Last(v1::ErrorReason reason = v1::REASON_NONE) {
  v1::ClientResponse response;
  response.set_last(true);
  if (reason == v1::REASON_NONE) return response;
  response.mutable_error()->set_code(14);
  response.mutable_error()->set_reason(reason);
  response.mutable_error()->set_leader_hint("elsewhere");
  return response;
}

v1::ClientResponse Refusal(v1::Redirect::Kind kind) {
  v1::ClientResponse response = Last(v1::UNAVAILABLE_SHARD);
  response.mutable_error()->mutable_redirect()->set_kind(kind);
  response.mutable_error()->mutable_redirect()->set_migration_id("m");
  return response;
}

class WriteProxyTest : public ::testing::Test,
                       env::Clock,
                       env::Scheduler,
                       env::Remote,
                       env::RandomSource,
                       env::EventLog {
 protected:
  struct Sent {
    env::RemoteCall call;
    v1::ClientRequest request;
    bool ToSource() const { return call.address == "old"; }
    void Answer(const v1::ClientResponse& response) {
      call.on_response(response.SerializeAsString());
      call.on_end(absl::OkStatus(), true);
    }
    void Break(bool sent = true) { call.on_end(absl::UnavailableError("reset"), sent); }
  };

  WriteProxyTest() {
    options_.primary = {"old"};
    options_.shadow = {"new1", "new2"};
    source_.set_cluster_id("s");
    source_.set_migration_id("m");
    source_.set_role(Route::PRIMARY);
    cluster_.set_cluster_id("c");
    cluster_.set_migration_id("m");
    cluster_.set_source_cluster("s");
    cluster_.set_role(Route::FOLLOWER);
    cluster_.set_phase(v1::MIGRATION_STREAMING);
  }

  void Start() {
    proxy_.emplace(options_, static_cast<env::Clock&>(*this), static_cast<env::Scheduler&>(*this),
                   static_cast<env::Remote&>(*this), static_cast<env::RandomSource&>(*this),
                   static_cast<env::EventLog&>(*this));
    proxy_->Start();
    Pass(1);
  }
  void Pass(int64_t ms) {
    const Instant end = now_ + Duration::Milliseconds(ms);
    while (!timers_.empty() && timers_.begin()->first <= end) {
      auto timer = timers_.extract(timers_.begin());
      now_ = timer.key();
      timer.mapped()();
    }
    now_ = end;
  }
  void Ask(v1::ClientRequest request, WriteProxy::Backlog backlog = nullptr) {
    proxy_->HandleClient(
        std::move(request), [this](v1::ClientResponse r) { answers_.push_back(std::move(r)); },
        std::move(backlog));
  }
  Sent Take() {
    GRAPHDB_CHECK(!sent_.empty()) << "nothing was sent";
    Sent first = std::move(sent_.front());
    sent_.pop_front();
    return first;
  }
  void CutOver() {
    source_.set_role(Route::FOLLOWER);
    cluster_.set_role(Route::PRIMARY);
    cluster_.set_cluster_is_primary(true);
  }
  v1::ErrorReason Reason() const { return answers_.at(answers_.size() - 1).error().reason(); }

  WriteProxyOptions options_;
  Route source_;
  Route cluster_;
  std::set<std::string> down_;
  std::optional<WriteProxy> proxy_;
  std::deque<Sent> sent_;
  std::vector<v1::ClientResponse> answers_;
  std::string log_;
  int polls_ = 0;

 private:
  Instant Monotonic() override { return now_; }
  int64_t WallUnixMilliseconds() override { return 0; }
  env::TimerId After(Duration delay, const char*, Callback callback) override {
    timers_.emplace(now_ + delay, std::move(callback));
    return env::kNoTimer;
  }
  void Cancel(env::TimerId) override { FAIL() << "the proxy cancels no timers"; }
  void Post(const char* kind, Callback callback) override {
    After(Duration(), kind, std::move(callback));
  }
  Random Stream(absl::string_view, uint64_t) override { return Random(1); }
  void Log(env::LogLevel, absl::string_view, absl::string_view text) override {
    log_.append(text.data(), text.size()).append("\n");
  }
  void Call(env::RemoteCall call) override {
    Sent sent{std::move(call), {}};
    ASSERT_TRUE(sent.request.ParseFromString(sent.call.request));
    const v1::MigrateRequest& migrate = sent.request.admin().migrate();
    if (down_.count(sent.call.address) != 0) {
      return Post("", [sent = std::move(sent)]() mutable { sent.Break(false); });
    }
    if (!migrate.has_route() && !migrate.has_status()) return sent_.push_back(std::move(sent));
    polls_ += migrate.has_route() ? 1 : 0;
    Post("", [this, sent = std::move(sent)]() mutable {
      if (sent.call.address == "self") {
        return proxy_->HandleClient(sent.request, [&](const auto& r) { sent.Answer(r); });
      }
      v1::ClientResponse response = Last();
      v1::MigrateResponse* const answer = response.mutable_admin()->mutable_migrate();
      *answer->mutable_route() = sent.ToSource() ? source_ : cluster_;
      answer->mutable_status()->set_lag_ms(42);
      sent.Answer(response);
    });
  }

  Instant now_;
  std::multimap<Instant, Callback> timers_;
};

TEST_F(WriteProxyTest, PassesARequestToTheSourceWithoutTheClientsRouting) {
  Start();
  v1::ClientRequest request = Write();
  request.mutable_routing()->set_read_at(5);
  Ask(request);
  Sent sent = Take();
  EXPECT_TRUE(sent.ToSource());
  EXPECT_FALSE(sent.request.has_routing());
  EXPECT_EQ(sent.request.timeout_ms(), 2000u);
  sent.Answer(Last());
  EXPECT_EQ(answers_.size(), 1u);
  EXPECT_EQ(proxy_->counters().source.requests, 1u);
}

constexpr char kInBatches[] = "UNWIND [1, 2] AS i CALL (i) { CREATE () } IN TRANSACTIONS";

TEST_F(WriteProxyTest, OnlyTheUsersTimeoutLimitsAStatementInBatches) {
  constexpr uint32_t kTenMinutes = 600'000;
  constexpr uint32_t kHour = 3'600'000;
  struct Case {
    const char* text;
    uint32_t timeout_ms;
    bool per_batch;
    uint32_t sent_timeout_ms;
    bool sent_per_batch;
  };
  const Case cases[] = {{kInBatches, 0, false, kTenMinutes, true},
                        {kInBatches, 2000, true, 2000, true},
                        {kInBatches, kHour, true, kTenMinutes, true},
                        {kInBatches, kHour, false, kHour, false},
                        {"CALL () { CREATE () }", kHour, false, kTenMinutes, false},
                        {"CREATE ()", 2000, true, 2000, false}};
  Start();
  for (const Case& one : cases) {
    SCOPED_TRACE(::testing::Message() << one.text << " " << one.timeout_ms << " " << one.per_batch);
    v1::ClientRequest request = Statement(one.text);
    request.set_timeout_ms(one.timeout_ms);
    request.mutable_query()->set_timeout_per_batch(one.per_batch);
    Ask(request);
    Sent sent = Take();
    EXPECT_EQ(sent.request.timeout_ms(), one.sent_timeout_ms);
    EXPECT_EQ(sent.request.query().timeout_per_batch(), one.sent_per_batch);
    EXPECT_GT(sent.call.timeout.milliseconds(), int64_t{one.sent_timeout_ms});
    EXPECT_EQ(sent.call.timeout > Duration::Seconds(int64_t{24} * 3600), one.sent_per_batch);
    sent.Answer(Last());
  }
}

TEST_F(WriteProxyTest, PassesOnProgressOnlyToAClientThatHasAskedForIt) {
  Start();
  for (const bool asks : {false, true}) {
    answers_.clear();
    v1::ClientRequest request = Statement(kInBatches);
    request.mutable_query()->set_report_progress(asks);
    Ask(request);
    Sent sent = Take();
    EXPECT_TRUE(sent.request.query().report_progress());
    v1::ClientResponse report;
    report.mutable_progress()->set_batches(1);
    sent.call.on_response(report.SerializeAsString());
    sent.Answer(Last());
    EXPECT_EQ(answers_.size(), asks ? 2u : 1u);
  }
}

TEST_F(WriteProxyTest, PassesOnAnErrorWithoutItsHint) {
  Start();
  Ask(Write());
  Take().Answer(Last(v1::WRITES_DISABLED));
  EXPECT_EQ(Reason(), v1::WRITES_DISABLED);
  EXPECT_EQ(answers_[0].error().leader_hint(), "");
}

TEST_F(WriteProxyTest, HoldsWritesDuringACutoverWithOneProber) {
  Start();
  source_.set_role(Route::PAUSED);
  Ask(Write());
  Take().Answer(Refusal(v1::Redirect::PAUSED));
  for (int i = 0; i < 49; ++i) Ask(Write());
  polls_ = 0;
  Pass(40);
  EXPECT_EQ(polls_, 40);
  EXPECT_TRUE(sent_.empty());
  EXPECT_EQ(proxy_->counters().held_now, 50u);
  CutOver();
  Pass(2);
  ASSERT_EQ(sent_.size(), 50u);
  const Sent sent = Take();
  EXPECT_FALSE(sent.ToSource());
  EXPECT_EQ(sent.request.routing().migration_id(), "m");
  EXPECT_FALSE(sent.request.retry());
  EXPECT_EQ(proxy_->counters().held_bytes_now, 0u);
}

TEST_F(WriteProxyTest, FollowsRedirectsBothWaysWithoutAPoll) {
  Start();
  Ask(Write());
  Take().Answer(Refusal(v1::Redirect::MOVED));
  Sent second = Take();
  EXPECT_FALSE(second.ToSource());
  second.Answer(Refusal(v1::Redirect::MOVED));
  EXPECT_TRUE(Take().ToSource());
}

TEST_F(WriteProxyTest, NeverUsesTheClusterOfAnotherSource) {
  CutOver();
  cluster_.set_source_cluster("other");
  Start();
  Ask(Write());
  EXPECT_TRUE(Take().ToSource());
  EXPECT_THAT(log_, HasSubstr("migrates the database other"));
}

TEST_F(WriteProxyTest, TrustsAPrimaryClusterIfTheSourceNeverAnswered) {
  CutOver();
  down_ = {"old"};
  Start();
  Ask(Write());
  EXPECT_FALSE(Take().ToSource());
}

TEST_F(WriteProxyTest, NeverUsesASourceThatHasLostItsDataSinceTheCutover) {
  CutOver();
  Start();
  source_.Clear();
  for (const char* id : {"s", "empty"}) {
    source_.set_cluster_id(id);
    Pass(300);
    Ask(Write());
    EXPECT_FALSE(Take().ToSource()) << id;
  }
}

TEST_F(WriteProxyTest, PrefersTheClusterToAnOldCopyOfTheSourceAfterARestart) {
  CutOver();
  source_.Clear();
  source_.set_cluster_id("s");
  Start();
  Ask(Write());
  EXPECT_FALSE(Take().ToSource());
}

TEST_F(WriteProxyTest, RefusesRequestsIfAnotherDatabaseIsInTheSourcesPlaceAfterARestart) {
  CutOver();
  source_.Clear();
  source_.set_cluster_id("empty");
  Start();
  Ask(Write());
  EXPECT_TRUE(sent_.empty());
  EXPECT_THAT(answers_.at(0).error().message(), HasSubstr("--primary is the database empty"));
}

TEST_F(WriteProxyTest, StaysWithASourceThatLeftTheMigration) {
  CutOver();
  source_.set_role(Route::NONE);
  Start();
  down_ = {"old"};
  Pass(300);
  EXPECT_EQ(proxy_->View().primary, ProxySide::kSource);
}

TEST_F(WriteProxyTest, AHeldRequestIsSentAtIntervalsAndEndsAtItsDeadline) {
  for (const bool retry : {false, true}) {
    source_.set_role(Route::PAUSED);
    if (!retry) Start();
    answers_.clear();
    v1::ClientRequest request = Write();
    request.set_retry(retry);
    Ask(request);
    int sends = 0;
    for (int ms = 0; ms < 2030; ++ms, Pass(1)) {
      for (; !sent_.empty(); ++sends) Take().Answer(Refusal(v1::Redirect::PAUSED));
    }
    EXPECT_NEAR(sends, 20, 2);
    ASSERT_EQ(answers_.size(), 1u);
    EXPECT_EQ(Reason(), retry ? v1::OUTCOME_UNKNOWN : v1::UNAVAILABLE_SHARD);
  }
}

TEST_F(WriteProxyTest, ResendsAWriteOfUnknownOutcomeAsARetry) {
  Start();
  Ask(Write());
  Take().Break(/*sent=*/false);
  Pass(2);
  Sent second = Take();
  EXPECT_FALSE(second.request.retry());
  second.Break();
  Pass(2);
  Sent third = Take();
  EXPECT_TRUE(third.request.retry());
  third.Answer(Last(v1::CONSTRAINT));
  EXPECT_EQ(Reason(), v1::CONSTRAINT);
}

TEST_F(WriteProxyTest, APassingErrorDoesNotSettleAnUnknownSend) {
  Start();
  Ask(Write());
  Take().Break();
  Pass(2);
  Take().Answer(Last(v1::UNAVAILABLE_SHARD));
  EXPECT_EQ(Reason(), v1::OUTCOME_UNKNOWN);
}

TEST_F(WriteProxyTest, NoErrorSettlesAnUnknownRetry) {
  Start();
  Ask(Write());
  for (int i = 0; i < 2; ++i, Pass(2)) Take().Break();
  Take().Answer(Last(v1::CONSTRAINT));
  EXPECT_EQ(Reason(), v1::OUTCOME_UNKNOWN);
}

TEST_F(WriteProxyTest, NeverResendsAWriteWithoutASession) {
  Start();
  Ask(Write(/*session=*/0));
  Take().Break();
  Pass(200);
  EXPECT_TRUE(sent_.empty());
  EXPECT_EQ(Reason(), v1::OUTCOME_UNKNOWN);
}

TEST_F(WriteProxyTest, NeverResendsAfterAPartOfTheAnswer) {
  Start();
  Ask(Statement("MATCH (n) RETURN n"));
  Sent sent = Take();
  sent.call.on_response(v1::ClientResponse().SerializeAsString());
  sent.Break();
  Pass(200);
  EXPECT_TRUE(sent_.empty());
  ASSERT_EQ(answers_.size(), 2u);
  EXPECT_NE(answers_[1].error().code(), 0);
}

TEST_F(WriteProxyTest, OnlyAReadThatBreaksWithinItsResultHasAKnownOutcome) {
  Start();
  for (const auto& [kind, reason] : {std::pair(v1::STATEMENT_READ, v1::UNAVAILABLE_SHARD),
                                     std::pair(v1::STATEMENT_UNSPECIFIED, v1::OUTCOME_UNKNOWN)}) {
    Ask(Statement("MATCH (n) RETURN n"));
    Sent sent = Take();
    v1::ClientResponse part;
    part.set_statement_kind(kind);
    sent.call.on_response(part.SerializeAsString());
    sent.Break();
    EXPECT_EQ(answers_.back().error().reason(), reason);
  }
}

TEST_F(WriteProxyTest, FailsOverAmongTheAddressesOfASide) {
  CutOver();
  Start();
  Ask(Write());
  Sent first = Take();
  first.Break(/*sent=*/false);
  Sent second = Take();
  EXPECT_FALSE(second.ToSource());
  EXPECT_NE(second.call.address, first.call.address);
  second.Answer(Last(v1::UNAVAILABLE_SHARD));
  Ask(Write());
  EXPECT_EQ(Take().call.address, first.call.address);
}

TEST_F(WriteProxyTest, HoldsARequestWhileThePrimaryRestarts) {
  Start();
  Ask(Write());
  for (const v1::ErrorReason reason : {v1::DRAINING, v1::FORMING, v1::REASON_NONE}) {
    EXPECT_TRUE(answers_.empty());
    Sent sent = Take();
    EXPECT_FALSE(sent.request.retry());
    sent.Answer(Last(reason));
    Pass(2);
  }
  EXPECT_EQ(answers_.at(0).error().code(), 0);
}

TEST_F(WriteProxyTest, BoundsWhatItHolds) {
  options_.held_requests_max = 2;
  options_.held_bytes_max = 1000;
  source_.set_role(Route::PAUSED);
  Start();
  Ask(Write());
  Take().Answer(Refusal(v1::Redirect::PAUSED));
  Ask(Statement(std::string(1000, ' ')));
  Ask(Write());
  Ask(Write());
  ASSERT_EQ(answers_.size(), 2u);
  EXPECT_THAT(answers_[0].error().message(), HasSubstr("held_bytes_max"));
  EXPECT_THAT(answers_[1].error().message(), HasSubstr("held_requests_max"));
  EXPECT_EQ(Reason(), v1::UNAVAILABLE_SHARD);
}

TEST_F(WriteProxyTest, DropsAHeldRequestWhoseClientHasGone) {
  Start();
  Ask(Write(), [] { return std::optional<size_t>(); });
  Take().Answer(Refusal(v1::Redirect::PAUSED));
  Pass(200);
  EXPECT_TRUE(sent_.empty());
  EXPECT_EQ(answers_.size(), 1u);
}

TEST_F(WriteProxyTest, ShiftsAStickyShareOfReadsAndNoWrites) {
  cluster_.set_read_percent(25);
  Start();
  int shifted = 0;
  int drawn = 0;
  for (uint64_t session = 1; session <= 1000; ++session) {
    Ask(Statement("RETURN 1", session));
    Ask(Statement("RETURN 2", session));
    Ask(Write(session));
    Ask(Statement("RETURN 3", 0));
    const Sent first = Take();
    EXPECT_EQ(first.request.routing().shadow_only(), !first.ToSource());
    EXPECT_EQ(Take().ToSource(), first.ToSource());
    EXPECT_TRUE(Take().ToSource());
    shifted += first.ToSource() ? 0 : 1;
    drawn += Take().ToSource() ? 0 : 1;
  }
  EXPECT_NEAR(shifted, 250, 50);
  EXPECT_NEAR(drawn, 250, 50);
}

TEST_F(WriteProxyTest, AsksThePrimaryIfTheShadowFails) {
  cluster_.set_read_percent(100);
  Start();
  Ask(Statement("RETURN 1"));
  Take().Answer(Refusal(v1::Redirect::LAGGING));
  EXPECT_TRUE(Take().ToSource());
  Ask(Statement("RETURN 1"));
  Take().Break();
  const Sent sent = Take();
  EXPECT_TRUE(sent.ToSource());
  EXPECT_FALSE(sent.request.has_routing());
  EXPECT_EQ(proxy_->counters().shadow_errors, 2u);
  Ask(Statement("RETURN 1"));
  EXPECT_TRUE(Take().ToSource()) << "until the shadow answers a poll";
}

TEST_F(WriteProxyTest, RoutesAdminRequestsAndPassesOnFlowControl) {
  Start();
  v1::ClientRequest request;
  request.mutable_admin()->mutable_snapshot();
  Ask(request, [] { return std::optional<size_t>(9); });
  const Sent snapshot = Take();
  EXPECT_TRUE(snapshot.ToSource());
  EXPECT_EQ(snapshot.call.backlog(), 9u);
  request.mutable_admin()->mutable_migrate()->set_pause(true);
  Ask(request);
  Take().Break(/*sent=*/false);
  Sent second = Take();
  EXPECT_FALSE(second.ToSource());
  second.Break(/*sent=*/false);
  EXPECT_EQ(Reason(), v1::UNAVAILABLE_SHARD);
  request.mutable_admin()->set_migration_link("");
  Ask(request);
  EXPECT_THAT(answers_.back().error().message(), HasSubstr("is a write proxy"));
}

TEST_F(WriteProxyTest, FetchesTheLag) {
  Start();
  Pass(300);
  EXPECT_EQ(proxy_->View().status.value_or(v1::MigrationStatus()).lag_ms(), 42u);
}

TEST_F(WriteProxyTest, NoticesThatItPointsAtItself) {
  options_.primary = {"self"};
  Start();
  EXPECT_EQ(proxy_->View().proxy_address, "self");
  Ask(Write());
  EXPECT_TRUE(sent_.empty());
  EXPECT_THAT(answers_.at(0).error().message(), HasSubstr("self, which is a write proxy"));
}

TEST_F(WriteProxyTest, HoldsALoginButNotACommandWhileThePrimaryRestarts) {
  Start();
  v1::ClientRequest request;
  request.set_timeout_ms(2000);
  request.mutable_admin()->mutable_raft_stats();
  Ask(request);
  Take().Break(/*sent=*/false);
  ASSERT_EQ(answers_.size(), 1u);
  EXPECT_EQ(Reason(), v1::UNAVAILABLE_SHARD);

  request.mutable_admin()->mutable_raft_stats()->set_for_login(true);
  Ask(request);
  Take().Break();
  Pass(100);
  Take().Answer(Last(v1::DRAINING));
  Pass(100);
  EXPECT_EQ(answers_.size(), 1u);
  Take().Answer(Last());
  ASSERT_EQ(answers_.size(), 2u);
  EXPECT_EQ(Reason(), v1::REASON_NONE);
}

v1::ClientRequest ChangesFromNow() {
  v1::ClientRequest request;
  request.mutable_admin()->mutable_changes()->set_from("now");
  return request;
}

// A batch without a cursor ends within a transaction.
std::string BatchWithCursor(const std::string& cursor) {
  v1::ClientResponse response;
  response.mutable_admin()->mutable_changes()->add_transactions()->set_cursor(cursor);
  response.mutable_admin()->mutable_changes()->set_cursor(cursor);
  return response.SerializeAsString();
}

TEST_F(WriteProxyTest, TheFeedContinuesFromItsCursorOnTheNewPrimary) {
  Start();
  Ask(ChangesFromNow());
  Sent first = Take();
  first.call.on_response(BatchWithCursor(""));
  first.call.on_response(BatchWithCursor("h:7"));
  CutOver();
  Pass(300);
  first.Answer(Refusal(v1::Redirect::MOVED));
  Pass(150);
  Sent second = Take();
  EXPECT_FALSE(second.ToSource());
  EXPECT_EQ(second.request.admin().changes().from(), "h:7");
  second.call.on_response(BatchWithCursor("h:9"));
  ASSERT_EQ(answers_.size(), 3U);
  EXPECT_FALSE(answers_.back().last());
}

TEST_F(WriteProxyTest, TheFeedEndsIfItBreaksWithinATransaction) {
  Start();
  Ask(ChangesFromNow());
  Sent first = Take();
  first.call.on_response(BatchWithCursor("h:7"));
  first.call.on_response(BatchWithCursor(""));
  first.Break();
  Pass(200);
  EXPECT_TRUE(sent_.empty());
  EXPECT_EQ(Reason(), v1::UNAVAILABLE_SHARD);
}

}  // namespace
}  // namespace migrate
}  // namespace graphdb
