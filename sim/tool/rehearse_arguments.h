// The options of `graphdb-sim rehearse`.
//
// Thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/rehearse/plan.h"
#include "sim/tool/arguments.h"

namespace graphdb::sim::rehearse {

inline constexpr uint32_t kWholeGraph = UINT32_MAX;  // as the size of a sample

struct RehearseArguments {
  Arguments common;  // the options that `run` has too
  Case run;
  std::string statements;
  std::string invariants;
  std::string snapshot;
  std::string bundle;
  std::vector<std::string> configs;
  std::string junit;
  std::string recording;
  std::optional<uint32_t> sample;
  ClientKind client = ClientKind::kLibrary;
  std::optional<int64_t> clock_unix_ms;
  bool strict = false;
  uint32_t shrink_seconds = 30;
};

absl::StatusOr<RehearseArguments> ParseRehearseArguments(const GivenOptions& args);
GivenOptions InputFilesOf(const RehearseArguments& arguments);

}  // namespace graphdb::sim::rehearse
