// Goal: GrpcRemote keeps the contract of env::Remote.
// Method: it calls a ClientService whose handler is the test's, on the same event loop.
#include "prod/rpc/grpc_remote.h"

#include <utility>
#include <vector>

#include "core/client/wire.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/env/system_clock.h"
#include "prod/rpc/client_service.h"
#include "prod/rpc/errors.h"
#include "prod/testing/loopback.h"

namespace graphdb::prod {
namespace {

using Method = env::RemoteCall::Method;
using Reply = ClientService::Reply;

v1::ClientResponse Piece(bool last, size_t bytes = 0) {
  v1::ClientResponse response;
  response.set_last(last);
  response.mutable_admin()->mutable_snapshot()->mutable_data()->resize(bytes);
  return response;
}

class GrpcRemoteTest : public ::testing::Test {
 protected:
  GrpcRemoteTest() {
    ClientService::Options options;
    options.listen_address = ports_.address(0);
    options.loop = &loop_;
    options.handler = [this](const v1::ClientRequest&, Reply reply, const ClientService::Backlog&) {
      serve_(std::move(reply));
    };
    service_ = *ClientService::Start(std::move(options));
    call_.address = ports_.address(0);
    call_.timeout = Duration::Seconds(30);
    request_.mutable_admin()->mutable_snapshot();
  }
  ~GrpcRemoteTest() override {
    loop_.DropAll();
    remote_.Stop();
  }

  // Runs the loop until the call has ended.
  void Call() {
    call_.request = request_.SerializeAsString();
    call_.on_response = [this](const std::string& bytes) {
      EXPECT_TRUE(client::DecodeResponse(bytes, &responses_.emplace_back()));
    };
    call_.on_end = [this](absl::Status status, bool sent) {
      status_ = std::move(status);
      sent_ = sent;
      loop_.Stop();
    };
    remote_.Call(std::move(call_));
    EXPECT_FALSE(sent_.has_value()) << "a callback ran inside Call";
    loop_.Run();
  }

  const ReservedPorts ports_{2};
  SystemClock clock_;
  QueueLoop loop_{&clock_};
  std::unique_ptr<ClientService> service_;
  GrpcRemote remote_{{.clock = &clock_, .loop = &loop_, .tls_for = nullptr}};
  std::function<void(Reply)> serve_;
  Reply kept_;
  v1::ClientRequest request_;
  env::RemoteCall call_;
  std::vector<v1::ClientResponse> responses_;
  absl::Status status_;
  std::optional<bool> sent_;
};

TEST_F(GrpcRemoteTest, DeliversLargeResponsesInOrder) {
  serve_ = [](Reply reply) {
    reply(Piece(false, 20u << 20));
    reply(Piece(true, 1));
  };
  Call();
  EXPECT_TRUE(status_.ok()) << status_;
  ASSERT_EQ(responses_.size(), 2u);
  EXPECT_EQ(responses_[0].admin().snapshot().data().size(), 20u << 20);
  EXPECT_TRUE(responses_[1].last());
}

TEST_F(GrpcRemoteTest, AServersErrorIsALastResponse) {
  call_.method = Method::kBatch;
  request_.mutable_batch()->add_ops()->mutable_get_node();
  serve_ = [](Reply reply) {
    v1::ClientResponse response = Piece(true);
    *response.mutable_error() = MakeError(absl::StatusCode::kUnavailable, v1::NOT_LEADER, "no");
    response.mutable_error()->mutable_redirect()->set_kind(v1::Redirect::MOVED);
    reply(response);
  };
  Call();
  EXPECT_TRUE(status_.ok()) << status_;
  ASSERT_EQ(responses_.size(), 1u);
  EXPECT_TRUE(responses_[0].last());
  EXPECT_EQ(responses_[0].error().redirect().kind(), v1::Redirect::MOVED);
}

TEST_F(GrpcRemoteTest, ARefusedConnectionIsNotSent) {
  call_.address = ports_.address(1);
  Call();
  EXPECT_TRUE(absl::IsUnavailable(status_)) << status_;
  EXPECT_EQ(sent_, false);
}

TEST_F(GrpcRemoteTest, AnAddressNeedsAPort) {
  call_.address = "127.0.0.1";
  Call();
  EXPECT_TRUE(absl::IsInvalidArgument(status_)) << status_;
  EXPECT_EQ(sent_, false);
}

TEST_F(GrpcRemoteTest, ABrokenConnectionMayHaveSentIt) {
  serve_ = [this](Reply reply) {
    kept_ = std::move(reply);
    service_.reset();
  };
  Call();
  EXPECT_FALSE(status_.ok());
  EXPECT_EQ(sent_, true);
}

TEST_F(GrpcRemoteTest, ReadsNothingWhileTheBacklogIsLargeAndCancelsWhenItIsUnset) {
  serve_ = [](Reply reply) {
    for (int i = 0; i < 4; ++i) reply(Piece(i == 3));
  };
  int asked = 0;
  call_.backlog = [&]() -> std::optional<size_t> {
    ++asked;
    EXPECT_EQ(responses_.size(), asked <= 5 ? 1u : 2u);
    if (asked > 5) return std::nullopt;
    return env::kRemoteBacklogBytesMax + (asked < 5 ? 1 : 0);
  };
  Call();
  EXPECT_FALSE(status_.ok());
  EXPECT_EQ(responses_.size(), 2u);
}

TEST_F(GrpcRemoteTest, StopDropsARunningCall) {
  serve_ = [this](Reply reply) {
    kept_ = std::move(reply);
    loop_.Stop();
  };
  Call();
  EXPECT_FALSE(sent_.has_value());
}

}  // namespace
}  // namespace graphdb::prod
