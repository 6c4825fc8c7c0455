// Takes the statements of a rehearsal from a recording of what an application has sent.
//
// Pure function; thread-safe.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "sim/rehearse/plan.h"
#include "sim/serve/recording_file.h"

namespace graphdb::sim::rehearse {

// Sets the statements and the recorded transactions of `system`. Returns a line for the report.
absl::StatusOr<std::string> TakeRecording(const ServeRecording& recording, const std::string& file,
                                          System* system);

}  // namespace graphdb::sim::rehearse
