// Runs the case files as they are on disk, so that a changed case needs no build.
#include "sim/workload/examples.h"

#include <filesystem>
#include <fstream>
#include <memory>
#include <set>
#include <sstream>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "sim/examples/case_file.h"
#include "sim/workload/driver.h"
#include "sim/world/cluster_program.h"

namespace graphdb::sim {
namespace {

ExampleSet ReadCaseFiles() {
  std::set<std::string> paths;
  for (const auto& entry : std::filesystem::directory_iterator("sim/examples/cases")) {
    paths.insert(entry.path().string());
  }
  ExampleSet set;
  for (const std::string& path : paths) {
    std::ostringstream text;
    text << std::ifstream(path).rdbuf();
    const absl::Status status = ParseCaseFile(path, text.str(), &set);
    EXPECT_TRUE(status.ok()) << status;
  }
  return set;
}

// Returns the mismatches.
std::vector<std::string> RunCases(ExampleSet set, uint64_t seed, uint32_t nodes, uint32_t shards) {
  set.mismatches_max = SIZE_MAX;
  RunOptions options;
  options.seed = seed;
  options.nodes = nodes;
  options.shards = shards;
  options.version = shard::kNewestClusterVersion;
  options.think_mean = Duration::Microseconds(100);
  options.workloads = {{"examples", 1}};
  World world(options, ClusterProgramFactory());
  auto owned = std::make_unique<ExamplesWorkload>(1, 1, options, std::move(set));
  const ExamplesWorkload& workload = *owned;
  std::vector<Driver::Assignment> assignments;
  assignments.push_back({std::move(owned), 1});
  Driver driver(world, std::move(assignments));
  const auto step = [&world] {
    return world.Step() && world.loop().now() < Duration::Seconds(300);
  };
  world.StartAll();
  driver.StartSetup();
  while (!driver.setup_done() && step()) {
  }
  driver.StartLoad();
  while (workload.cases_left() > 0 && step()) {
  }
  EXPECT_EQ(workload.cases_left(), 0u) << driver.Waiting();
  return workload.mismatches();
}

class ExamplesTest : public testing::TestWithParam<uint32_t> {};

TEST_P(ExamplesTest, EveryCaseHasItsAnswer) {
  const uint32_t seed = GetParam();
  ExampleSet set = ReadCaseFiles();
  ASSERT_FALSE(set.cases.empty());
  for (const std::string& mismatch : RunCases(std::move(set), seed, seed == 3 ? 3 : 1, seed)) {
    ADD_FAILURE() << mismatch;
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, ExamplesTest, testing::Values(1, 2, 3));

TEST(CaseFileTest, EveryWrongExpectationIsReported) {
  ExampleSet set;
  ASSERT_TRUE(ParseCaseFile("wrong.txt",
                            "1 + 1 => 2.0\n"
                            "> RETURN 1 AS a => b ;; 1\n"
                            "+ CREATE (:A@@) => stats: nodes+1\n"
                            "+ RETURN 1 AS a => a ;; 1\n"
                            "error ArithmeticError DivisionByZero\n"
                            "1 / ^^0 => !division by zero\n"
                            "1 / 0 => !another text\n"
                            "1 / 1 => !division by zero\n"
                            "9223372036854775807 + 1 => !64 bits\n"
                            "~ 5.4+login ;; RESET => IGNORED\n",
                            &set)
                  .ok());
  const size_t cases = set.cases.size();
  EXPECT_EQ(RunCases(std::move(set), 1, 1, 1).size(), cases);
}

TEST(CaseFileTest, AnErrorNamesTheFileAndTheLine) {
  for (const char* line : {"1 + 1", "1 => !x", ">quick RETURN 1 => 1", "  > RETURN 1 => 1",
                           "error Unknown Kind", "> RETURN $a $$ {a: } => 1", "~ 5.4 ;; HI => x"}) {
    ExampleSet set;
    const absl::Status status = ParseCaseFile("a.txt", absl::StrCat("# comment\n", line), &set);
    EXPECT_TRUE(absl::StartsWith(status.message(), "a.txt:2: ")) << line << ": " << status;
  }
}

}  // namespace
}  // namespace graphdb::sim
