// Heavy statements on real servers: they cause no election, stay within the memory budget, and stop
// when they are told to, while other clients keep writing.
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <functional>
#include <future>
#include <thread>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/rpc/errors.h"
#include "prod/testing/counting_clients.h"
#include "prod/testing/fresh_folder.h"
#include "prod/testing/test_cluster.h"

namespace graphdb::prod {
namespace {

using ::testing::HasSubstr;

constexpr double kMiB = 1 << 20;
constexpr double kBudget = 48 * kMiB;
constexpr char kCompleteGraph[] =
    "UNWIND range(1, 14) AS i CREATE (k:K {i: i}) WITH collect(k) AS ks "
    "UNWIND ks AS a UNWIND ks AS b WITH a, b WHERE a <> b CREATE (a)-[:E]->(b)";
constexpr char kDense[] = "MATCH (a:K {i: 1})-[*]->(b) RETURN count(*)";

class HeavyWorkTest : public ::testing::Test {
 protected:
  void Start(int nodes, absl::string_view more_query_keys = "") {
    cluster_ = std::make_unique<TestCluster>(
        TestClusterOptions{.program = RunfilePath("prod/server/graphdb"),
                           .folder = folder_,
                           .nodes = nodes,
                           .shards = 3});
    for (int node = 0; node < cluster_->size(); ++node) {
      cluster_->EditConfig(
          node, "\nmetrics:",
          absl::StrCat("\nquery: {memory_budget: 48MiB", more_query_keys, "}\nmetrics:"));
    }
    cluster_->StartAll();
    ASSERT_TRUE(cluster_->WaitHealthy(Duration::Seconds(60)).ok()) << cluster_->log(0);
  }

  absl::StatusOr<client::QueryResult> Run(const std::string& text, int node = 0,
                                          Duration timeout = Duration::Seconds(120)) {
    client::Client client({.addresses = {cluster_->client_address(node)}, .timeout = timeout},
                          cluster_->transport());
    return client.Query(text, {}, /*read_only=*/false);
  }
  int64_t Number(const std::string& text) {
    const absl::StatusOr<client::QueryResult> result = Run(text);
    EXPECT_TRUE(result.ok()) << text << ": " << result.status();
    return result.ok() ? result->rows.at(0).values(0).int_value() : -1;
  }

  double Metric(const std::string& name, int node = 0) {
    const std::optional<double> value = cluster_->Metric(node, name);
    EXPECT_TRUE(value.has_value()) << name;
    return value.value_or(-1);
  }
  double PeakResidentBytes() {
    const std::string status =
        ReadWholeFile(absl::StrCat("/proc/", cluster_->process(0)->pid(), "/status"));
    return std::stod(status.substr(status.find("VmHWM:") + 6)) * 1024;
  }
  void ExpectPeakBelow(double bytes) {
    // AddressSanitizer pads every block, and holds back those that are freed.
    if (std::getenv("GRAPHDB_SANITIZED") != nullptr) return;
    EXPECT_LT(PeakResidentBytes(), bytes);
  }

  // The id of the running statement with this text and status, as another node sees it.
  std::string AwaitStatement(const std::string& text, const std::string& status, int node = 0) {
    std::string id;
    Eventually([&] {
      const absl::StatusOr<client::QueryResult> shown =
          Run("SHOW TRANSACTIONS YIELD transactionId, currentQuery, status", node);
      EXPECT_TRUE(shown.ok()) << shown.status();
      for (const v1::Row& row : shown.ok() ? shown->rows : std::vector<v1::Row>()) {
        if (row.values(1).string_value() == text && row.values(2).string_value() == status) {
          id = row.values(0).string_value();
        }
      }
      return !shown.ok() || !id.empty();
    });
    EXPECT_NE(id, "") << text;
    return id;
  }

  static bool Eventually(const std::function<bool()>& condition) {
    for (int i = 0; i < 1200; ++i) {
      if (condition()) return true;
      std::this_thread::sleep_for(std::chrono::milliseconds(50));
    }
    return false;
  }

