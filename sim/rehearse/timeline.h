// Timeline: what the operator, the faults and the clients did in one run. It travels from the
// worker process to the report in RunResult::attachment.
//
// Plain values; thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/env/time.h"

namespace graphdb::sim::rehearse {

struct Entry {
  // kRetry is a failed attempt that the client repeated.
  enum class Kind : uint8_t { kStep, kFault, kRequest, kRetry, kLoadEnd };

  Kind kind = Kind::kStep;
  uint32_t number = 0;  // of a fault or request
  Duration at = {};     // since the load began
  std::string text = {};

  // The remaining fields describe a request.
  uint32_t statement = 0;  // an index of System::statements
  Duration completed = {};
  std::string error = {};  // such as "CONFLICT"; empty after a success
  std::string message = {};
  bool answered = false;
  bool writes = false;
  bool effective = false;     // it committed a write or, if it only reads, returned a row
  bool unavailable = false;   // it failed for a reason other than the statement or the data
  bool compared = false;      // with the model
  std::string obstacle = {};  // why the model could not confirm it
  uint64_t commits = 0;       // of all its attempts
};

using Timeline = std::vector<Entry>;  // ordered by `at`

std::string EncodeTimeline(const Timeline& timeline);
Timeline DecodeTimeline(absl::string_view bytes);

// A period in which clients tried to write and no write was acknowledged.
struct WritePause {
  Duration begin;
  Duration length;
};
WritePause LongestWritePause(const Timeline& timeline);

}  // namespace graphdb::sim::rehearse
