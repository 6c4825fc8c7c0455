// Remote: calls to the client port of another database, for a live migration and its write proxy.
//
// A request is an encoded v1::ClientRequest, and a response is an encoded v1::ClientResponse.
//
// Contract:
//   1. A call sends its request at most once. It ends with exactly one `on_end`, at the latest soon
//      after its timeout, unless the calling process ends first.
//   2. Responses arrive whole and in order. If the call ends with OK, the last one had `last` set.
//      An error that the server reports is such a response, with `error` set.
//   3. Any other status means that the connection failed. If `sent` is set, the server may have run
//      the request, and may still run it later.
//   4. Callbacks never run inside Call.
//
// Faults an implementation may show: a refused connection, loss or any delay of the request or of
// the responses from some point on, and one-way partitions.
//
// Called on the deterministic thread only; so are the callbacks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "core/env/time.h"

namespace graphdb::env {

struct RemoteCall {
  enum class Method : uint8_t { kQuery, kBatch, kAdmin };

  std::string address;
  Method method = Method::kAdmin;
  std::string request;
  Duration timeout;
  absl::AnyInvocable<void(std::string response)> on_response;
  absl::AnyInvocable<void(absl::Status status, bool sent)> on_end;
  // Flow control; may be null. Returns the bytes of earlier responses that the caller still holds.
  // While they exceed kRemoteBacklogBytesMax, no more are read. Unset: the call may be cancelled.
  std::function<std::optional<size_t>()> backlog;
};

inline constexpr size_t kRemoteBacklogBytesMax = 16u << 20;

class Remote {
 public:
  virtual ~Remote() = default;
  virtual void Call(RemoteCall call) = 0;
};

}  // namespace graphdb::env
