// Goal: a request that is answered on another loop is held back by its client as on its own.
#include "core/cluster/loops/call_relay.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>

#include "core/cluster/testing/standing_env_testing.h"

namespace graphdb::cluster::loops {
namespace {

constexpr Duration kMessageTime = Duration::Microseconds(10);

class CallRelayTest : public testing::Test, public env::Loops, protected StandingEnv {
 public:
  uint32_t gateway_loops() const override { return 1; }
  env::LoopEnv EnvOf(env::LoopId) override { return {clock_, timers_, random_, events_}; }
  void Send(env::LoopId, const char* kind, env::Scheduler::Callback message) override {
    timers_.After(kMessageTime, kind, std::move(message));
  }

 protected:
  void Relay() {
    const auto receive = [this](const v1::ClientResponse& response) {
      received_ += response.transaction_id().substr(0, 1);
      if (unread_.has_value()) *unread_ += response.ByteSizeLong();
    };
    const auto backlog = [this] {
      ++looks_;
      return unread_;
    };
    RelayCall(loop_, env::kNodeLoop, receive, backlog, [this](Reply reply, Backlog unread) {
      reply_ = std::move(reply);
      backlog_ = std::move(unread);
    });
    timers_.RunFor(kMessageTime);
  }
  // Returns its size.
  size_t Respond(char letter, bool last = false) {
    v1::ClientResponse response;
    response.set_transaction_id(std::string(1000, letter));
    response.set_last(last);
    reply_(response);
    return response.ByteSizeLong();
  }

  Timers timers_{&clock_};
  const statement::HostLoop loop_{{clock_, timers_, random_, events_}, env::LoopId(1), this};
  std::optional<size_t> unread_ = 0;
  std::string received_;
  int looks_ = 0;
  Reply reply_;
  Backlog backlog_;
};

TEST_F(CallRelayTest, AResponseCountsUntilTheClientHasReadIt) {
  Relay();
  size_t bytes = Respond('a');
  bytes += Respond('b');
  EXPECT_EQ(backlog_(), bytes) << "they are between the loops";
  timers_.RunFor(Duration::Seconds(1));
  EXPECT_EQ(received_, "ab");
  EXPECT_EQ(backlog_(), bytes);
  unread_ = 0;
  timers_.RunFor(kWatchPeriod + kMessageTime);
  EXPECT_EQ(backlog_(), 0u);
}

TEST_F(CallRelayTest, AClientThatGoesIsNoticedWithoutAResponse) {
  Relay();
  timers_.RunFor(Duration::Seconds(1));
  unread_.reset();
  timers_.RunFor(kWatchPeriod + kMessageTime);
  EXPECT_EQ(backlog_(), std::nullopt);
}

TEST_F(CallRelayTest, AClientThatHasGoneBeforeIsKnownAtOnce) {
  unread_.reset();
  Relay();
  EXPECT_EQ(backlog_(), std::nullopt);
}

TEST_F(CallRelayTest, TheLastResponseEndsTheWatch) {
  Relay();
  Respond('a');
  Respond('z', /*last=*/true);
  timers_.RunFor(kMessageTime);
  EXPECT_EQ(received_, "az");
  looks_ = 0;
  timers_.RunFor(Duration::Seconds(1));
  EXPECT_EQ(looks_, 0);
}

}  // namespace
}  // namespace graphdb::cluster::loops
