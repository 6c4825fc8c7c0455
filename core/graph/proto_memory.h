// Estimates of the memory that the values of the client API take as decoded messages.
//
// Pure functions; thread-safe.
#pragma once

#include <cstddef>

#include "proto/client.pb.h"

namespace graphdb::graph {

// A v1::Value with the pointer to it, and what holds a string, a list or a map.
inline constexpr size_t kProtoValueBytes = 48;
inline constexpr size_t kProtoHolderBytes = 48;

struct ProtoSize {
  size_t bytes = 0;
  size_t values = 0;  // including packed floats
  size_t packed_floats = 0;
  size_t text_bytes = 0;  // of strings, byte arrays and keys
};

void AddSize(const v1::Value& value, ProtoSize* size);
void AddSize(const v1::MapValue& map, ProtoSize* size);

}  // namespace graphdb::graph
