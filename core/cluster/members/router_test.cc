// How long the router waits for a leader that is alive but slow.

#include "core/cluster/topology/router.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>

#include "core/cluster/testing/standing_env_testing.h"

namespace graphdb::cluster {
namespace {

// The node leads every group, and answers each request after a delay.
class SlowLeaderTest : public testing::Test, protected StandingEnv, public RouterHost {
 protected:
  SlowLeaderTest() { options_.peers.resize(3); }
  ~SlowLeaderTest() override { timers_.RunFor(Duration::Seconds(3'600)); }

  NodeId LeaderOf(ShardId) const override { return options_.self; }
  const shard::ShardMap& Map() const override { return map_; }
  bool Hears(NodeId) const override { return false; }
  void ServeLocally(ShardId group, std::string body,
                    absl::AnyInvocable<void(RpcResponse)> reply) override {
    v1::ShardRequest request;
    v1::ShardResponse of_shard;
    of_shard.set_status(v1::SHARD_OK);
    v1::MetaResponse of_meta;
    of_meta.set_status(v1::SHARD_OK);
    RpcResponse response;
    response.body =
        group == kMetaGroup ? of_meta.SerializeAsString() : of_shard.SerializeAsString();
    const bool is_probe = group != kMetaGroup && request.ParseFromString(body) &&
                          request.has_read() && request.read().keys().empty();
    timers_.After(is_probe ? probe_delay_ : delay_, "test.answer",
                  [send = std::move(reply), answer = std::move(response)]() mutable {
                    send(std::move(answer));
                  });
  }

  template <typename Answer>
  absl::Status OutcomeOf(Task<absl::StatusOr<Answer>> task) {
    outcome_.reset();
    Spawn(std::move(task), [this](const absl::StatusOr<Answer>& end) { outcome_ = end.status(); });
    timers_.RunFor(Duration::Seconds(120));
    return outcome_.value_or(absl::InternalError("it is still waiting"));
  }

  absl::Status CommitOutcome() {
    v1::ShardRequest request;
    request.mutable_commit();
    return OutcomeOf(router_.Send(ShardId(0), std::move(request)));
  }

  // `stop` is that of the statement.
  absl::Status ReadOutcome(const absl::Status& stop) {
    v1::ShardRequest request;
    request.mutable_read()->set_read_ts(5);
    request.mutable_read()->add_keys("key");
    router_.BeginReads(Timestamp(5), &stop);
    absl::Status status = OutcomeOf(router_.Send(ShardId(0), std::move(request)));
    router_.EndReads(Timestamp(5), &stop);
    return status;
  }

  Timers timers_{&clock_};
  env::Env timed_env_{clock_, timers_, network_, disk_, kv_, random_, events_, process_};
  NodeOptions options_;
  Identity identity_;
  NoPeers peers_;
  PeerLink link_{timed_env_, identity_, peers_};
  Router router_{options_, timed_env_, link_, *this};
  const shard::ShardMap map_ = shard::ShardMap::Equal(1);
  Duration delay_;
  Duration probe_delay_;
  std::optional<absl::Status> outcome_;
};

TEST_F(SlowLeaderTest, CommitsAndTimestampsWaitForIt) {
  for (int64_t ms = 550; ms < 8'000; ms += 50) {
    delay_ = Duration::Milliseconds(ms);
    EXPECT_EQ(CommitOutcome(), absl::OkStatus()) << ms;
    EXPECT_EQ(OutcomeOf(router_.GetTimestamp()), absl::OkStatus()) << ms;
  }
}

TEST_F(SlowLeaderTest, OneThatNeverAnswersIsUnavailable) {
  delay_ = probe_delay_ = Duration::Seconds(1'000);
  EXPECT_TRUE(absl::IsUnavailable(CommitOutcome()));
  EXPECT_TRUE(absl::IsUnavailable(OutcomeOf(router_.GetTimestamp())));
  EXPECT_TRUE(absl::IsUnavailable(ReadOutcome(absl::OkStatus())));
}

TEST_F(SlowLeaderTest, AReadWaitsUntilItsStatementStops) {
  delay_ = Duration::Seconds(20);
  EXPECT_EQ(ReadOutcome(absl::OkStatus()), absl::OkStatus());
  EXPECT_TRUE(absl::IsUnavailable(ReadOutcome(absl::CancelledError("stopped"))));
}

TEST_F(SlowLeaderTest, TheOnlyNodeWaitsForItself) {
  options_.peers.resize(1);
  delay_ = probe_delay_ = Duration::Seconds(20);
  EXPECT_EQ(ReadOutcome(absl::OkStatus()), absl::OkStatus());
  EXPECT_EQ(CommitOutcome(), absl::OkStatus());
}

}  // namespace
}  // namespace graphdb::cluster
