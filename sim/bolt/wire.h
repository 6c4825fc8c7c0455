// A driver's encoder and decoder of PackStream. They share no code with those of the server.
//
// The decoder is strict: it requires the shortest encoding of each value, and the structures of
// the negotiated version. The encoder sometimes uses longer encodings, as a driver may.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/env/random.h"
#include "proto/client.pb.h"

namespace graphdb::sim {

struct WireDialect {
  bool element_ids = true;
  bool utc = true;  // a date-time counts its seconds in UTC, and not in its own zone
};

struct WireMessage {
  uint8_t tag = 0;
  std::vector<v1::Value> fields;
};

// The integer needs 2^form bytes after its marker. The form is -1 if it fits into the marker.
int ShortestIntegerForm(int64_t number);

// The fields contain no nodes, relationships or paths.
std::string EncodeWireMessage(const WireMessage& message, WireDialect dialect, Random& rng);
absl::StatusOr<WireMessage> DecodeWireMessage(absl::string_view bytes, WireDialect dialect);

}  // namespace graphdb::sim
