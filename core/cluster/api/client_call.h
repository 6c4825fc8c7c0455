// What accompanies a client's request through a node: its sender, its timeout, and the way back.
//
// Plain values. A node calls Reply and Backlog on its deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "core/env/remote.h"
#include "proto/client.pb.h"

namespace graphdb::cluster {

inline constexpr uint32_t kDefaultTimeoutMs = 10'000;
inline constexpr uint32_t kTimeoutMsMax = 600'000;

// Who sent a request, as far as the program has verified it.
struct Principal {
  std::string user = {};  // empty: nobody
  bool trusted = false;   // has every right, whether or not `user` exists
};

using Reply = absl::AnyInvocable<void(v1::ClientResponse)>;
// Returns how many bytes of the earlier responses the client has not read yet, or nothing if it has
// gone. Long answers are produced no faster than they are read. A null Backlog sets no such limit.
using Backlog = std::function<std::optional<size_t>()>;

inline v1::ClientResponse ErrorResponse(absl::StatusCode code, v1::ErrorReason reason,
                                        std::string message) {
  v1::ClientResponse response;
  response.set_last(true);
  v1::ErrorInfo* error = response.mutable_error();
  error->set_code(static_cast<int32_t>(code));
  error->set_reason(reason);
  error->set_message(std::move(message));
  return response;
}

// The method by which `request` is sent to another database.
inline env::RemoteCall::Method MethodOf(const v1::ClientRequest& request) {
  if (request.has_admin()) return env::RemoteCall::Method::kAdmin;
  return request.has_batch() ? env::RemoteCall::Method::kBatch : env::RemoteCall::Method::kQuery;
}

}  // namespace graphdb::cluster
