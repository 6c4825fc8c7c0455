// Surveys made-up runs, whose guards and verdicts follow from the seed.
#include "sim/tool/guard_survey.h"

#include <gtest/gtest.h>

#include "core/base/mutant.h"
#include "sim/env/mutants_on.h"

namespace graphdb::sim {
namespace {

constexpr uint64_t kFailingSeed = 4;

RunResult RunWithGuards(uint64_t seed, const std::string& mutant) {
  SetActiveMutant(mutant);
  const bool planted = GRAPHDB_MUTANT("test.all") || (seed % 2 == 0 && GRAPHDB_MUTANT("test.even"));
  RunResult result;
  const bool fails = planted || seed == kFailingSeed;
  result.verdict = fails ? RunResult::Verdict::kViolation : RunResult::Verdict::kOk;
  return result;
}

TEST(GuardSurveyTest, ASeedHasOnlyTheGuardsOfItsOwnRun) {
  GuardSurvey survey(&RunWithGuards);
  survey.Extend({.seeds = {1, 2, 3}, .before_death = {}});
  for (const uint64_t seed : {1, 2, 3}) {
    EXPECT_TRUE(survey.at(seed).passed) << seed;
    EXPECT_TRUE(survey.Evaluates(seed, "test.all")) << seed;
    EXPECT_EQ(survey.Evaluates(seed, "test.even"), seed == 2) << seed;
    EXPECT_FALSE(survey.Evaluates(seed, "test.never")) << seed;
  }
}

TEST(GuardSurveyTest, ASeedThatFailsWithoutAMutantFindsNone) {
  GuardSurvey survey(&RunWithGuards);
  survey.Extend({.seeds = {2, kFailingSeed}, .before_death = {}});
  EXPECT_FALSE(survey.at(kFailingSeed).passed);
  EXPECT_FALSE(survey.Evaluates(kFailingSeed, "test.all"));
}

}  // namespace
}  // namespace graphdb::sim
