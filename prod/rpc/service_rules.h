// The rules of the client port that a node and the write proxy share: limits, deadlines, status
// details and the server's settings.
//
// Thread-safe (no state).
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "prod/rpc/credentials.h"
#include "prod/rpc/grpc_listener.h"
#include "proto/client.pb.h"

namespace grpc {
class ServerBuilder;
class Status;
}  // namespace grpc

namespace graphdb::prod {

inline constexpr char kGraphServiceName[] = "graphdb.v1.GraphService";

v1::ErrorInfo RequestTooLong(size_t bytes_max);
grpc::Status MalformedRequest();

// Returns code 0, or why the request cannot be passed on. `in_flight` includes its own call.
v1::ErrorInfo Admit(const v1::ClientRequest& request, size_t in_flight);

// Fills the request's credentials from an `authorization` header, unless it has its own.
void TakeAuthorization(absl::string_view header, v1::ClientRequest* request);

// Lowers the request's own time limit to the call's deadline.
void BoundTimeout(std::chrono::system_clock::time_point deadline, v1::ClientRequest* request);

grpc::Status ToGrpc(v1::ErrorInfo error);

// The error for a stream whose client has left more than kStreamBufferBytesMax unread.
v1::ErrorInfo ReadsTooSlowly(size_t waiting_bytes);

absl::StatusOr<std::unique_ptr<GrpcListener>> OpenClientPort(
    const std::string& address, const std::vector<GrpcListener::Server>& servers);

}  // namespace graphdb::prod
