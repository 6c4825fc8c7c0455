// Large and contended transactions on real servers.
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "core/base/status_macros.h"
#include "gtest/gtest.h"
#include "prod/client/client.h"
#include "prod/client/transaction.h"
#include "prod/testing/fresh_folder.h"
#include "prod/testing/test_cluster.h"

namespace graphdb::prod {
namespace {

class TransactionsTest : public testing::Test {
 protected:
  void Start(int nodes) {
    cluster_ = std::make_unique<TestCluster>(TestClusterOptions{
        .program = RunfilePath("prod/server/graphdb"), .folder = FreshFolder(), .nodes = nodes});
    cluster_->StartAll();
    const absl::Status healthy = cluster_->WaitHealthy(Duration::Seconds(60));
    ASSERT_TRUE(healthy.ok()) << healthy << cluster_->log(0);
    // It is refused until the cluster has the version that large transactions need.
    const std::string index = "CREATE INDEX FOR (t:Tally) ON (t.name)";
    for (int i = 0; i < 600 && !ClientOf(0).Query(index, {}, false).ok(); ++i) {
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
  }
  client::Client ClientOf(int node) {
    return client::Client(
        {.addresses = {cluster_->client_address(node)}, .timeout = Duration::Seconds(200)},
        cluster_->transport());
  }
  // The integer that a statement returns, or -1.
  int64_t Number(const std::string& statement, int node = 0) {
    const absl::StatusOr<client::QueryResult> result = ClientOf(node).Query(statement, {}, false);
    EXPECT_TRUE(result.ok()) << statement << ": " << result.status();
    return result.ok() && result->rows.size() == 1 ? result->rows[0].values(0).int_value() : -1;
  }

  std::unique_ptr<TestCluster> cluster_;
};

TEST_F(TransactionsTest, OneStatementCreatesTwoHundredThousandNodes) {
  ASSERT_NO_FATAL_FAILURE(Start(0));
  EXPECT_EQ(Number("UNWIND range(1, 200000) AS i CREATE (g:Grain {i: i}) RETURN count(g)"), 200000);
  EXPECT_EQ(Number("MATCH (g:Grain) RETURN count(g)"), 200000);
}

TEST_F(TransactionsTest, OneStatementDeletesManyNodesOnAllShards) {
  ASSERT_NO_FATAL_FAILURE(Start(3));
  EXPECT_EQ(Number("UNWIND range(1, 30000) AS i CREATE (h:Husk) RETURN count(h)"), 30000);
  EXPECT_EQ(Number("MATCH (h:Husk) DETACH DELETE h RETURN count(*)", 1), 30000);
  EXPECT_EQ(Number("MATCH (h:Husk) RETURN count(h)", 2), 0);
}

TEST_F(TransactionsTest, ReadThenWriteLosesNoUpdateWhileANodeIsKilled) {
  ASSERT_NO_FATAL_FAILURE(Start(3));
  ASSERT_EQ(Number("CREATE (t:Tally {v: 0}) RETURN t.v"), 0);
  const auto increment = [](client::Transaction& transaction) -> absl::Status {
    GRAPHDB_ASSIGN_OR_RETURN(const auto read, transaction.Query("MATCH (t:Tally) RETURN t.v"));
    const int64_t next = read.rows.at(0).values(0).int_value() + 1;
    return transaction.Query("MATCH (t:Tally) SET t.v = " + std::to_string(next)).status();
  };
  const auto work = [&](bool kills) {
    client::Client client({.addresses = cluster_->client_addresses()}, cluster_->transport());
    for (int round = 0; round < 20; ++round) {
      if (kills && round == 5) cluster_->Kill(0);
      EXPECT_EQ(client.Transact(increment), absl::OkStatus());
    }
  };
  std::thread first(work, false);
  std::thread second(work, false);
  work(true);
  first.join();
  second.join();
  EXPECT_EQ(Number("MATCH (t:Tally) RETURN t.v", 1), 60);
}

TEST_F(TransactionsTest, ForwardedIncrementsCountOnceWhileTheirLeaderIsKilled) {
  constexpr int kKeys = 12;
  ASSERT_NO_FATAL_FAILURE(Start(3));
  client::Client client = ClientOf(1);
  ASSERT_EQ(
      client.Query("CREATE CONSTRAINT FOR (c:Counter) REQUIRE c.k IS UNIQUE", {}, false).status(),
      absl::OkStatus());
  int rounds = 0;
  const auto increment_all = [&] {
    ++rounds;
    for (int key = 0; key < kKeys; ++key) {
      const auto result = client.Query("MERGE (c:Counter {k: " + std::to_string(key) +
                                           "}) SET c.v = coalesce(c.v, 0) + 1 RETURN c.v",
                                       {}, false);
      ASSERT_EQ(result.status(), absl::OkStatus());
      ASSERT_EQ(result->rows.at(0).values(0).int_value(), rounds);
    }
  };
  while (cluster_->Metric(1, "graphdb_writes_forwarded_total") < 2 * kKeys) {
    ASSERT_LT(rounds, 2'000) << "no write is forwarded";
    ASSERT_NO_FATAL_FAILURE(increment_all());
  }
  // A result that is too large to be kept for a retry arrives nevertheless.
  for (int key = 0; key < kKeys; ++key) {
    const auto large = client.Query(
        "MATCH (c:Counter {k: " + std::to_string(key) + "}) SET c.w = 1 RETURN range(1, 700000)",
        {}, false);
    ASSERT_EQ(large.status(), absl::OkStatus());
    ASSERT_EQ(large->rows.at(0).values(0).list_value().items_size(), 700'000);
  }
  const std::jthread killer([this] { cluster_->Kill(0); });
  for (int round = 0; round < 10; ++round) ASSERT_NO_FATAL_FAILURE(increment_all());
  EXPECT_EQ(Number("MATCH (c:Counter) RETURN sum(c.v)", 2), kKeys * rounds);
}

TEST_F(TransactionsTest, ContendedIncrementsAllCommit) {
  constexpr int kClients = 24;
  ASSERT_NO_FATAL_FAILURE(Start(3));
  ASSERT_EQ(Number("CREATE (t:Tally {v: 0}) RETURN t.v"), 0);
  std::vector<std::thread> threads;
  threads.reserve(kClients);
  for (int i = 0; i < kClients; ++i) {
    threads.emplace_back([this, i] {
      client::Client client = ClientOf(i % 3);
      for (int round = 0; round < 2; ++round) {
        EXPECT_EQ(client.Query("MATCH (t:Tally) SET t.v = t.v + 1", {}, false).status(),
                  absl::OkStatus());
      }
      EXPECT_EQ(client.stats().conflicts, 0u) << "the server retries conflicts by itself";
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(Number("MATCH (t:Tally) RETURN t.v"), 2 * kClients);
}

}  // namespace
}  // namespace graphdb::prod
