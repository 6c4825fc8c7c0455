#include "prod/client/grpc_transport.h"

#include <google/protobuf/io/coded_stream.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/impl/codegen/client_unary_call.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/support/sync_stream.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <mutex>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/client/wire.h"
#include "prod/rpc/errors.h"
#include "prod/rpc/grpc_version.h"
#include "prod/rpc/tls_diagnosis.h"

namespace graphdb::client {
namespace {

// A node that can't be connected to within this is given up for another one.
constexpr Duration kConnectTimeout = Duration::Seconds(2);
// Older servers put error messages of any length into the trailers.
constexpr int kMetadataBytesMax = 16 << 20;
constexpr int kKeepaliveMs = 2'000;
// While the caller is busy with a piece of an answer, gRPC looks at the connection every 5 s
// only: the node's sign of life may lie there for so long.
constexpr int kKeepaliveTimeoutMs = 7'000;

class GrpcTransport : public Transport {
 public:
  explicit GrpcTransport(std::optional<prod::ChannelTls> tls) : tls_(std::move(tls)) {}

  Attempt Call(const std::string& address, const v1::ClientRequest& request, Duration timeout,
               OnResponse on_response) override {
    return CallUnlessCancelled(address, request, timeout, on_response, nullptr);
  }
  Attempt CallUnlessCancelled(const std::string& address, const v1::ClientRequest& request,
                              Duration timeout, OnResponse on_response,
                              Cancellation* cancellation) override;

 private:
  std::shared_ptr<grpc::Channel> ChannelTo(const std::string& address);

  const std::optional<prod::ChannelTls> tls_;
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<grpc::Channel>> channels_;
};

std::chrono::system_clock::time_point DeadlineIn(Duration timeout) {
  return std::chrono::system_clock::now() + std::chrono::milliseconds(timeout.milliseconds());
}

Attempt Ended(const grpc::Status& status) {
  Attempt attempt;
  if (status.ok()) return attempt;
  const std::string details = status.error_details();
  const bool silent = status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED;
  const std::optional<v1::ErrorInfo> info = prod::DecodeErrorDetails(details);
  attempt.said_by_node = info.has_value();
  attempt.maybe_ran = true;
  attempt.error =
      info.has_value()
          ? *info
          : prod::MakeError(static_cast<absl::StatusCode>(status.error_code()), v1::REASON_NONE,
                            silent ? "timed out waiting for a response" : status.error_message());
  return attempt;
}

std::shared_ptr<grpc::Channel> GrpcTransport::ChannelTo(const std::string& address) {
  const std::lock_guard<std::mutex> lock(mutex_);
  std::shared_ptr<grpc::Channel>& channel = channels_[address];
  if (channel == nullptr) {
    grpc::ChannelArguments arguments;
    arguments.SetMaxReceiveMessageSize(-1);
    arguments.SetInt(GRPC_ARG_MAX_METADATA_SIZE, kMetadataBytesMax);
    arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, kKeepaliveMs);
    arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kKeepaliveTimeoutMs);
    arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
    arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 50);
    arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 500);
    channel = grpc::CreateCustomChannel(address, prod::ChannelCredentials(tls_), arguments);
  }
  return channel;
}

Attempt Broken(absl::string_view message) {
  return {.error = prod::MakeError(absl::StatusCode::kInternal, v1::REASON_NONE, message),
          .maybe_ran = true};
}

constexpr char kUndecodable[] = "cannot decode a response from the server";

// Responses are received as bytes, because the generated stub ends a stream silently at a message
// that it cannot parse, and it cannot parse deeply nested values.
bool Decode(grpc::ByteBuffer* buffer, v1::ClientResponse* response) {
  grpc::ProtoBufferReader bytes(buffer);
  google::protobuf::io::CodedInputStream in(&bytes);
  in.SetRecursionLimit(kMessageDepthMax);
  return bytes.status().ok() && response->ParseFromCodedStream(&in) && in.ConsumedEntireMessage();
}

const char* MethodOf(const v1::ClientRequest& request) {
  if (request.has_admin()) return "/graphdb.v1.GraphService/Admin";
  if (request.has_batch()) return "/graphdb.v1.GraphService/Batch";
  if (request.has_begin()) return "/graphdb.v1.GraphService/Begin";
  if (request.has_commit()) return "/graphdb.v1.GraphService/Commit";
  if (request.has_rollback()) return "/graphdb.v1.GraphService/Rollback";
  return "/graphdb.v1.GraphService/Query";
}

