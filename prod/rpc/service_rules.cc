#include "prod/rpc/service_rules.h"

#include <grpcpp/server_builder.h>

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/client/error_message.h"
#include "prod/rpc/client_service.h"
#include "prod/rpc/errors.h"

namespace graphdb::prod {
namespace {

using SystemTime = std::chrono::system_clock::time_point;

// Above the limit that we name ourselves, so that the refusal can name it.
constexpr int kReceiveBytesMax = ClientService::kStatementBytesMax + (16 << 20);
// Likewise.
constexpr int kStreamsPerConnectionMax = 2 * ClientService::kRequestsInFlightMax;
constexpr size_t kConnectionsMax = 10'000;
// A client that is busy with its answer looks at the connection every 5 s.
constexpr int kKeepaliveTimeoutMs = 7'000;
// Of all connections together. Near it, gRPC slows senders and then ends streams.
constexpr size_t kBufferBytesMax = size_t{1} << 30;

void SetArguments(grpc::ServerBuilder* builder) {
  builder->AddChannelArgument(GRPC_ARG_ENABLE_CHANNELZ, 0);
  builder->AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, 10'000);
  builder->AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kKeepaliveTimeoutMs);
  builder->AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  builder->AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, 500);
  // RawMessage decompresses within the limit. gRPC would do so without any.
  builder->AddChannelArgument(GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, 0);
  // The probe would enlarge the window of a stream that nobody reads to megabytes.
  builder->AddChannelArgument(GRPC_ARG_HTTP2_BDP_PROBE, 0);
  builder->SetMaxReceiveMessageSize(kReceiveBytesMax);
  builder->SetMaxSendMessageSize(-1);
  builder->AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, kStreamsPerConnectionMax);
  builder->AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS, 10'000);
}

// The operation of a unary call that has none set would reach the node as nonsense.
bool IsComplete(const v1::ClientRequest& request) {
  for (const v1::ElementOp& op : request.batch().ops()) {
    if (op.op_case() == v1::ElementOp::OP_NOT_SET) return false;
  }
  return request.body_case() != v1::ClientRequest::BODY_NOT_SET;
}

}  // namespace

v1::ErrorInfo RequestTooLong(size_t bytes_max) {
  return MakeError(
      absl::StatusCode::kResourceExhausted, v1::LIMIT,
      absl::StrCat("request_bytes_max: the request exceeds the limit of ", bytes_max, " bytes"));
}

// The code is the one that gRPC uses for this case.
grpc::Status MalformedRequest() {
  return {grpc::StatusCode::INTERNAL, "the request is missing or cannot be parsed"};
}

v1::ErrorInfo Admit(const v1::ClientRequest& request, size_t in_flight) {
  if (!IsComplete(request)) {
    return MakeError(absl::StatusCode::kInvalidArgument, v1::SEMANTIC,
                     "the request contains no operation");
  }
  if (in_flight > ClientService::kRequestsInFlightMax) {
    // Not a limit of the request's own: a retry has to go on until a node settles it.
    return MakeError(absl::StatusCode::kUnavailable, v1::UNAVAILABLE_SHARD,
                     absl::StrCat("requests_in_flight_max: ", ClientService::kRequestsInFlightMax,
                                  " requests are in progress; try again"));
  }
  return {};
}

void TakeAuthorization(absl::string_view header, v1::ClientRequest* request) {
  std::string pair;
  if (request->has_credentials() || !absl::StartsWithIgnoreCase(header, "basic ") ||
      !absl::Base64Unescape(header.substr(header.find(' ') + 1), &pair)) {
    return;
  }
  const size_t colon = std::min(pair.find(':'), pair.size());
  // The proxy sends the request on, and a string field has to be UTF-8.
  request->mutable_credentials()->set_user(absl::CHexEscape(pair.substr(0, colon)));
  request->mutable_credentials()->set_password(pair.substr(std::min(colon + 1, pair.size())));
}

void BoundTimeout(SystemTime deadline, v1::ClientRequest* request) {
  if (deadline == SystemTime::max()) return;
  const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(
      deadline - std::chrono::system_clock::now());
  constexpr int64_t kTimeoutMsMax = int64_t{30} * 24 * 3600 * 1000;  // an export may take days
  const auto left_ms = static_cast<uint32_t>(std::clamp<int64_t>(left.count(), 1, kTimeoutMsMax));
  if (request->timeout_ms() == 0 || request->timeout_ms() > left_ms)
    request->set_timeout_ms(left_ms);
}

grpc::Status ToGrpc(v1::ErrorInfo error) {
  if (error.code() == 0) return grpc::Status::OK;
  error.set_message(client::FitErrorMessage(error.message()));
  return grpc::Status(static_cast<grpc::StatusCode>(error.code()), error.message(),
                      EncodeErrorDetails(error));
}

v1::ErrorInfo ReadsTooSlowly(size_t waiting_bytes) {
  return MakeError(absl::StatusCode::kResourceExhausted, v1::LIMIT,
                   absl::StrCat("stream_buffer_bytes_max: the client is reading too slowly; ",
                                waiting_bytes, " bytes are waiting"));
}

absl::StatusOr<std::unique_ptr<GrpcListener>> OpenClientPort(
    const std::string& address, const std::vector<GrpcListener::Server>& servers) {
  grpc::ResourceQuota buffers("clients");
  buffers.Resize(kBufferBytesMax);
  for (const GrpcListener::Server& server : servers) {
    SetArguments(server.builder);
    server.builder->SetResourceQuota(buffers);
  }
  return GrpcListener::Open({.address = address,
                             .connections_max = kConnectionsMax,
                             .files_share = 2,
                             .unacknowledged_ms_max = kKeepaliveTimeoutMs},
                            servers);
}

}  // namespace graphdb::prod
