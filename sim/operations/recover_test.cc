// `cluster recover` after a majority was lost in the middle of writes, with crashes of the
// survivors during the command, and with lost nodes that return.
#include <gtest/gtest.h>

#include <cstdlib>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/operations/faulty_cluster.h"

namespace graphdb::sim {
namespace {

constexpr Duration kReplicatedWithin = Duration::Seconds(3);

struct Totals {
  uint64_t recovered = 0;  // the other runs lose every replica of some shard
  uint64_t completed = 0;
  uint64_t deleted = 0;
};

class RecoverRun {
 public:
  RecoverRun(FaultyCluster& cluster, Totals& totals) : cluster_(cluster), totals_(totals) {}

  void Run() {
    EXPECT_TRUE(cluster_.AwaitSettled());
    EXPECT_TRUE(Succeeded(
        cluster_.Insist(Statement("UNWIND range(1, 15) AS i CREATE (:D)-[:S]->(:D)<-[:S]-(:D)"))));
    WriteDurably();
    const uint64_t backup = TakeFullSnapshot(cluster_.DrawNode());
    cluster_.RunFor(kReplicatedWithin);
    ChooseSurvivors();
    const bool recoverable = SurvivorsHoldEveryShard();
    LoseTheOthersDuringWrites();
    const CallResult result = Recover();
    if (!recoverable) {
      EXPECT_TRUE(IsRefusal(result)) << result.response.ShortDebugString();
      return;
    }
    EXPECT_TRUE(result.response.admin().recovery().applied()) << result.response.ShortDebugString();
    if (::testing::Test::HasFailure()) return;
    ++totals_.recovered;
    if (cluster_.rng().Chance(1, 3)) Reboot(DrawSurvivor());
    WriteDurably();
    Repair();
    CheckWrites(DrawSurvivor());
    CheckSchemaChanges();
    CheckNewHistory(backup);
    BringBackTheLost();
  }

 private:
  static bool IsRefusal(const CallResult& result) {
    return absl::StrContains(result.response.error().message(), "no surviving node holds");
  }

  // Six nodes and three relationships nearly always span several shards.
  v1::ClientRequest NextWrite() {
    ++writes_;
    return Statement(absl::StrCat("UNWIND [1, 2, 3] AS i CREATE (a:W {k: ", writes_,
                                  "})-[:R]->(b:W {k: ", writes_, "}) RETURN id(a), id(b), a.k"));
  }

  v1::ClientRequest DrawDoomedWrite() {
    switch (cluster_.rng().Below(12)) {
      case 0:
        return Statement("MATCH (d:D) WITH d LIMIT 3 DETACH DELETE d");
      case 1:
        return Statement("MATCH (:D)-[r]->() WITH r LIMIT 3 DELETE r");
      case 2:
        return Statement("MATCH (a:D), (b:D) WITH a, b LIMIT 4 CREATE (a)-[:S]->(b)");
      case 3:
        return Statement(absl::StrCat("CREATE INDEX FOR (w:W) ON (w.p", ++writes_, ")"));
      default:
        return NextWrite();
    }
  }

  // Ids that a client has seen are never issued again, even if their write was lost.
  void NoteIds(const CallResult& result) {
    for (const auto& row : result.response.rows().rows()) {
      for (const int column : {0, 1}) {
        EXPECT_TRUE(ids_.insert(row.values(column).int_value()).second) << "an id is used twice";
      }
    }
  }

  void WriteDurably() {
    for (int done = 0, failed = 0; done < 5;) {
      const CallResult result = cluster_.Call(DrawSurvivor(), NextWrite());
      if (Succeeded(result)) {
        NoteIds(result);
        durable_.insert(writes_);
        ++done;
      } else {
        ASSERT_LT(++failed, 100) << result.response.ShortDebugString();
        cluster_.RunFor(Duration::Milliseconds(500));
      }
    }
  }

  NodeId DrawSurvivor() {
    if (survivors_.empty()) return cluster_.DrawNode();
    return survivors_[cluster_.rng().Below(survivors_.size())];
  }

  void ChooseSurvivors() {
    while (survivors_.size() < cluster_.nodes() / 2) {
      const NodeId node = cluster_.DrawNode();
      if (!absl::c_linear_search(survivors_, node)) survivors_.push_back(node);
    }
    for (uint32_t n = 0; n < cluster_.nodes(); ++n) {
      if (!absl::c_linear_search(survivors_, NodeId(n))) lost_.emplace_back(n);
    }
  }

