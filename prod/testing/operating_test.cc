// Runs the operating commands of graphdb-cli against real servers and checks their effect.
#include <chrono>
#include <csignal>
#include <future>
#include <set>
#include <thread>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "httplib.h"
#include "nlohmann/json.hpp"
#include "prod/testing/fresh_folder.h"
#include "prod/testing/test_cluster.h"

namespace graphdb::prod {
namespace {

using Json = nlohmann::json;
using ::testing::HasSubstr;
using ::testing::Not;

class OperatingTest : public ::testing::Test {
 protected:
  void Make(TestClusterOptions options) {
    options.program = RunfilePath("prod/server/graphdb");
    options.folder = folder_;
    cluster_ = std::make_unique<TestCluster>(options);
  }

  void Start(int nodes) {
    Make({.program = "", .folder = "", .nodes = nodes, .shards = 3});
    cluster_->StartAll();
    ASSERT_TRUE(cluster_->WaitHealthy(Duration::Seconds(60)).ok()) << cluster_->log(0);
  }

  std::vector<std::string> Line(std::vector<std::string> args) const {
    args.insert(args.begin(), {cli_, "--address", cluster_->client_address(0)});
    return args;
  }

  Finished Cli(const std::vector<std::string>& args, int code = 0) {
    Finished run = RunProgram(Line(args), folder_);
    EXPECT_EQ(run.code, code) << args[0] << "\n" << run.out << run.err;
    return run;
  }

  Json CliJson(std::vector<std::string> args, int code = 0) {
    args.emplace_back("--format=json");
    return Json::parse(Cli(args, code).out);
  }

