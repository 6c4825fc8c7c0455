// `graphdb demo`: a database on loopback that needs no config, with a sample graph and a shell.
//
// This process only supervises. Each node and the shell run in a child process.
//
// Killing a node is therefore a real crash, and the server needs no special mode.
//
// Invariants:
//   1. However this process ends, its nodes end too, and a temporary folder is removed.
//   2. Nothing is sent to a port before the demo's own node has opened it.
//
// Call it on the main thread, before any other thread is started.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"

namespace graphdb::demo {

inline constexpr int kNodesMax = 5;

struct Options {
  std::optional<std::string> bolt;
  std::optional<std::string> keep;
  std::optional<int> nodes;  // 1 to kNodesMax
  bool empty = false;
};

// Returns when the user has left the shell, or after SIGTERM, SIGINT, SIGQUIT or SIGHUP.
absl::Status Run(const Options& options);

}  // namespace graphdb::demo
