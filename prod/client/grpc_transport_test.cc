// A gRPC server on loopback sends chosen bytes. Only a complete, decodable response is a success.
#include "prod/client/grpc_transport.h"

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/grpcpp.h>

#include <chrono>
#include <future>
#include <thread>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace graphdb::client {
namespace {

using ::testing::HasSubstr;

// Answers each call with one message and a status.
class Reply : public grpc::ServerGenericBidiReactor {
 public:
  Reply(const std::string& bytes, const grpc::Status& status) {
    grpc::Slice slice(bytes);
    buffer_ = grpc::ByteBuffer(&slice, 1);
    StartWriteAndFinish(&buffer_, {}, status);
  }
  void OnDone() override { delete this; }

 private:
  grpc::ByteBuffer buffer_;
};

class GrpcTransportTest : public ::testing::Test, public grpc::CallbackGenericService {
 protected:
  GrpcTransportTest() {
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port_);
    builder.RegisterCallbackGenericService(this);
    server_ = builder.BuildAndStart();
    query_.mutable_query();
    batch_.mutable_batch();
  }

  grpc::ServerGenericBidiReactor* CreateReactor(grpc::GenericCallbackServerContext*) override {
    return new Reply(bytes_, status_);
  }

  Attempt Call(const v1::ClientRequest& request) {
    return MakeGrpcTransport(std::nullopt)
        ->Call("127.0.0.1:" + std::to_string(port_), request, Duration::Seconds(20),
               [this](const v1::ClientResponse& response) {
                 received_ = response.SerializeAsString();
                 return true;
               });
  }

  v1::ClientRequest query_;
  v1::ClientRequest batch_;
  std::string bytes_;
  grpc::Status status_;
  std::string received_;
  int port_ = 0;
  std::unique_ptr<grpc::Server> server_;
};

void Nest(v1::Value* value, int maps) {
  for (int i = 0; i < maps; ++i) value = value->mutable_map_value()->add_entries()->mutable_value();
}

TEST_F(GrpcTransportTest, AStreamWithoutItsLastMessageFails) {
  v1::ClientResponse response;
  response.mutable_rows()->add_rows();
  bytes_ = response.SerializeAsString();
  const Attempt attempt = Call(query_);
  EXPECT_THAT(attempt.error.message(), HasSubstr("ended before its last message"));
  EXPECT_TRUE(attempt.maybe_ran);
}

TEST_F(GrpcTransportTest, AnUndecodableMessageFails) {
  bytes_ = "\x10\x01\x22\x7f";  // last = true, then a field that is cut short
  for (const v1::ClientRequest& request : {query_, batch_}) {
    const Attempt attempt = Call(request);
    EXPECT_THAT(attempt.error.message(), HasSubstr("cannot decode a response"));
    EXPECT_TRUE(attempt.maybe_ran);
  }
  EXPECT_EQ(received_, "");
}

TEST_F(GrpcTransportTest, DeeplyNestedValuesArrive) {
  v1::ClientResponse response;
  response.set_last(true);
  Nest(response.mutable_rows()->add_rows()->add_values(), 540);
  bytes_ = response.SerializeAsString();
  EXPECT_EQ(Call(query_).error.code(), 0);
  EXPECT_EQ(received_, bytes_);
}

TEST_F(GrpcTransportTest, RejectionsWithoutAMessageAreExplained) {
  status_ = grpc::Status(grpc::StatusCode::UNIMPLEMENTED, "");
  EXPECT_THAT(Call(query_).error.message(), HasSubstr("it may be the Raft port"));
  Nest(batch_.mutable_batch()->add_ops()->mutable_append_to_list()->mutable_item(), 40);
  EXPECT_THAT(Call(batch_).error.message(), HasSubstr("nested too deeply"));
}

TEST_F(GrpcTransportTest, ALongErrorOfAnOlderServerArrives) {
  status_ = grpc::Status(grpc::StatusCode::INVALID_ARGUMENT, std::string(10'000, 'x'));
  EXPECT_EQ(Call(query_).error.message(), status_.error_message());
}

TEST_F(GrpcTransportTest, OnlyALaterCallWaitsForANodeThatIsDown) {
  server_.reset();
  const std::string address = "127.0.0.1:" + std::to_string(port_);
  grpc::CallbackGenericService unimplemented;
  std::unique_ptr<grpc::Server> restarted;
  std::promise<void> first_returned;
  std::thread starter([&] {
    first_returned.get_future().wait_for(std::chrono::milliseconds(1200));
    grpc::ServerBuilder builder;
    builder.AddListeningPort(address, grpc::InsecureServerCredentials());
    builder.RegisterCallbackGenericService(&unimplemented);
    restarted = builder.BuildAndStart();
  });
  const std::unique_ptr<Transport> transport = MakeGrpcTransport(std::nullopt);
  const auto call = [&] {
    return transport->Call(address, query_, Duration::Seconds(20),
                           [](const auto&) { return true; });
  };
  const Attempt first = call();
  first_returned.set_value();
  starter.join();
  EXPECT_THAT(first.error.message(), HasSubstr("cannot connect"));
  EXPECT_FALSE(first.maybe_ran);
  EXPECT_THAT(call().error.message(), HasSubstr("it may be the Raft port"));
}

}  // namespace
}  // namespace graphdb::client