  static bool Eventually(const std::function<bool()>& condition) {
    for (int i = 0; i < 300 && !condition(); ++i) {
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    return condition();
  }

  // Runs the command that a failed `exec` printed on its last line.
  Finished RunAdvice(const std::string& err) {
    const size_t at = err.rfind("  graphdb-cli ");
    EXPECT_NE(at, std::string::npos) << err;
    return RunProgram({"/bin/bash", "-c", cli_ + err.substr(at + 13)}, folder_);
  }

  const std::string folder_ = FreshFolder();
  const std::string cli_ = RunfilePath("prod/cli/graphdb-cli");
  std::unique_ptr<TestCluster> cluster_;
};

TEST_F(OperatingTest, ValidationCoversEveryReplicaAndNamesAMissingNode) {
  ASSERT_NO_FATAL_FAILURE(Start(3));
  Cli({"exec", "UNWIND range(1, 20) AS i CREATE (:A)-[:R]->(:B)"});
  const Json valid = CliJson({"shard", "validate"});
  EXPECT_EQ(valid["valid"], true);
  EXPECT_EQ(valid["edges"], 20);
  for (const Json& shard : valid["shards"]) EXPECT_EQ(shard["equal_replicas"], 3);
  EXPECT_EQ(CliJson({"shard", "map", "validate"})["nodes_checked"].size(), 3u);
  EXPECT_THAT(Cli({"shard", "map"}).out, HasSubstr("Slots"));
  cluster_->Kill(2);
  EXPECT_THAT(Cli({"shard", "validate"}, 3).out, HasSubstr("Not checked: shard 0 on node3"));
  EXPECT_THAT(Cli({"shard", "map", "validate"}, 3).out, HasSubstr("Not checked: node3"));
  EXPECT_THAT(Cli({"raft", "snapshot"}, 3).err, HasSubstr("log of node3 was not compacted"));
}

TEST_F(OperatingTest, RaftSnapshotShortensTheLogAndLosesNothing) {
  ASSERT_NO_FATAL_FAILURE(Start(0));
  client::Client client({.addresses = cluster_->client_addresses()}, cluster_->transport());
  for (int i = 0; i < 1200; ++i) ASSERT_TRUE(client.Query("CREATE ()", {}, false).ok());
  const auto entries = [this] {
    const Json stats = CliJson({"raft", "stats"});
    int sum = 0;
    for (const Json& group : stats["groups"]) {
      sum += group["last_index"].get<int>() - group["first_index"].get<int>();
    }
    return sum;
  };
  const int before = entries();
  Cli({"raft", "snapshot"});
  EXPECT_LT(entries(), before);
  cluster_->Kill(0);
  cluster_->Start(0);
  ASSERT_TRUE(cluster_->WaitHealthy(Duration::Seconds(60)).ok());
  EXPECT_EQ(CliJson({"stats"})["nodes"], 1200);
}

TEST_F(OperatingTest, MetricsCountRequestsAndElections) {
  ASSERT_NO_FATAL_FAILURE(Start(3));
  const auto total = [this](int code) {
    return CliJson({"metrics", "--interval=0.1"}, code)["since_start"]["total"];
  };
  Cli({"exec", "CREATE (:A)-[:R]->(:B)"});
  Cli({"exec", "RETURN 1"});
  Cli({"query", "MATCH (:A)-->(b) RETURN b"});
  const Json before = total(0);
  EXPECT_EQ(before["writes"]["count"], 1);
  EXPECT_EQ(before["reads"]["count"], 2);
  EXPECT_GT(before["writes"]["p99_ms"], 0);
  const Json idle = CliJson({"metrics", "--watch", "--count=1", "--interval=0.1"});
  EXPECT_EQ(idle["interval"]["total"]["writes"]["count"], 0);
  cluster_->Kill(1);
  Cli({"stats"});  // returns when every shard has a leader again
  EXPECT_GT(total(3)["elections"], before["elections"]);
  cluster_->Start(1);
  ASSERT_TRUE(cluster_->WaitHealthy(Duration::Seconds(60)).ok());
  const Json nodes = CliJson({"metrics", "--interval=0.1"})["since_start"]["nodes"];
  EXPECT_LT(nodes[1]["elections"], nodes[0]["elections"]) << "counted from its restart";
}

TEST_F(OperatingTest, LogsAreMergedAndFollowedAcrossARestart) {
  ASSERT_NO_FATAL_FAILURE(Start(3));
  std::set<std::string> nodes;
  std::string time;
  for (const Json& line : CliJson({"logs", "--since=1h"})) {
    nodes.insert(line["node"].get<std::string>());
    EXPECT_GE(line["time"].get<std::string>(), time);
    time = line["time"];
  }
  EXPECT_EQ(nodes.size(), 3u);
  EXPECT_THAT(Cli({"logs", "--level=warning"}).out, Not(HasSubstr("Z info ")));
  EXPECT_EQ(Cli({"logs", "--since=2999-01-01T00:00:00Z"}).out, "");

  const std::string out = folder_ + "/follow.out";
  const ChildProcess follower({Line({"logs", "--follow"}), out, folder_ + "/follow.err"});
  const auto count = [&](const std::string& text) {
    return std::vector<std::string>(absl::StrSplit(ReadWholeFile(out), text)).size() - 1;
  };
  ASSERT_TRUE(Eventually([&] { return count("node1 server: listening") == 1; }));
  cluster_->Kill(0);  // the node that the follower is connected to
  EXPECT_TRUE(Eventually([&] { return count("node2 rpc: lost the connection to node1") > 0; }));
  cluster_->Start(0);
  EXPECT_TRUE(Eventually([&] { return count("node1 server: listening") == 2; }));
  EXPECT_EQ(count("node2 server: listening"), 1u) << "no line is printed twice";
}

TEST_F(OperatingTest, ConnectivityWorksBeforeTheClusterHasFormed) {
  Make({});
  cluster_->EditConfig(0, "bootstrap: true", "bootstrap: false");
  // node2 cannot reach the Raft port of node1, so its answers do not reach node1 either.
  const ReservedPorts closed(1);
  cluster_->EditConfig(1, "node1: " + cluster_->raft_address(0), "node1: " + closed.address(0));
  for (const int node : {0, 1}) cluster_->Start(node);
  ASSERT_TRUE(Eventually([&] {
    return absl::StrContains(cluster_->log(0), "listening") &&
           absl::StrContains(cluster_->log(1), "listening");
  }));
  const Json result = CliJson({"cluster", "connectivity"}, 1);
  std::set<std::string> working;
  for (const Json& link : result["links"]) {
    if (link["ok"] == false) continue;
    working.insert(absl::StrCat(link["from"].get<std::string>(), ">", link["to"].get<std::string>(),
                                " ", link["port"].get<std::string>()));
  }
  EXPECT_THAT(working, ::testing::ElementsAre("node1>node2 client", "node1>node2 raft",
                                              "node2>node1 client"));
  EXPECT_EQ(result["links"].size(), 8u);
  EXPECT_EQ(result["not_checked"][0]["node"], "node3");
}

TEST_F(OperatingTest, ConnectivityReportsLatencyAndCertificates) {
  const std::string crt = folder_ + "/node.crt";
  const std::string key = folder_ + "/node.key";
  ASSERT_EQ(RunProgram({"/usr/bin/openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes",
                        "-days", "10", "-subj", "/CN=test", "-addext",
                        "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", crt},
                       folder_)
                .code,
            0);
  const std::string tls =
      absl::StrCat("  tls: {enabled: true, cert_file: ", crt, ", key_file: ", key);
  Make({.program = "",
        .folder = "",
        .shards = 1,
        .grpc_more = tls + "}\n",
        .raft_more = tls + ", ca_file: " + crt + "}\n"});
  cluster_->StartAll();
  Cli({"cluster", "status", "--wait-healthy", "--ca-file", crt});
  const Json result = CliJson({"cluster", "connectivity", "--ca-file", crt});
  EXPECT_EQ(result["links"].size(), 12u);
  for (const Json& link : result["links"]) EXPECT_GT(link["latency_ms"], 0);
  EXPECT_EQ(result["certificates"].size(), 9u);
  for (const Json& certificate : result["certificates"]) EXPECT_EQ(certificate["days_left"], 9);

  const std::vector<std::string> env = {"XDG_CONFIG_HOME=" + folder_};
  EXPECT_EQ(RunProgram(Line({"context", "set", "new", "--ca-file", crt}), folder_, env).code, 0);
  EXPECT_THAT(RunProgram({cli_, "cluster", "connectivity", "--cluster=new"}, folder_, env).out,
              HasSubstr("expires soon"));
}

TEST_F(OperatingTest, AWriteWithAnUnknownOutcomeIsAppliedExactlyOnce) {
  ASSERT_NO_FATAL_FAILURE(Start(3));
  Cli({"exec", "CREATE (:Tally {v: 0})"});
  for (const int node : {1, 2}) cluster_->process(node)->Signal(SIGSTOP);
  auto exec = std::async(std::launch::async, [this] {
    return Cli({"exec", "--timeout=5", "--param", "by=1",
                "MATCH (t:Tally)\nSET t.v = t.v + $by, t.s = 'x'\n"
                "RETURN t.v, reduce(m = 1, j IN range(1, 40) | {a: m}) AS deep"},
               4);
  });
  // The gateway would report that the write had no effect, so it has to fall silent as well.
  EXPECT_TRUE(Eventually([this] {
    const httplib::Result page = httplib::Client(cluster_->metrics_address(0)).Get("/metrics");
    return page && absl::StrContains(page->body, "\ngraphdb_requests_running 1");
  }));
  cluster_->process(0)->Signal(SIGSTOP);
  const Finished unknown = exec.get();
  for (const int node : {0, 1, 2}) cluster_->process(node)->Signal(SIGCONT);
  for (int i = 0; i < 2; ++i) {
    const Finished settled = RunAdvice(unknown.err);
    EXPECT_EQ(settled.code, 0) << settled.err;
    EXPECT_THAT(settled.out, HasSubstr("properties set: 2"));
  }
  EXPECT_EQ(CliJson({"query", "MATCH (t:Tally) RETURN t.v"})["rows"][0][0], 1);
}

TEST_F(OperatingTest, DeepValuesArrive) {
  ASSERT_NO_FATAL_FAILURE(Start(0));
  const Json rows = CliJson({"query",
                             "UNWIND range(1, 1000) AS i RETURN i, CASE i WHEN 999 THEN "
                             "reduce(m = 7, j IN range(1, 490) | {a: m}) END"})["rows"];
  ASSERT_EQ(rows.size(), 1000u);
  const Json* value = &rows[998][1];
  for (int i = 0; i < 490; ++i) value = &value->at("a");
  EXPECT_EQ(*value, 7);
  const auto lists = [](size_t n) {
    return "p=" + std::string(n, '[') + "1" + std::string(n, ']');
  };
  Cli({"query", "RETURN $p", "--param", lists(48)});
  EXPECT_THAT(Cli({"query", "RETURN $p", "--param", lists(49)}, 2).err,
              HasSubstr("--param p: the value is nested too deeply"));
}

TEST_F(OperatingTest, ErrorsNameTheirCauseAndNothingReachesTheTerminalRaw) {
  ASSERT_NO_FATAL_FAILURE(Start(1));
  EXPECT_THAT(RunProgram({cli_, "--address", cluster_->raft_address(0), "stats"}, folder_).err,
              HasSubstr("it may be the Raft port"));
  std::string name;
  for (int i = 0; i < 1500; ++i) name += "é";
  const std::string error = Cli({"query", "RETURN `" + name + "`"}, 1).err;
  EXPECT_THAT(error, HasSubstr("bytes omitted"));
  EXPECT_THAT(error, HasSubstr("UndefinedVariable"));
  const std::string table =
      Cli({"exec", "CREATE (n:`L\x1b[2J` {`k\n`: '\xc2\x9b'}) RETURN n AS `c\x1b\n`"}).out;
  EXPECT_THAT(table, HasSubstr("c\\u001b\\n\n"));
  EXPECT_THAT(table, HasSubstr(":`L\\u001b[2J` {`k\\n`: '\\u009b'})"));
  EXPECT_THAT(Cli({"query", "RETURN `a\x1b`"}, 1).err, Not(HasSubstr("\x1b")));
}

}  // namespace
}  // namespace graphdb::prod
