// Decoding of responses, for every program that calls the client port.
//
// Thread-safe (no state).
#pragma once

#include "absl/strings/string_view.h"
#include "proto/client.pb.h"

namespace graphdb::client {

// A statement may return 500 nested maps around a node with nested properties. Each map takes three
// levels of messages, and protobuf's default limit is 100.
inline constexpr int kMessageDepthMax = 1700;

// Returns false if `bytes` is not a response.
bool DecodeResponse(absl::string_view bytes, v1::ClientResponse* response);
// Reads `last` without decoding the rest. Returns false if `bytes` is malformed.
bool IsLastResponse(absl::string_view bytes);

}  // namespace graphdb::client
