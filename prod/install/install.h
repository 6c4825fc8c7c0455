// `graphdb install`: sets up the programs, the service user, the folders and the systemd units
// from the running program (docs/operating/install.md).
//
// Invariants:
//   1. A second run changes nothing, and a run that failed can be repeated.
//   2. Files in /etc/graphdb and the contents of the data folders are never changed.
//   3. Each file is replaced atomically, so a running node keeps its program.
//
// Main thread only.
#pragma once

#include <ostream>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace graphdb::install {

struct InstallOptions {
  std::string root = "/";
  std::string prefix;  // Empty: /usr if the program is /usr/bin/graphdb, otherwise /usr/local.
};

// Writes one line to `out` for each change.
absl::Status Install(const InstallOptions& options, std::ostream& out);

// The licences of GraphDB and of the libraries in the single file that is running.
absl::StatusOr<std::string> BundledLicenses();

}  // namespace graphdb::install
