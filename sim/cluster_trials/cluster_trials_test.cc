// Goal: the shipped code passes the trials of many seeds. All failing trials are reported.
#include "sim/cluster_trials/cluster_trials.h"

#include <gtest/gtest.h>

namespace graphdb::sim {
namespace {

TEST(ClusterTrialsTest, TheClusterPartsKeepTheirRules) {
  constexpr uint64_t kSeeds = 50;
  for (const ClusterTrialKind& kind : ClusterTrialKinds()) {
    MaybeViolation violation;
    uint64_t seed = 0;
    while (!violation && seed < kSeeds) violation = TryCases(kind, ++seed);
    if (violation) ADD_FAILURE() << "seed " << seed << ": " << violation->message;
  }
}

}  // namespace
}  // namespace graphdb::sim
