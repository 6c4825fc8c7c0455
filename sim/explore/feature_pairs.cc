#include "sim/explore/feature_pairs.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/swarm/features.h"
#include "sim/swarm/swarm.h"

namespace graphdb::sim {
namespace {

std::vector<std::string> PairsOf(const std::vector<const Feature*>& features) {
  std::vector<std::string> pairs;
  for (const Feature* a : features) {
    for (const Feature* b : features) {
      if (a < b && Compatible(*a, *b)) pairs.push_back(absl::StrCat(a->name, "+", b->name));
    }
  }
  return pairs;
}

bool HasSentRequests(absl::string_view workload, const RunOptions& options,
                     const RunResult& result) {
  size_t client = 0;
  for (const WorkloadSpec& spec : options.workloads) {
    const bool is_variant =
        spec.name == workload || (workload == "rewrites" && absl::EndsWith(spec.name, workload));
    for (uint32_t i = 0; i < spec.clients && client < result.operations.size(); ++i, ++client) {
      if (is_variant && result.operations[client] > 0) return true;
    }
  }
  return false;
}

bool TookEffect(const Feature& feature, const RunOptions& options, const RunResult& result) {
  if (feature.clients != 0) return HasSentRequests(feature.name, options, result);
  const auto shows = [&](const auto& count) {
    return StartsWithAny(count.first, feature.evidence);
  };
  return feature.evidence.empty() || absl::c_any_of(result.cover, shows) ||
         absl::c_any_of(result.faults, shows);
}

}  // namespace

std::vector<std::string> CompatiblePairs() {
  std::vector<const Feature*> all;
  for (const Feature& feature : SwarmFeatures()) all.push_back(&feature);
  return PairsOf(all);
}

std::vector<std::string> PairsPlanned(uint64_t profile) { return PairsOf(FeaturesOfSeed(profile)); }

std::vector<std::string> PairsMet(uint64_t profile, const RunResult& result) {
  if (result.verdict == RunResult::Verdict::kUndecided || !result.unrecoverable.empty()) return {};
  const RunOptions options = DrawSwarmOptions(profile);
  std::vector<const Feature*> features = FeaturesOfSeed(profile);
  std::erase_if(features,
                [&](const Feature* feature) { return !TookEffect(*feature, options, result); });
  return PairsOf(features);
}

}  // namespace graphdb::sim
