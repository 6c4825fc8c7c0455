// Goal: a count takes the time that it needs, and ends with whoever asked for it. The commands and
// calls of a live migration keep their limits.
#include "core/cluster/admin/admin.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/cluster/live/audit.h"
#include "core/cluster/live/commands.h"
#include "core/cluster/live/start.h"
#include "core/cluster/testing/no_groups.h"
#include "core/cluster/testing/standing_env_testing.h"
#include "core/storage/packed_versions.h"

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
    if (request.has_verify_files()) return Answer(verification, &reply);
    if (request.status().awaits_scans_at() == kCountAt) ++awaited;
    v1::NodeResponse response;
    response.mutable_status()->add_shards_led(0);
    Answer(response, &reply);
  }
  void EndScan(bool uncounted = false) {
    v1::NodeResponse response;
    response.mutable_scan()->set_nodes(5);
    response.mutable_scan()->set_node("node1");
    response.mutable_scan()->set_uncounted(uncounted);
    Answer(response, &scan_);
  }

  void RefuseScan(const v1::NodeResponse& refusal) { Answer(refusal, &scan_); }

  v1::NodeResponse verification;  // the answer to a request to verify the files
  int awaited = 0;                // how often it was told that somebody waits for the scan

 private:
  static constexpr uint64_t kCountAt = 7;

  template <typename Message>
  static void Answer(const Message& message, Reply* reply) {
    (*reply)({.body = message.SerializeAsString()});
  }

  const shard::ShardMap map_;
  Reply scan_;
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

  // Returns the error of a request that is refused at once.
  std::string Refusal(const v1::AdminRequest& admin) {
    v1::ClientRequest request;
    *request.mutable_admin() = admin;
    std::string message;
    admin_.Run(
        std::move(request),
        [&message](const v1::ClientResponse& response) { message = response.error().message(); },
        nullptr);
    return message;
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
  BackgroundBudget background_{timed_};
  Admin admin_{{options_, timed_, identity_, router_, groups_, background_}};
  bool connected_ = true;
  std::optional<v1::ClientResponse> answer_;
};

#define EXPECT_NAMES(message, cause) EXPECT_PRED_FORMAT2(testing::IsSubstring, cause, message)

TEST_F(AdminTest, AMalformedMigrateCommandIsRefusedWithItsCause) {
  v1::AdminRequest admin;
  v1::MigrateRequest& command = *admin.mutable_migrate();
  EXPECT_NAMES(Refusal(admin), "does not know the migrate command");
  v1::ShiftReads& shift = *command.mutable_shift_reads();
  EXPECT_NAMES(Refusal(admin), "has 0 steps");
  shift.add_percents(101);
  EXPECT_NAMES(Refusal(admin), "101; expected 0 to 100");
  shift.set_percents(0, 10);
  shift.add_percents(20);
  EXPECT_NAMES(Refusal(admin), "interval is 0 ms");
  shift.set_interval_ms(live::kScheduleIntervalMsMax + 1);
  EXPECT_NAMES(Refusal(admin), "expected 1 ms to 30 days");
  shift.mutable_percents()->Resize(live::kScheduleStepsMax + 1, 50);
  EXPECT_NAMES(Refusal(admin), "has 101 steps");
  command.set_actor(std::string(live::kActorBytesMax + 1, 'a'));
  EXPECT_NAMES(Refusal(admin), "migration.actor_bytes_max");
}

TEST_F(AdminTest, AMalformedSourceIsRefusedBeforeAnyCall) {
  live::Link link(admin_.context());
  const auto refusal = [&](const std::string& source) {
    std::string message;
    Spawn(live::PlanMigration(admin_.context(), link, {}, source),
          [&](const absl::StatusOr<v1::LiveState>& state) { message = state.status().ToString(); });
    return message;
  };
  EXPECT_NAMES(refusal(" , "), "has 0 addresses");
  EXPECT_NAMES(refusal("old\x1b[2J:9000"), "old\\x1b[2J:9000");
  EXPECT_NAMES(refusal(std::string(live::kSourceBytesMax + 1, 'a')), "migration.source_bytes_max");
  std::string many;
  for (size_t i = 0; i <= live::kSourceAddressesMax; ++i) many += "old:9000,";
  EXPECT_NAMES(refusal(many), "has 65 addresses");
}