Attempt Streamed(grpc::Channel* channel, grpc::ClientContext* context,
                 const v1::ClientRequest& request, Transport::OnResponse on_response) {
  const grpc::internal::RpcMethod method(MethodOf(request),
                                         grpc::internal::RpcMethod::SERVER_STREAMING);
  const std::unique_ptr<grpc::ClientReader<grpc::ByteBuffer>> reader(
      grpc::internal::ClientReaderFactory<grpc::ByteBuffer>::Create(channel, method, context,
                                                                    request));
  grpc::ByteBuffer buffer;
  v1::ClientResponse response;
  std::optional<Attempt> stopped;
  while (reader->Read(&buffer)) {
    if (stopped.has_value()) continue;
    if (!Decode(&buffer, &response)) {
      stopped = Broken(kUndecodable);
    } else if (!on_response(response)) {
      stopped = Attempt{};
    }
    if (stopped.has_value()) context->TryCancel();
  }
  const grpc::Status status = reader->Finish();
  if (stopped.has_value()) return *stopped;
  if (status.ok() && !response.last()) return Broken("the response ended before its last message");
  return Ended(status);
}

Attempt Unary(grpc::Channel* channel, grpc::ClientContext* context,
              const v1::ClientRequest& request, Transport::OnResponse on_response) {
  const grpc::internal::RpcMethod method(MethodOf(request), grpc::internal::RpcMethod::NORMAL_RPC);
  grpc::ByteBuffer buffer;
  const grpc::Status status =
      grpc::internal::BlockingUnaryCall(channel, method, context, request, &buffer);
  if (!status.ok()) return Ended(status);
  v1::ClientResponse response;
  if (!Decode(&buffer, &response)) return Broken(kUndecodable);
  on_response(response);
  return {};
}

// gRPC gives no message when the server lacks the service or cannot parse the request.
void ExplainRejection(const std::string& address, const v1::ClientRequest& request,
                      Attempt* attempt) {
  const auto code = static_cast<absl::StatusCode>(attempt->error.code());
  if (code != absl::StatusCode::kUnimplemented && code != absl::StatusCode::kInternal) return;
  if (!v1::ClientRequest().ParseFromString(request.SerializeAsString())) {
    attempt->maybe_ran = false;
    attempt->error = prod::MakeError(
        absl::StatusCode::kInvalidArgument, v1::SEMANTIC,
        "the server cannot decode the request: a value is nested too deeply (over about 30 maps or "
        "45 lists), or a string is not UTF-8");
  } else if (code == absl::StatusCode::kUnimplemented && request.has_begin()) {
    attempt->error.set_message(
        absl::StrCat(address, " runs a release without transactions of several statements"));
  } else if (code == absl::StatusCode::kUnimplemented) {
    attempt->error.set_message(
        absl::StrCat(address,
                     " is not a GraphDB client port; it may be the Raft port. Use the port of "
                     "grpc.listen_addr (9000 by default)"));
  }
}

// Waits for the end of the channel's present attempt to connect.
bool FailsToConnect(grpc::Channel* channel, std::chrono::system_clock::time_point deadline) {
  for (;;) {  // ends with the deadline
    const grpc_connectivity_state state = channel->GetState(/*try_to_connect=*/true);
    if (state == GRPC_CHANNEL_TRANSIENT_FAILURE) return true;
    if (state == GRPC_CHANNEL_READY || !channel->WaitForStateChange(state, deadline)) return false;
  }
}

Attempt GrpcTransport::CallUnlessCancelled(const std::string& address,
                                           const v1::ClientRequest& request, Duration timeout,
                                           OnResponse on_response, Cancellation* cancellation) {
  const std::shared_ptr<grpc::Channel> channel = ChannelTo(address);
  // What was never connected never ran: worth knowing before a write is sent.
  const auto connect_by = DeadlineIn(std::min(timeout, kConnectTimeout));
  const bool first = channel->GetState(/*try_to_connect=*/false) == GRPC_CHANNEL_IDLE;
  const bool failed = FailsToConnect(channel.get(), connect_by);
  const std::string mismatch = failed ? prod::DiagnoseTls(address, tls_) : "";
  // The first failure is reported at once, so that the client can try another node. Later calls
  // wait for the node to come back.
  if ((first && failed) || !mismatch.empty() || !channel->WaitForConnected(connect_by)) {
    Attempt attempt;
    attempt.error = prod::MakeError(
        absl::StatusCode::kUnavailable, mismatch.empty() ? v1::REASON_NONE : v1::WRONG_CLUSTER,
        absl::StrCat("cannot connect to ", address, tls_.has_value() ? " with TLS" : " without TLS",
                     mismatch.empty() ? "" : ": ", mismatch));
    return attempt;
  }
  grpc::ClientContext context;
  context.set_deadline(DeadlineIn(timeout));
  if (cancellation != nullptr) cancellation->SetAction([&context] { context.TryCancel(); });
  const bool unary = request.has_batch() || request.has_commit() || request.has_rollback();
  Attempt attempt = unary ? Unary(channel.get(), &context, request, on_response)
                          : Streamed(channel.get(), &context, request, on_response);
  if (cancellation != nullptr) cancellation->SetAction(nullptr);
  if (!attempt.said_by_node) ExplainRejection(address, request, &attempt);
  return attempt;
}

}  // namespace

std::unique_ptr<Transport> MakeGrpcTransport(std::optional<prod::ChannelTls> tls) {
  return std::make_unique<GrpcTransport>(std::move(tls));
}

}  // namespace graphdb::client
