#include "sim/explore/feature_lanes.h"

#include <algorithm>

#include "absl/algorithm/container.h"

namespace graphdb::sim {

FeatureLanes::FeatureLanes(const FeatureWeights& weights, uint64_t first_seed, uint64_t last_seed)
    : last_seed_(last_seed) {
  uint64_t total = 0;
  for (const Feature& feature : SwarmFeatures()) {
    const auto weight = weights.find(std::string(feature.name));
    if (weight == weights.end() || weight->second == 0) continue;
    lanes_.push_back({&feature, uint64_t{4} * weight->second, first_seed});
    total += weight->second;
  }
  lanes_.push_back({nullptr, std::max<uint64_t>(total, 1), first_seed});
}

std::optional<uint64_t> FeatureLanes::NextSeed() {
  while (!lanes_.empty()) {
    const auto lane = absl::c_min_element(lanes_, [](const Lane& a, const Lane& b) {
      return a.spent_ms * b.weight < b.spent_ms * a.weight;
    });
    const uint64_t seed = lane->next_seed++;
    const std::vector<const Feature*> features = FeaturesOfSeed(seed);
    const bool suits = lane->feature == nullptr || absl::c_linear_search(features, lane->feature);
    // The last lane needs no record for others, so a plain search has constant memory.
    const bool takes =
        suits && (lanes_.size() == 1 ? !taken_.contains(seed) : taken_.insert(seed).second);
    if (takes) lane->spent_ms += features.front()->cost_ms;
    if (seed == last_seed_) lanes_.erase(lane);
    if (takes) return seed;
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