  bool SurvivorsHoldEveryShard() {
    std::set<ShardId> groups;
    for (const NodeId node : survivors_) {
      cluster_.world().VisitReplicas(node,
                                     [&](const ReplicaView& view) { groups.insert(view.group); });
    }
    return groups.size() == FaultyCluster::kShards + 1U;
  }

  void LoseTheOthersDuringWrites() {
    std::vector<FaultyCluster::Pending> calls;
    const auto write_for_a_while = [&](Duration pause_max) {
      for (int i = 0; i < 5; ++i) {
        calls.push_back(cluster_.Send(cluster_.DrawNode(), DrawDoomedWrite()));
        cluster_.RunFor(cluster_.rng().UniformDuration(pause_max));
      }
    };
    // The survivors fall behind in the groups that one node leads, and in no others.
    if (cluster_.rng().Chance(1, 2)) {
      for (const NodeId node : survivors_) cluster_.Cut(lost_.front(), node);
      write_for_a_while(Duration::Milliseconds(100));
      if (cluster_.rng().Chance(1, 2)) {
        cluster_.Call(lost_.front(),
                      Statement("CREATE CONSTRAINT FOR (w:X) REQUIRE w.k IS UNIQUE"));
      }
      write_for_a_while(Duration::Milliseconds(100));
    }
    for (uint64_t faults = cluster_.rng().Below(5); faults > 0; --faults) {
      cluster_.Disturb();
      write_for_a_while(Duration::Milliseconds(800));
    }
    for (const NodeId node : lost_) {
      write_for_a_while(Duration::Milliseconds(3));
      cluster_.Crash(node);
    }
    cluster_.HealNetwork();
    for (const NodeId node : survivors_) cluster_.Restart(node);
    for (const FaultyCluster::Pending& call : calls) {
      if (const CallResult result = cluster_.Await(call); Succeeded(result)) NoteIds(result);
    }
  }

  void Reboot(NodeId node) {
    cluster_.Crash(node);
    cluster_.Restart(node);
  }

  // An interrupted command is simply repeated.
  CallResult Recover() {
    v1::ClientRequest request;
    v1::RecoverRequest* const recover = request.mutable_admin()->mutable_recover();
    for (const NodeId node : lost_) recover->add_lost(NodeName(node));
    if (cluster_.rng().Chance(1, 3)) Reboot(DrawSurvivor());
    CallResult plan = cluster_.Insist(request, DrawSurvivor());
    if (!Succeeded(plan)) return plan;
    recover->set_apply(true);
    if (cluster_.rng().Chance(1, 2)) {
      const FaultyCluster::Pending call = cluster_.Send(DrawSurvivor(), request);
      const int64_t within_ms = int64_t{1} << cluster_.rng().Below(12);
      cluster_.RunFor(cluster_.rng().UniformDuration(Duration::Milliseconds(within_ms)));
      Reboot(DrawSurvivor());
      if (CallResult result = cluster_.Await(call); Succeeded(result)) return result;
    }
    return cluster_.Insist(request, DrawSurvivor());
  }

  v1::RepairReport RunRepair(bool apply) {
    v1::ClientRequest request;
    request.mutable_admin()->mutable_repair()->set_apply(apply);
    const CallResult result = cluster_.Insist(request, DrawSurvivor());
    EXPECT_TRUE(Succeeded(result)) << result.response.ShortDebugString();
    return result.response.admin().repair();
  }

  v1::Stats Validate() {
    v1::ClientRequest request;
    request.mutable_admin()->mutable_stats()->set_digest(true);
    request.mutable_admin()->mutable_stats()->set_structure(true);
    const CallResult result = cluster_.Insist(request, DrawSurvivor());
    EXPECT_TRUE(Succeeded(result)) << result.response.ShortDebugString();
    return result.response.admin().stats();
  }

  static bool IsWhole(const v1::Stats& stats) {
    return stats.halves_equal() &&
           absl::c_all_of(stats.shards(), [](const auto& shard) { return shard.dangling() == 0; });
  }

  // `shard validate` is the independent judge of the repair.
  void Repair() {
    const v1::Stats before = Validate();
    const v1::RepairReport planned = RunRepair(/*apply=*/false);
    EXPECT_EQ(IsWhole(before), planned.examples().empty());
    EXPECT_EQ(Validate().digest(), before.digest());
    EXPECT_EQ(RunRepair(/*apply=*/true).DebugString(), planned.DebugString());
    const v1::Stats after = Validate();
    EXPECT_TRUE(IsWhole(after));
    EXPECT_EQ(after.nodes(), before.nodes());
    const CallResult counted =
        cluster_.Insist(Statement("MATCH ()-[r]->() RETURN count(r)"), DrawSurvivor());
    ASSERT_TRUE(Succeeded(counted));
    EXPECT_EQ(counted.response.rows().rows(0).values(0).int_value(), after.edges());
    totals_.completed += planned.completed();
    totals_.deleted += planned.deleted();
  }

