// How long graphdb-cli gives a node for an answer, as the node is told.
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "prod/env/system_clock.h"
#include "prod/rpc/client_service.h"
#include "prod/rpc/errors.h"
#include "prod/testing/fresh_folder.h"
#include "prod/testing/loopback.h"
#include "prod/testing/process.h"

namespace graphdb::prod {
namespace {

// A node that refuses everything, and notes how long it had for it.
class AnswerTimeTest : public ::testing::Test {
 protected:
  AnswerTimeTest() : ports_(1), loop_(&clock_) {
    ClientService::Options options;
    options.listen_address = ports_.address(0);
    options.loop = &loop_;
    options.handler = [this](v1::ClientRequest request, ClientService::Reply reply,
                             ClientService::Backlog) {
      given_ms_ = request.timeout_ms();
      v1::ClientResponse response;
      response.set_last(true);
      *response.mutable_error() =
          MakeError(absl::StatusCode::kInvalidArgument, v1::SEMANTIC, "refused");
      reply(std::move(response));
    };
    auto started = ClientService::Start(std::move(options));
    EXPECT_TRUE(started.ok()) << started.status();
    service_ = *std::move(started);
    thread_ = std::thread([this] { loop_.Run(); });
  }
  ~AnswerTimeTest() override {
    loop_.Stop();
    thread_.join();
    loop_.DropAll();
    service_.reset();
  }

  uint32_t GivenSeconds(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(),
                     {RunfilePath("prod/cli/graphdb-cli"), "--address", ports_.address(0)});
    given_ms_ = 0;
    const Finished run = RunProgram(std::move(arguments), folder_);
    EXPECT_EQ(run.code, 1) << run.err;
    return (given_ms_ + 999) / 1000;
  }

  const std::string folder_ = FreshFolder();
  const ReservedPorts ports_;
  SystemClock clock_;
  QueueLoop loop_;
  uint32_t given_ms_ = 0;  // read after the call has ended
  std::unique_ptr<ClientService> service_;
  std::thread thread_;
};

TEST_F(AnswerTimeTest, CommandsThatReadTheWholeGraphHaveThirtyDays) {
  const std::string file = folder_ + "/graph.json";
  EXPECT_EQ(GivenSeconds({"cluster", "status"}), 30u);
  EXPECT_EQ(GivenSeconds({"stats"}), 30u * 24 * 3600);
  EXPECT_EQ(GivenSeconds({"snapshot", "create", file}), 30u * 24 * 3600);
  EXPECT_EQ(GivenSeconds({"snapshot", "create", file, "--timeout", "20"}), 20u);
}

}  // namespace
}  // namespace graphdb::prod
