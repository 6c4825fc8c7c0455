// Assigns features to seeds. The assignment rotates instead of being random, so that any range of
// seeds gives each feature its share, and no pair is missed by chance.
#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "sim/swarm/features.h"

namespace graphdb::sim {
namespace {

// Consecutive Fibonacci numbers, so that a feature's adjacent slots are evenly spread over the
// seeds.
constexpr uint64_t kSlots = 4181;
constexpr uint64_t kStride = 2584;

uint64_t FrequencyOf(const Feature& feature) {
  return uint64_t{feature.share} * 10'000 / feature.cost_ms;
}

struct Turn {
  const Feature* lead;
  uint64_t number;  // among the turns of this feature
};

Turn TurnOf(uint64_t seed) {
  uint64_t total = 0;
  for (const Feature& feature : SwarmFeatures()) total += FrequencyOf(feature);
  GRAPHDB_CHECK(total > 0);
  const uint64_t slot = seed % kSlots * kStride % kSlots;
  uint64_t sum = 0;
  for (const Feature* lead = SwarmFeatures().data();; ++lead) {  // the last one ends at kSlots
    const uint64_t begin = sum * kSlots / total;
    sum += FrequencyOf(*lead);
    const uint64_t end = sum * kSlots / total;
    if (slot < end) return {lead, seed / kSlots * (end - begin) + slot - begin};
  }
}

template <typename Predicate>
std::vector<const Feature*> Candidates(const std::vector<const Feature*>& chosen, Predicate suits) {
  std::vector<const Feature*> candidates;
  for (const Feature& feature : SwarmFeatures()) {
    const auto compatible = [&](const Feature* other) { return Compatible(feature, *other); };
    if (suits(feature) && absl::c_all_of(chosen, compatible)) candidates.push_back(&feature);
  }
  return candidates;
}

}  // namespace

bool StartsWithAny(absl::string_view name, absl::string_view prefixes) {
  return absl::c_any_of(
      absl::StrSplit(prefixes, ' ', absl::SkipEmpty()),
      [name](absl::string_view prefix) { return absl::StartsWith(name, prefix); });
}

std::vector<const Feature*> FeaturesOfSeed(uint64_t seed) {
  const Turn turn = TurnOf(seed);
  const Feature& lead = *turn.lead;
  Random rng(StreamSeed(seed, "swarm.features", 0));
  std::vector<const Feature*> chosen = {&lead};
  const auto add_any = [&](const std::vector<const Feature*>& candidates) {
    if (!candidates.empty()) chosen.push_back(candidates[rng.Below(candidates.size())]);
  };
  // Companions come from earlier rows, so a cheap feature never pays for a procedure.
  const auto earlier = [&lead](const Feature& feature) { return &feature < &lead; };
  const std::vector<const Feature*> companions = Candidates(chosen, earlier);
  // Workloads lead many runs, most of which can therefore be without a companion.
  const uint64_t period = lead.clients == 0 ? 1 : 4;
  if (!companions.empty() && turn.number % period == 0) {
    // A prime stride varies the kind of companion within a short search.
    chosen.push_back(companions[turn.number / period * 101 % companions.size()]);
  }
  // A companion such as the read cache has no effect without one of its own workloads.
  const Feature& served =
      !chosen.back()->workloads.empty() && rng.Chance(1, 2) ? *chosen.back() : lead;
  const auto serves = [&served](const Feature& feature) {
    return feature.clients != 0 && StartsWithAny(feature.name, served.workloads);
  };
  if (!serves(*chosen.back())) add_any(Candidates(chosen, serves));
  if (chosen.size() == 2 && lead.clients == 0 && rng.Chance(1, 3))
    add_any(Candidates(chosen, earlier));
  return chosen;
}

}  // namespace graphdb::sim