  // The meta group may have lost a change of the schema that the shards have, or the reverse.
  void CheckSchemaChanges() {
    const CallResult created = cluster_.Insist(
        Statement("CREATE CONSTRAINT IF NOT EXISTS FOR (u:U) REQUIRE u.k IS UNIQUE"),
        DrawSurvivor());
    ASSERT_TRUE(Succeeded(created)) << created.response.ShortDebugString();
    const CallResult first = cluster_.Insist(Statement("MERGE (:U {k: 1})"), DrawSurvivor());
    ASSERT_TRUE(Succeeded(first)) << first.response.ShortDebugString();
    EXPECT_FALSE(Succeeded(cluster_.Call(DrawSurvivor(), Statement("CREATE (:U {k: 1})"))));
  }

  // Returns its timestamp.
  uint64_t TakeFullSnapshot(NodeId gateway) {
    v1::ClientRequest request;
    request.mutable_admin()->mutable_snapshot();
    const CallResult result = cluster_.Insist(request, gateway);
    EXPECT_TRUE(Succeeded(result)) << result.response.error().message();
    return result.response.commit_timestamp();
  }

  // A delta can continue only a snapshot from after the recovery.
  void CheckNewHistory(uint64_t earlier_backup) {
    v1::ClientRequest request;
    v1::SnapshotRequest* const delta = request.mutable_admin()->mutable_snapshot();
    delta->set_incremental(true);
    delta->set_base_timestamp(TakeFullSnapshot(DrawSurvivor()));
    EXPECT_TRUE(Succeeded(cluster_.Insist(request, DrawSurvivor())));
    delta->set_base_timestamp(earlier_backup);
    constexpr int kAttemptsMax = 20;
    v1::ErrorInfo error;
    for (int i = 0; i < kAttemptsMax && error.reason() != v1::WRONG_STATE; ++i) {
      const CallResult result = cluster_.Call(DrawSurvivor(), request);
      ASSERT_FALSE(Succeeded(result));
      error = result.response.error();
    }
    EXPECT_TRUE(absl::StrContains(error.message(), "`cluster recover` began")) << error.message();
  }

  void CheckWrites(NodeId gateway) {
    const CallResult result =
        cluster_.Insist(Statement("MATCH (a:W)-[:R]->(b:W) RETURN a.k, count(b)"), gateway);
    ASSERT_TRUE(Succeeded(result)) << result.response.ShortDebugString();
    std::map<int64_t, int64_t> counts;
    for (const auto& row : result.response.rows().rows()) {
      counts[row.values(0).int_value()] = row.values(1).int_value();
    }
    for (const int64_t write : durable_) EXPECT_EQ(counts[write], 3) << "write " << write;
  }

  // Some return with their data, and together they may be a majority of the old groups.
  void BringBackTheLost() {
    for (const NodeId node : lost_) {
      if (cluster_.rng().Chance(1, 2)) {
        cluster_.world().Wipe(node);
      } else {
        cluster_.Restart(node);
      }
    }
    WriteDurably();
    ASSERT_TRUE(cluster_.AwaitSettled());
    cluster_.RunFor(kReplicatedWithin);
    for (const NodeId node : lost_) CheckWrites(node);
    const v1::Stats stats = Validate();
    EXPECT_TRUE(stats.replicas_equal() && IsWhole(stats)) << stats.ShortDebugString();
  }

  FaultyCluster& cluster_;
  Totals& totals_;
  std::vector<NodeId> survivors_;
  std::vector<NodeId> lost_;
  int64_t writes_ = 0;
  std::set<int64_t> durable_;  // writes that every replica had, and those after the recovery
  std::set<int64_t> ids_;
};

TEST(RecoverTest, TheSurvivorsKeepWhatTheyHadAndTheClusterBecomesWhole) {
  Totals totals;
  const uint64_t seeds =
      ForEachSeed(std::getenv("GRAPHDB_SEEDS"), 300,
                  [&totals](FaultyCluster& cluster) { RecoverRun(cluster, totals).Run(); });
  if (seeds < 300) return;
  EXPECT_GT(totals.recovered, seeds / 2);
  EXPECT_GT(totals.completed, 0U);
  EXPECT_GT(totals.deleted, 0U);
}

}  // namespace
}  // namespace graphdb::sim
