// Plays random runs (harness/random_run.h). GRAPHDB_SEED picks the first seed. Every planted bug
// must be found.
#include <cstdio>
#include <cstdlib>
#include <string>

#include "absl/strings/numbers.h"
#include "core/base/check.h"
#include "core/raft/harness/planted.h"
#include "core/raft/harness/random_run.h"
#include "gtest/gtest.h"

namespace graphdb::raft {
namespace {

uint64_t FirstSeed() {
  const char* text = std::getenv("GRAPHDB_SEED");
  uint64_t seed = 1;
  if (text != nullptr) GRAPHDB_CHECK(absl::SimpleAtoi(text, &seed)) << "GRAPHDB_SEED=" << text;
  return seed;
}

uint64_t seed_running = 0;
std::string SeedContext() {
  return "replay: bazel test //core/raft:raft_test --test_env=GRAPHDB_SEED=" +
         std::to_string(seed_running);
}

void RunSeeds(uint64_t first, uint64_t count) {
  SetCheckContext(SeedContext);
  SetCostlyChecks(true);
  LogIndex committed;
  size_t reads = 0;
  for (uint64_t seed = first; seed < first + count; ++seed) {
    seed_running = seed;
    const RandomRunResult run = PlayRandomRun(seed, RandomRunShape());
    GRAPHDB_CHECK(run.stalled.empty()) << "no progress after the faults ended:" << run.stalled;
    committed = LogIndex(committed.value() + run.committed.value());
    reads += run.reads;
  }
  // A run that does nothing finds nothing.
  std::printf("%llu seeds: %llu entries committed, %zu reads served\n",
              static_cast<unsigned long long>(count),
              static_cast<unsigned long long>(committed.value()), reads);
  GRAPHDB_CHECK_GT(committed.value(), 20 * count);
  GRAPHDB_CHECK_GT(reads, 2 * count);
}

TEST(RaftRandomTest, HoldsUnderFaults) {
  const uint64_t first = FirstSeed();
  std::printf("first seed %llu\n", static_cast<unsigned long long>(first));
  RunSeeds(first, 150);
}

class RaftMutantTest : public testing::TestWithParam<const char*> {};

TEST_P(RaftMutantTest, IsFound) {
  testing::FLAGS_gtest_death_test_style = "fast";
  EXPECT_DEATH(
      {
        SetActiveMutant(GetParam());
        RunSeeds(1, 400);
      },
      "");
}

INSTANTIATE_TEST_SUITE_P(
    All, RaftMutantTest,
    testing::Values("rule-L1.config-durable-commit", "rule-L1.campaign-after-replay",
                    "raft.vote-before-durable", "raft.ack-before-durable", "raft.figure8",
                    "raft.aba", "raft.read-before-own-commit", "raft.truncate-by-old-append",
                    "raft.leader-counts-unsynced", "raft.vote-twice", "raft.vote-ignores-log",
                    "raft.apply-unsynced", "raft.two-configs-pending", "raft.ack-not-monotonic",
                    "raft.stale-read-round"));

}  // namespace
}  // namespace graphdb::raft
