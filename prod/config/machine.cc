#include "prod/config/machine.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <optional>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"

namespace graphdb::config {
namespace {

constexpr uint64_t kMiB = uint64_t{1} << 20;

// The positive number in word `place` of a file. "max" and -1, which mean no limit, yield nothing.
std::optional<uint64_t> NumberIn(const std::string& path, int place = 0) {
  std::ifstream in(path);
  std::string word;
  for (int i = 0; i <= place; ++i) {
    if (!(in >> word)) return std::nullopt;
  }
  uint64_t number = 0;
  if (!absl::SimpleAtoi(word, &number) || number == 0) return std::nullopt;
  return number;
}

void LowerToLimitsOf(const std::string& folder, Machine* machine) {
  for (const char* const file : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"}) {
    if (const auto bytes = NumberIn(folder + file)) {
      machine->memory_bytes = std::min(machine->memory_bytes, *bytes);
    }
  }
  const auto lower = [machine](std::optional<uint64_t> quota, std::optional<uint64_t> period) {
    if (!quota.has_value() || !period.has_value()) return;
    const uint64_t processors = (*quota - 1) / *period + 1;
    machine->processors =
        static_cast<uint32_t>(std::min<uint64_t>(machine->processors, processors));
  };
  lower(NumberIn(folder + "/cpu.max"), NumberIn(folder + "/cpu.max", 1));
  lower(NumberIn(folder + "/cpu.cfs_quota_us"), NumberIn(folder + "/cpu.cfs_period_us"));
}

// In whole MiB.
uint64_t Share(const Machine& machine, uint64_t divisor, uint64_t least_mib, uint64_t most_mib) {
  return std::clamp(machine.memory_bytes / divisor / kMiB, least_mib, most_mib) * kMiB;
}

}  // namespace

Machine WithinControlGroups(Machine host, const std::string& root) {
  std::ifstream groups(root + "/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    // NUMBER:CONTROLLERS:PATH, without controllers in version 2.
    const std::vector<std::string> fields = absl::StrSplit(line, absl::MaxSplits(':', 2));
    if (fields.size() != 3) continue;
    const std::vector<std::string> controllers = absl::StrSplit(fields[1], ',');
    if (!fields[1].empty() && !absl::c_linear_search(controllers, "memory") &&
        !absl::c_linear_search(controllers, "cpu")) {
      continue;
    }
    // The limits of all ancestors apply. A container sees its own group at the top.
    const std::string top = root + "/sys/fs/cgroup/" + fields[1];
    for (std::string path = fields[2];; path.resize(path.rfind('/'))) {
      LowerToLimitsOf(top + path, &host);
      if (path.find('/') == std::string::npos) break;
    }
  }
  return host;
}

Machine ThisMachine() {
  Machine host;
  host.memory_bytes = static_cast<uint64_t>(std::max(sysconf(_SC_PHYS_PAGES), 0L)) *
                      static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  cpu_set_t allowed;
  const long processors = sched_getaffinity(0, sizeof(allowed), &allowed) == 0
                              ? CPU_COUNT(&allowed)
                              : sysconf(_SC_NPROCESSORS_ONLN);
  host.processors = static_cast<uint32_t>(std::max(processors, 1L));
  return WithinControlGroups(host, "");
}

ResourcesConfig DefaultResources(const Machine& machine) {
  ResourcesConfig resources;
  resources.block_cache_bytes = Share(machine, 8, 16, 64 << 10);
  resources.node_cache_bytes = Share(machine, 32, 8, 16 << 10);
  resources.write_buffer_bytes = Share(machine, 64, 8, 64);
  resources.memory_budget_bytes = Share(machine, 4, 64, 64 << 10);
  resources.read_cache_bytes = Share(machine, 8, 16, 64 << 10);
  resources.worker_threads = std::clamp<uint32_t>(machine.processors, 2, kWorkerThreadsMax);
  resources.compaction_threads = std::clamp<uint32_t>(machine.processors / 2, 1, 8);
  resources.subcompactions = std::clamp<uint32_t>(machine.processors / 2, 1, 4);
  resources.gateway_loops =
      machine.processors > 2 ? std::min<uint32_t>(machine.processors / 2, 8) : 0;
  return resources;
}

}  // namespace graphdb::config
