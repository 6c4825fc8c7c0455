// The text of a recording of `graphdb-sim serve` (docs/formats/recording.md).
//
// Pure functions; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sim/serve/input.h"

namespace graphdb::sim {

inline constexpr size_t kServeRecordingBytesMax = size_t{1} << 30;

struct RecordedInput {
  Duration at;         // since the port was opened, in whole microseconds
  uint64_t trace = 0;  // the run's trace hash just before the input
  ServeInput input;
  size_t line = 0;
};

struct ServeRecording {
  ServeSettings settings;
  std::vector<RecordedInput> inputs;  // without a kEnd if the program was killed
};

absl::string_view FaultLevelName(FaultLevel level);
std::optional<FaultLevel> ParseFaultLevel(absl::string_view name);
// Whether a value of txn.check_constraints is `statement`. Unset if it is invalid.
std::optional<bool> ParseChecksStatements(absl::string_view name);

std::string RecordingHeader(const ServeSettings& settings);
std::string RecordingLine(const RecordedInput& recorded);
// An error begins with FILE:LINE.
absl::StatusOr<ServeRecording> ParseRecording(absl::string_view text, absl::string_view file);

}  // namespace graphdb::sim
