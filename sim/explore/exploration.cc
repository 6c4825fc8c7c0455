#include "sim/explore/exploration.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "sim/env/mixing.h"

namespace graphdb::sim {
namespace {

// The seeds for pairs begin so far behind the first seed that the others never reach them.
constexpr uint64_t kPairSeedsOffset = uint64_t{1} << 32;

// 0, 1, 2, 4, 8 ...: how often matters by its magnitude.
int Magnitude(uint64_t count) { return 64 - (count == 0 ? 64 : __builtin_clzll(count)); }

void Add(absl::string_view what, Features* features) {
  features->push_back(static_cast<uint32_t>(HashBytes(what)));
}

}  // namespace

Features FeaturesOf(const RunResult& result, const std::vector<std::string>& pairs) {
  Features features = result.constellations;
  for (const std::string& pair : pairs) features.push_back(HashOfPair(pair));
  for (const auto& [probe, count] : result.cover) {
    Add(absl::StrCat("probe ", probe, " ", Magnitude(count)), &features);
  }
  for (auto a = result.faults.begin(); a != result.faults.end(); ++a) {
    for (auto b = std::next(a); b != result.faults.end(); ++b) {
      Add(absl::StrCat("faults ", a->first, " ", b->first), &features);
    }
  }
  std::sort(features.begin(), features.end());
  features.erase(std::unique(features.begin(), features.end()), features.end());
  return features;
}

Exploration::Exploration(const ExploreOptions& options)
    : options_(options),
      pairs_(options.first_seed + kPairSeedsOffset),
      lanes_(options.aims_at, options.first_seed, options.last_seed) {}

std::optional<uint64_t> Exploration::SeedForPair(size_t position) {
  if (!options_.seeks_pairs_after.has_value() || position % 4 != 2) return std::nullopt;
  if (seeds_of_range_ < *options_.seeks_pairs_after) return std::nullopt;
  return pairs_.NextSeed();
}

Exploration::Round Exploration::Next() {
  Round round;
  while (round.size() < kRound) {
    std::optional<uint64_t> seed = SeedForPair(round.size());
    if (!seed.has_value()) {
      seed = lanes_.NextSeed();
      if (!seed.has_value()) break;
      ++seeds_of_range_;
    }
    round.push_back(*seed);
  }
  return round;
}

Features Exploration::Take(const Features& features) {
  Features fresh;
  bool behaved_anew = false;
  for (const uint32_t feature : features) {
    if (!seen_.insert(feature).second) continue;
    fresh.push_back(feature);
    if (!pairs_.NoteMet(feature)) behaved_anew = true;
  }
  if (behaved_anew) ++novel_runs_;
  return fresh;
}

}  // namespace graphdb::sim
