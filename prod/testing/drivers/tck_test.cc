// openCypher's TCK over Bolt, through the official driver, against a cluster of real processes.
// The cases that define procedures need a server that knows them, which runs in this process.
#include <google/protobuf/util/json_util.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cstdlib>
#include <fstream>
#include <future>
#include <thread>

#include "absl/strings/str_cat.h"
#include "prod/server/server.h"
#include "prod/testing/fresh_folder.h"
#include "prod/testing/test_cluster.h"
#include "tools/tck/suite.h"

namespace graphdb::prod {
namespace {

constexpr char kProcedureFeatures[] = "clauses/call";

class DriverBackend final : public cypher::ClientBackend {
 public:
  void Connect(const std::string& url, const std::string& folder) {
    const std::string drivers = std::getenv("GRAPHDB_DRIVERS");
    const std::string requests = folder + "/requests";
    const std::string responses = folder + "/responses";
    ASSERT_EQ(mkfifo(requests.c_str(), 0600) + mkfifo(responses.c_str(), 0600), 0);
    bridge_.emplace(
        ProcessOptions{.argv = {drivers + "/node", "prod/testing/drivers/tck_bridge.mjs", url,
                                requests, responses},
                       .out = "",
                       .err = folder + "/bridge.log",
                       .env = {"GRAPHDB_DRIVERS=" + drivers}});
    requests_.open(requests);
    responses_.open(responses);
  }

 private:
  v1::ClientResponse Send(const v1::QueryRequest& query) override {
    std::string line;
    EXPECT_TRUE(google::protobuf::util::MessageToJsonString(query, &line).ok());
    requests_ << line << std::endl;
    std::getline(responses_, line);
    v1::ClientResponse response;
    EXPECT_TRUE(google::protobuf::util::JsonStringToMessage(line, &response).ok()) << line;
    return response;
  }

  std::optional<ChildProcess> bridge_;
  std::ofstream requests_;
  std::ifstream responses_;
};

void ExpectAllPass(DriverBackend& backend, const cypher::TckOptions& options) {
  const cypher::TckOutcome outcome = RunTck(backend, options);
  if (!outcome.found) GTEST_SKIP() << "no TCK";
  for (const std::string& failure : outcome.failures) ADD_FAILURE() << failure;
  EXPECT_GT(outcome.passed, 0);
}

class BoltTckTest : public ::testing::Test {
 protected:
  void SetUp() override {
    if (std::getenv("GRAPHDB_DRIVERS") == nullptr) GTEST_SKIP() << "skipped: run tools/test";
  }

  const ReservedPorts ports_{3};
};

TEST_F(BoltTckTest, OnThreeNodes) {
  const std::string folder = FreshFolder();
  TestCluster cluster({.program = RunfilePath("prod/server/graphdb"), .folder = folder});
  for (int node = 0; node < cluster.size(); ++node) {
    cluster.EditConfig(
        node, "grpc:", absl::StrCat("bolt:\n  listen_addr: ", ports_.address(node), "\ngrpc:"));
  }
  cluster.StartAll();
  ASSERT_EQ(cluster.WaitHealthy(Duration::Seconds(60)), absl::OkStatus());
  DriverBackend backend;
  backend.Connect("neo4j://" + ports_.address(0), folder);
  // The large graphs come last, because every later scan would pass their deleted nodes.
  ExpectAllPass(backend, {.except = {kProcedureFeatures, "Create4", "Return6"}});
  ExpectAllPass(backend, {.only = "Create4"});
  ExpectAllPass(backend, {.only = "Return6"});
}

TEST_F(BoltTckTest, Procedures) {
  const std::string folder = FreshFolder();
  const absl::StatusOr<config::Config> config =
      config::ParseConfig(absl::StrCat("node_id: n\ngrpc:\n  listen_addr: ", ports_.address(0),
                                       "\nbolt:\n  listen_addr: ", ports_.address(1),
                                       "\nstorage:\n  data_dir: ", folder,
                                       "/data\nmetrics:\n  listen_addr: ", ports_.address(2), "\n"),
                          "config.yaml");
  ASSERT_EQ(config.status(), absl::OkStatus());
  // The server runs until the process ends.
  static auto* const backend = new DriverBackend;
  std::promise<absl::Status> started;
  std::thread([&started, config = *config] {
    const auto server = Server::Start(config, {}, backend->procedures());
    started.set_value(server.status());
    if (server.ok()) (*server)->Run();
  }).detach();
  ASSERT_EQ(started.get_future().get(), absl::OkStatus());
  backend->Connect("bolt://" + ports_.address(1), folder);
  for (int i = 0; i < 100 && !backend->State().ok(); ++i) usleep(100'000);
  ExpectAllPass(*backend, {.only = kProcedureFeatures});
}

}  // namespace
}  // namespace graphdb::prod

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  const int status = RUN_ALL_TESTS();
  std::fflush(nullptr);
  std::_Exit(status);
}
