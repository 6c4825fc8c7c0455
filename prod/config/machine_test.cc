#include "prod/config/machine.h"

#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <tuple>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace graphdb::config {
namespace {

using ::testing::FieldsAre;
using ::testing::HasSubstr;

constexpr uint64_t kMiB = uint64_t{1} << 20;
constexpr uint64_t kGiB = uint64_t{1} << 30;
constexpr Machine kHost{64 * kGiB, 16};

Machine With(const std::map<std::string, std::string>& files) {
  const std::string root = ::testing::TempDir() + "/machine";
  std::filesystem::remove_all(root);
  for (const auto& [path, text] : files) {
    std::filesystem::create_directories(std::filesystem::path(root + path).parent_path());
    std::ofstream(root + path) << text << "\n";
  }
  return WithinControlGroups(kHost, root);
}

TEST(MachineTest, TheLowestLimitOfAnyAncestorApplies) {
  EXPECT_THAT(With({}), FieldsAre(64 * kGiB, 16));
  EXPECT_THAT(With({{"/proc/self/cgroup", "0::/a/b"},
                    {"/sys/fs/cgroup/a/b/memory.max", "max"},
                    {"/sys/fs/cgroup/a/b/cpu.max", "250000 100000"},
                    {"/sys/fs/cgroup/a/memory.max", "1073741824"},
                    {"/sys/fs/cgroup/a/cpu.max", "max 100000"}}),
              FieldsAre(kGiB, 3));
  EXPECT_THAT(With({{"/proc/self/cgroup", "5:memory:/docker/x\n3:cpu,cpuacct:/docker/x\nnonsense"},
                    {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "2147483648"},
                    {"/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "-1"},
                    {"/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000"}}),
              FieldsAre(2 * kGiB, 16));
}

TEST(MachineTest, DefaultsFollowTheMachine) {
  EXPECT_THAT(DefaultResources(kHost),
              FieldsAre(8 * kGiB, 2 * kGiB, 64 * kMiB, 16 * kGiB, 8 * kGiB, 1024 * kGiB, 512 * kMiB,
                        1024 * kGiB, 16, 1000, 8, 4, 8));
  EXPECT_THAT(DefaultResources({100 * kMiB, 1}),
              FieldsAre(16 * kMiB, 8 * kMiB, 8 * kMiB, 64 * kMiB, 16 * kMiB, 1024 * kGiB,
                        512 * kMiB, 1024 * kGiB, 2, 1000, 1, 1, 0));
}

TEST(MachineTest, ThreadsFollowTheConfiguredProcessors) {
  const auto threads = [](int processors) {
    const absl::StatusOr<Config> config = ParseConfig(
        "node_id: n\nstorage.data_dir: /d\nnode.processors: " + std::to_string(processors),
        "c.yaml");
    const ResourcesConfig resources = config.value().resources;
    return std::tuple(resources.worker_threads, resources.compaction_threads,
                      resources.subcompactions, resources.gateway_loops);
  };
  EXPECT_THAT(threads(2), FieldsAre(2, 1, 1, 0));
  EXPECT_THAT(threads(3), FieldsAre(3, 1, 1, 1));
  EXPECT_THAT(threads(8), FieldsAre(8, 4, 4, 4));
  EXPECT_THAT(threads(64), FieldsAre(64, 8, 4, 8));
}

TEST(MachineTest, KeysReplaceTheDefaults) {
  const std::string file = "node_id: n\nstorage.data_dir: /d\n";
  const absl::StatusOr<Config> config =
      ParseConfig(file +
                      "node.gateway_loops: 7\n"
                      "node.processors: 4\nstorage.block_cache: 1GiB\nstorage.write_buffer: 2MiB\n"
                      "storage.node_cache: 0B\nstorage.compaction_threads: 5\n"
                      "query: {memory_budget: 32MiB, read_cache: 0B, read_cache_disk: 2GiB,"
                      " statement_memory: 8MiB, statement_disk: 3GiB,"
                      " worker_threads: 3, slow_threshold: 250ms}",
                  "c.yaml");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_THAT(config->resources, FieldsAre(kGiB, 0, 2 * kMiB, 32 * kMiB, 0, 2 * kGiB, 8 * kMiB,
                                           3 * kGiB, 3, 250, 5, 2, 7));
  for (const std::string line :
       {"storage.block_cache: 1MiB", "storage.write_buffer: 1KiB", "query.memory_budget: 1MiB",
        "query.worker_threads: 0", "query.slow_threshold: 250", "query.slow_threshold: 2h",
        "query.slow_threshold: -1ms", "query.slow_threshold: [1s]", "storage.compaction_threads: 0",
        "storage.compaction_threads: 65", "node.processors: 0", "query.statement_memory: 1MiB",
        "query.read_cache_disk: 17TiB"}) {
    EXPECT_THAT(std::string(ParseConfig(file + line, "c.yaml").status().message()),
                HasSubstr(line.substr(0, line.find(':')) + ": got"));
  }
}

}  // namespace
}  // namespace graphdb::config
