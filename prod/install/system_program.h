// Runs one of the system's administration programs, such as useradd.
//
// Main thread only.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"

namespace graphdb::install {

// Waits for the program, which shares the standard streams. It gets a minimal environment,
// because the launcher's LD_PRELOAD must not reach it.
absl::Status RunSystemProgram(const std::string& path, std::vector<std::string> arguments);

}  // namespace graphdb::install
