// Everything that determines a served run: its settings, and what arrives from the sockets.
//
// Plain values; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "core/env/time.h"

namespace graphdb::sim {

enum class FaultLevel : uint8_t { kNone, kMild, kHarsh };

struct ServeSettings {
  uint64_t seed = 1;
  FaultLevel faults = FaultLevel::kMild;
  int64_t clock_unix_ms = 0;  // what the nodes' clocks show at the start
  std::string address;        // for the routing table of a driver that does not say where it is
  std::string mutant;
  bool checks_statements = false;  // as in cluster::NodeOptions
};

struct ServeInput {
  // kTick only shows that time has passed.
  enum class Kind : uint8_t { kOpen, kData, kClose, kTick, kEnd };
  static constexpr size_t kBytesMax = 64u << 10;

  Kind kind = Kind::kTick;
  uint64_t connection = 0;  // counted from 1
  std::string bytes = {};
};

// No longer time passes between two inputs, so the time of a replay is bounded by its file.
inline constexpr Duration kServeGapMax = Duration::Seconds(60);

}  // namespace graphdb::sim
