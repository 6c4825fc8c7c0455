// Goal: a node works on no more than it has said, however soon its clients give up.
#include "core/cluster/statement/gateway.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "core/cluster/testing/standing_env_testing.h"

namespace graphdb::cluster {
namespace {

// Every transaction waits for its first timestamp until the test gives one.
class SilentShards final : public txn::ShardClient {
 public:
  Task<absl::StatusOr<v1::ShardResponse>> Send(ShardId, v1::ShardRequest) override {
    ++sent;
    co_return absl::UnavailableError("no leader");
  }
  Task<absl::StatusOr<Timestamp>> GetTimestamp() override {
    Completion<absl::StatusOr<Timestamp>> answer = asked.emplace_back();
    co_return co_await answer;
  }
  Task<absl::StatusOr<txn::IdBlock>> AllocateIds(uint32_t) override {
    co_return absl::UnavailableError("no leader");
  }
  Task<void> Sleep(Duration) override { co_return; }
  Instant Now() const override { return Instant(); }
  const shard::ShardMap& map() const override { return map_; }

  std::vector<Completion<absl::StatusOr<Timestamp>>> asked;
  int sent = 0;

 private:
  const shard::ShardMap map_ = shard::ShardMap::Equal(1);
};

NodeOptions OfOneNode() {
  NodeOptions options;
  options.peers = {{"node1", "", ""}};
  return options;
}

class GatewayTest : public testing::Test, protected StandingEnv {
 protected:
  void Ask() {
    v1::ClientRequest request;
    request.mutable_batch()->add_ops()->mutable_get_node()->set_id(1);
    request.set_timeout_ms(10);
    gateway_.Run(std::move(request),
                 [this](v1::ClientResponse response) { answers_.push_back(std::move(response)); });
  }

  NodeOptions options_ = OfOneNode();
  Timers timers_{&clock_};
  env::Env timed_{clock_, timers_, network_, disk_, kv_, random_, events_, process_};
  SilentShards shards_;
  std::vector<v1::ClientResponse> answers_;
  statement::NodeServices node_{options_, timed_};
  Gateway gateway_{options_, statement::HostLoop::Of(timed_), shards_, node_};
};

TEST_F(GatewayTest, WorkCountsUntilItHasEnded) {
  for (size_t i = 0; i < kRequestsInFlightMax; ++i) Ask();
  timers_.RunFor(Duration::Seconds(1));
  ASSERT_EQ(answers_.size(), kRequestsInFlightMax) << "nobody waits any more";
  EXPECT_EQ(answers_.back().error().reason(), v1::TIMED_OUT);
  Ask();
  ASSERT_EQ(answers_.size(), kRequestsInFlightMax + 1);
  EXPECT_EQ(answers_.back().error().reason(), v1::UNAVAILABLE_SHARD);

  const absl::Status gone = absl::UnavailableError("no leader");
  shards_.asked[0].Resolve(gone);
  EXPECT_EQ(gateway_.running(), kRequestsInFlightMax - 1);
  Ask();
  EXPECT_EQ(answers_.size(), kRequestsInFlightMax + 1) << "it is worked on";
  for (size_t i = 1; i < shards_.asked.size(); ++i) shards_.asked[i].Resolve(gone);
  EXPECT_EQ(gateway_.running(), 0u);
}

TEST_F(GatewayTest, WorkThatNobodyWaitsForIsNotBegun) {
  Ask();
  shards_.asked[0].Resolve(Timestamp(7));
  EXPECT_EQ(shards_.sent, 1);
  Ask();
  timers_.RunFor(Duration::Seconds(1));
  shards_.asked[1].Resolve(Timestamp(8));
  EXPECT_EQ(shards_.sent, 1);
  EXPECT_EQ(gateway_.running(), 0u);
}

}  // namespace
}  // namespace graphdb::cluster