TEST_F(AdminTest, AMigrationCallMustBeWellFormedAndMeantForThisCluster) {
  identity_.cluster_id = "\xab";
  v1::AdminRequest admin;
  admin.set_migration_link("\xff");
  EXPECT_NAMES(Refusal(admin), "malformed");
  v1::SideRequest call;
  call.set_cluster_id("cd");
  call.mutable_assign();
  admin.set_migration_link(call.SerializeAsString());
  EXPECT_NAMES(Refusal(admin), "cluster id ab, not cd");
  call.set_cluster_id("ab");
  v1::SetLiveRole& set = *call.mutable_assign()->mutable_set();
  set.mutable_role()->set_migration_id("m");
  set.mutable_role()->set_epoch(~uint64_t{0});
  admin.set_migration_link(call.SerializeAsString());
  EXPECT_NAMES(Refusal(admin), "the role is malformed");
  set.mutable_role()->set_epoch(1);
  set.mutable_role()->set_mode(v1::LIVE_FOLLOWER);
  set.set_attach(true);
  admin.set_migration_link(call.SerializeAsString());
  EXPECT_NAMES(Refusal(admin), "cannot begin a migration as the follower");
}

TEST(MigrationAuditTest, KeepsTheNewestEntriesAndTheHashBeforeThem) {
  v1::LiveState state;
  live::AppendAudit({1, "operator", "start", ""}, &state);
  const std::string first_hash = state.audit(0).hash();
  for (int i = 0; i < live::kAuditEntriesMax; ++i) live::AppendAudit({2, "", "pause", ""}, &state);
  EXPECT_EQ(state.audit_size(), live::kAuditEntriesMax);
  EXPECT_EQ(state.audit(0).number(), 2u);
  EXPECT_EQ(state.audit_base_hash(), first_hash);
}

TEST(MigrationCopyTest, ALargeCopyIsSplitWithoutLoss) {
  v1::ApplyCopy copy;
  copy.set_through(9);
  for (uint64_t node = 1; node <= 20; ++node) {
    const std::string value(node == 7 ? 5000 : 300, 'v');
    storage::PackVersion({storage::NodeKey(ElementId(node)), Timestamp(10), false, value},
                         copy.mutable_versions());
    copy.add_retries()->set_result(std::string(200, 'r'));
  }
  const absl::StatusOr<std::vector<v1::ApplyCopy>> parts = live::SplitCopy(copy, 1000);
  ASSERT_TRUE(parts.ok()) << parts.status();
  std::string versions;
  int retries = 0;
  int oversized = 0;
  for (const v1::ApplyCopy& part : *parts) {
    EXPECT_EQ(part.through(), 9u);
    versions += part.versions();
    retries += part.retries_size();
    oversized += part.ByteSizeLong() > 1100 ? 1 : 0;
  }
  EXPECT_EQ(versions, copy.versions());
  EXPECT_EQ(retries, 20);
  EXPECT_EQ(oversized, 1);
  EXPECT_EQ(live::SplitCopy(copy, SIZE_MAX, 40)->size(), 1u);
  EXPECT_EQ(live::SplitCopy(copy, SIZE_MAX, 13)->size(), 4u);
}

TEST_F(AdminTest, ACountTakesTheTimeThatItNeeds) {
  Count(Duration::Seconds(600));
  timers_.RunFor(Duration::Seconds(300));
  ASSERT_FALSE(answer_.has_value()) << answer_->ShortDebugString();
  EXPECT_GT(node_.awaited, 100);
  node_.EndScan();
  ASSERT_TRUE(answer_.has_value());
  EXPECT_EQ(answer_->admin().stats().nodes(), 5u) << answer_->ShortDebugString();
}

v1::NodeResponse ReportOfDamage() {
  v1::NodeResponse report;
  report.set_refusal("the data on node1 is damaged");
  report.set_damaged(true);
  return report;
}

TEST_F(AdminTest, ACountOfADamagedReplicaIsNotTriedAgain) {
  Count(Duration::Seconds(600));
  timers_.RunFor(Duration::Seconds(1));
  node_.RefuseScan(ReportOfDamage());
  ASSERT_TRUE(answer_.has_value());
  EXPECT_EQ(answer_->error().code(), static_cast<int>(absl::StatusCode::kDataLoss));
  EXPECT_NAMES(answer_->error().message(), "node1 is damaged");
}

TEST_F(AdminTest, ACountThatNothingConfirmsNeedsIntactFiles) {
  node_.verification = ReportOfDamage();
  Count(Duration::Seconds(600));
  timers_.RunFor(Duration::Seconds(1));
  node_.EndScan(/*uncounted=*/true);
  ASSERT_TRUE(answer_.has_value());
  EXPECT_NAMES(answer_->error().message(), "node1 is damaged");
  node_.verification.Clear();
  node_.verification.mutable_verified_files()->set_done(true);
  Count(Duration::Seconds(600));
  timers_.RunFor(Duration::Seconds(1));
  node_.EndScan(/*uncounted=*/true);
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