  const std::string folder_ = FreshFolder();
  std::unique_ptr<TestCluster> cluster_;
};

TEST_F(HeavyWorkTest, HeavyStatementsCauseNoElectionWhileWritesContinue) {
  ASSERT_NO_FATAL_FAILURE(Start(3));
  ASSERT_TRUE(Run(kCompleteGraph).ok());
  ASSERT_TRUE(Run("CREATE (:Hub)").ok());
  for (int i = 0; i < 10; ++i) {
    ASSERT_TRUE(
        Run("MATCH (h:Hub), (k:K {i: 2}) UNWIND range(1, 2000) AS i CREATE (h)-[:S]->(k)").ok());
  }
  ASSERT_TRUE(cluster_->WaitHealthy(Duration::Seconds(60)).ok());
  CountingClients writers(cluster_->client_addresses());
  ASSERT_TRUE(writers.AwaitRounds(1).ok());
  const double elections = Metric("graphdb_raft_elections_total");
  const double resident = PeakResidentBytes();

  // These two never end by themselves.
  for (const std::string text :
       {kDense,
        "MATCH (h:Hub)-[r]->(), (h)-[s]->(), (h)-[t]->() WHERE id(r) % 5 + "
        "id(s) % 5 < id(t) % 7 RETURN count(*)"}) {
    auto endless = std::async(std::launch::async, [&] { return Run(text).status(); });
    const std::string id = AwaitStatement(text, "Running", 1);
    EXPECT_TRUE(writers.AwaitRounds(3).ok());
    EXPECT_TRUE(Run("TERMINATE TRANSACTION '" + id + "'", 2).ok());
    EXPECT_EQ(ToErrorInfo(endless.get()).reason(), v1::TERMINATED) << text;
  }
  const std::string tuples =
      "MATCH (a:K), (b:K), (c:K), (d:K), (e:K), (f:K), (g:K) "
      "WITH [a.i, b.i, c.i, d.i, e.i, f.i, g.i] AS t ";
  const std::string paths = "MATCH p = (a:K {i: 1})-[*]->(b) RETURN size(collect(p))";
  for (const std::string& text : {paths, tuples + "RETURN size(collect(t))"}) {
    EXPECT_THAT(Run(text).status().ToString(), HasSubstr("query.memory_budget")) << text;
  }
  // The set of distinct values spills to disk, so only the timeout ends this one.
  const std::string spills = tuples + "RETURN count(DISTINCT t)";
  EXPECT_EQ(ToErrorInfo(Run(spills, 0, Duration::Seconds(10)).status()).reason(), v1::TIMED_OUT);
  EXPECT_EQ(Number("MATCH (:Hub)-[r]->(k) RETURN sum(k.i)"), 40'000);
  EXPECT_EQ(ToErrorInfo(Run(kDense, 0, Duration::Seconds(3)).status()).reason(), v1::TIMED_OUT);

  writers.Stop();
  EXPECT_TRUE(writers.CheckStored(cluster_->client_address(0)).ok());
  EXPECT_TRUE(Eventually([&] { return Metric("graphdb_query_memory_bytes") == 0; }));
  EXPECT_EQ(Metric("graphdb_raft_elections_total"), elections);
  EXPECT_LE(Metric("graphdb_query_memory_peak_bytes"), kBudget);
  ExpectPeakBelow(resident + (2 * kBudget));
  EXPECT_THAT(cluster_->log(0), HasSubstr(absl::StrCat("TIMED_OUT: ", kDense)));
}

TEST_F(HeavyWorkTest, LongExpressionsShareTheWorkersAndStop) {
  ASSERT_NO_FATAL_FAILURE(Start(1, ", worker_threads: 1"));
  // Each would take many minutes.
  const std::string loops =
      "size([i IN range(1, 50000) WHERE any(j IN range(1, 50000) WHERE (i * j) % 7 = 9)])";
  const std::vector<std::string> texts = {
      "RETURN " + loops,
      "RETURN 1 LIMIT " + loops,
      "CREATE (:Never {n: " + loops + "})",
      "WITH apoc.text.repeat('ab', 150000) AS t RETURN apoc.text.distance(t, 'c' + t)",
      "UNWIND range(1, 9223372036854775807) AS i RETURN sum(i % 2)",
      "CALL apoc.util.sleep(600000)"};
  std::vector<std::future<absl::Status>> endless;
  std::vector<std::string> ids;
  for (const std::string& text : texts) {
    endless.push_back(std::async(std::launch::async, [this, text] { return Run(text).status(); }));
    ids.push_back(AwaitStatement(text, "Running"));
  }

  EXPECT_TRUE(Run("UNWIND range(1, 5000) AS i CREATE (:N {i: i})").ok());
  EXPECT_EQ(Number("MATCH (n:N) RETURN sum(n.i)"), 12'502'500);
  EXPECT_EQ(Number("RETURN size(reduce(l = [], i IN range(1, 50000) | l + [i]))"), 50'000);
  // The shards leave this condition to the gateway.
  const std::string on_shards =
      "MATCH (n:N) WHERE any(i IN range(1, 9000) WHERE any(j IN range(1, 9000) WHERE i * j = "
      "-n.i)) "
      "RETURN count(n)";
  for (const std::string& text : {texts[0], on_shards}) {
    EXPECT_EQ(ToErrorInfo(Run(text, 0, Duration::Seconds(1)).status()).reason(), v1::TIMED_OUT);
  }
  for (size_t i = 0; i < texts.size(); ++i) {
    EXPECT_TRUE(Run("TERMINATE TRANSACTION '" + ids[i] + "'").ok());
    EXPECT_EQ(ToErrorInfo(endless[i].get()).reason(), v1::TERMINATED) << texts[i];
  }
  EXPECT_TRUE(Eventually([&] { return Metric("graphdb_query_memory_bytes") == 0; }));
  EXPECT_EQ(Number("MATCH (n:Never) RETURN count(n)"), 0);
}

TEST_F(HeavyWorkTest, ASlowReaderOfALargeResultKeepsMemoryFlat) {
  ASSERT_NO_FATAL_FAILURE(Start(0));
  const double resident = PeakResidentBytes();
  constexpr int kRows = 200'000;  // of 1 kB each
  v1::ClientRequest request;
  request.mutable_query()->set_text(absl::StrCat("UNWIND range(1, ", kRows, ") AS i RETURN '",
                                                 std::string(900, 'x'), "' + toString(i)"));
  int rows = 0;
  const client::Attempt attempt = cluster_->transport()->Call(
      cluster_->client_address(0), request, Duration::Seconds(120),
      [&](const v1::ClientResponse& response) {
        if (rows == 0) AwaitStatement(request.query().text(), "Waiting for the client");
        rows += response.rows().rows_size();
        return true;
      });
  EXPECT_EQ(attempt.error.code(), 0) << attempt.error.message();
  EXPECT_EQ(rows, kRows);
  ExpectPeakBelow(resident + kBudget);
}

TEST_F(HeavyWorkTest, CtrlCStopsAWriteAndSaysSo) {
  ASSERT_NO_FATAL_FAILURE(Start(0));
  ASSERT_TRUE(Run(kCompleteGraph).ok());
  const std::string text = absl::StrCat("CREATE (:Trace) WITH 1 AS x ", kDense);
  const std::string err = folder_ + "/cli.err";
  ChildProcess cli({.argv = {RunfilePath("prod/cli/graphdb-cli"), "--address",
                             cluster_->client_address(0), "exec", text},
                    .out = "",
                    .err = err});
  AwaitStatement(text, "Running");
  cli.Signal(SIGINT);
  EXPECT_EQ(cli.Wait(Duration::Seconds(60)), 128 + SIGINT);
  EXPECT_THAT(ReadWholeFile(err), HasSubstr("nothing of it was committed"));
  EXPECT_TRUE(Eventually([&] { return Metric("graphdb_requests_running") == 0; }));
  EXPECT_EQ(Number("MATCH (t:Trace) RETURN count(t)"), 0);
}

TEST_F(HeavyWorkTest, ManyIndexedValuesWithOnePrefixAreReadInOrder) {
  ASSERT_NO_FATAL_FAILURE(Start(1));
  ASSERT_TRUE(Run("CREATE INDEX FOR (n:P) ON (n.s)").ok());
  ASSERT_TRUE(Eventually([&] {
    const absl::StatusOr<client::QueryResult> shown = Run("SHOW INDEXES YIELD state");
    return shown.ok() && shown->rows.at(0).values(0).string_value() == "ONLINE";
  }));
  const std::string create = absl::StrCat("UNWIND range(1, 10000) AS i CREATE (:P {s: '",
                                          std::string(100, 'p'), "' + toString(i)})");
  for (int i = 0; i < 11; ++i) ASSERT_TRUE(Run(create).ok());
  EXPECT_EQ(Number("MATCH (n:P) WHERE n.s > '' WITH n ORDER BY n.s SKIP 11 LIMIT 1 "
                   "RETURN toInteger(substring(n.s, 100))"),
            10);
}

}  // namespace
}  // namespace graphdb::prod
