// Goal: a replica is counted only where all of it is there.
#include "core/cluster/replica/replica_scan.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "core/cluster/replica/applied_record.h"
#include "core/cluster/testing/standing_env_testing.h"

namespace graphdb::cluster {
namespace {

constexpr ShardId kShard{0};

class NobodyLeads final : public RouterHost {
 public:
  NodeId LeaderOf(ShardId) const override { return kNoNode; }
  void ServeLocally(ShardId, std::string, absl::AnyInvocable<void(RpcResponse)>) override {}
  const shard::ShardMap& Map() const override { return map_; }
  bool Hears(NodeId) const override { return false; }

 private:
  const shard::ShardMap map_;
};

class ReplicaScanTest : public testing::Test, protected StandingEnv {
 protected:
  absl::Status Scan(bool awaited = true) {
    ReplicaScan scan(options_, env_, router_, group_, Timestamp(7));
    absl::Status ended = absl::UnknownError("not yet");
    Spawn(scan.Run([awaited] { return awaited; }),
          [&ended](const absl::StatusOr<v1::ShardStats>& stats) { ended = stats.status(); });
    while (scheduler_.RunOne()) {
    }
    return ended;
  }

  NodeOptions options_;
  Identity identity_;
  NoPeers peers_;
  PeerLink link_{env_, identity_, peers_};
  raft::MemoryHost log_host_;
  raft::NodeLog log_{disk_, process_, events_, log_host_};
  raft::GroupBeats beats_;
  GroupHost group_{options_, env_, link_, log_, beats_, kShard, ReplicaId(1)};
  NobodyLeads router_host_;
  Router router_{options_, env_, link_, router_host_};
};

TEST_F(ReplicaScanTest, AReplicaThatInstallsASnapshotIsNotCounted) {
  EXPECT_EQ(Scan().code(), absl::StatusCode::kUnavailable) << Scan();
  env::KvBatch last;
  PutApplied(&last, kShard, AppliedRecord{LogIndex(5), Term(1), {}});
  ASSERT_TRUE(kv_.Write(kShard, LogIndex(5), std::move(last)).ok());
  EXPECT_TRUE(Scan().ok()) << Scan();
}

TEST_F(ReplicaScanTest, ACountThatNobodyWaitsForEnds) {
  env::KvBatch applied;
  PutApplied(&applied, kShard, AppliedRecord{LogIndex(5), Term(1), {}});
  ASSERT_TRUE(kv_.Write(kShard, LogIndex(5), std::move(applied)).ok());
  EXPECT_TRUE(absl::IsCancelled(Scan(/*awaited=*/false))) << Scan(false);
}

}  // namespace
}  // namespace graphdb::cluster
