// Goal: a count takes the time that it needs, and ends with whoever asked for it.
#include "core/cluster/admin.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>

#include "core/cluster/standing_env_testing.h"

namespace graphdb::cluster {
namespace {

// The only node: it leads everything, says how it is, and scans until the test ends that.
class ScanningNode final : public RouterHost {
 public:
  using Reply = absl::AnyInvocable<void(RpcResponse)>;

  NodeId LeaderOf(ShardId) const override { return NodeId(0); }
  const shard::ShardMap& Map() const override { return map_; }
  bool Hears(NodeId) const override { return false; }
  void ServeLocally(ShardId group, std::string body, Reply reply) override {
    if (group == kMetaGroup) {
      v1::MetaResponse meta;
      meta.set_status(v1::SHARD_OK);
      meta.mutable_timestamps()->set_first(kCountAt);
      return Answer(meta, &reply);
    }
    v1::NodeRequest request;
    ASSERT_TRUE(request.ParseFromString(body));
    if (request.has_scan()) {
      scan_ = std::move(reply);
      return;
    }
    if (request.status().awaits_scans_at() == kCountAt) ++awaited;
    v1::NodeResponse response;
    response.mutable_status()->add_shards_led(0);
    Answer(response, &reply);
  }
  void EndScan() {
    v1::NodeResponse response;
    response.mutable_scan()->set_nodes(5);
    Answer(response, &scan_);
  }

  int awaited = 0;  // how often it was told that somebody waits for the scan

 private:
  static constexpr uint64_t kCountAt = 7;

  template <typename Message>
  static void Answer(const Message& message, Reply* reply) {
    (*reply)({.body = message.SerializeAsString()});
  }

  const shard::ShardMap map_;
  Reply scan_;
};

class NoGroups final : public AdminHost {
 public:
  const v1::MetaStateView& Meta() const override { return meta_; }
  const GroupHost* Group(ShardId) const override { return nullptr; }
  void VisitHosts(absl::FunctionRef<void(const GroupHost&)>) const override {}
  const storage::AdjacencyCache& Adjacency() const override { return adjacency_; }
  bool draining() const override { return false; }
  bool declines_leadership() const override { return false; }
  uint64_t LogBytes() const override { return 0; }
  uint64_t LogSegments() const override { return 0; }
  void CompactLog(absl::AnyInvocable<void(absl::Status)>) override {}

 private:
  const v1::MetaStateView meta_;
  const storage::AdjacencyCache adjacency_{0};
};

class AdminTest : public testing::Test, protected StandingEnv {
 protected:
  AdminTest() {
    options_.peers = {{"node1", "", ""}};
    options_.num_shards = 1;
  }

  void Count(Duration timeout) {
    v1::ClientRequest request;
    request.mutable_admin()->mutable_stats();
    request.set_timeout_ms(static_cast<uint32_t>(timeout.milliseconds()));
    admin_.Run(
        std::move(request), [this](v1::ClientResponse response) { answer_ = std::move(response); },
        [this] { return connected_ ? std::optional<size_t>(0) : std::nullopt; });
  }

  NodeOptions options_;
  Identity identity_;
  NoPeers peers_;
  Timers timers_{&clock_};
  env::Env timed_{clock_, timers_, network_, disk_, kv_, random_, events_, process_};
  PeerLink link_{timed_, identity_, peers_};
  ScanningNode node_;
  Router router_{options_, timed_, link_, node_};
  NoGroups groups_;
  Admin admin_{options_, timed_, identity_, router_, groups_};
  bool connected_ = true;
  std::optional<v1::ClientResponse> answer_;
};

TEST_F(AdminTest, ACountTakesTheTimeThatItNeeds) {
  Count(Duration::Seconds(600));
  timers_.RunFor(Duration::Seconds(300));
  ASSERT_FALSE(answer_.has_value()) << answer_->ShortDebugString();
  EXPECT_GT(node_.awaited, 100);
  node_.EndScan();
  ASSERT_TRUE(answer_.has_value());
  EXPECT_EQ(answer_->admin().stats().nodes(), 5u) << answer_->ShortDebugString();
}

TEST_F(AdminTest, ACountEndsWithTheTimeOfWhoAsked) {
  Count(Duration::Seconds(10));
  timers_.RunFor(Duration::Seconds(12));
  ASSERT_TRUE(answer_.has_value());
  EXPECT_EQ(answer_->error().reason(), v1::TIMED_OUT) << answer_->ShortDebugString();
}

TEST_F(AdminTest, NobodyWaitsForAScanWhoseAskerHasGone) {
  Count(Duration::Seconds(600));
  timers_.RunFor(Duration::Seconds(5));
  connected_ = false;
  const int before = node_.awaited;
  EXPECT_GT(before, 3);
  timers_.RunFor(Duration::Seconds(100));
  EXPECT_EQ(node_.awaited, before);
  EXPECT_TRUE(answer_.has_value());
}

}  // namespace
}  // namespace graphdb::cluster
