// The memory and processors that this process may use, and the defaults that follow from them.
//
// Thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "prod/config/config.h"

namespace graphdb::config {

inline constexpr uint32_t kWorkerThreadsMax = 1024;

struct Machine {
  uint64_t memory_bytes = 0;
  uint32_t processors = 0;
};

// Lowers `host` to the limits of the process's control groups (version 1 or 2). `root` is put
// before /proc and /sys, and is empty outside tests.
Machine WithinControlGroups(Machine host, const std::string& root);
Machine ThisMachine();

ResourcesConfig DefaultResources(const Machine& machine);

}  // namespace graphdb::config
