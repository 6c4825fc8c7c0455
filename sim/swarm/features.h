// The features among which the swarm divides its CPU time. A feature is a workload, a setting, a
// family of faults or a procedure.
//
// Each feature leads a number of seeds in proportion to its share divided by its recorded cost.
// Measuring costs during a search would make a seed mean different runs on different machines. The
// leading feature and its first companion rotate with the seed, because random draws would miss
// rare pairs.
//
// A change to the table gives most seeds a new meaning, so tests use scenario files or search a
// range of seeds.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/env/random.h"
#include "sim/scenario/run_options.h"

namespace graphdb::sim {

struct Feature {
  absl::string_view name;
  uint32_t share = 0;    // of the CPU time, relative to the other features
  uint32_t cost_ms = 0;  // the CPU time of an average run that it leads, as `explore` reports it

  // Two features are compatible unless one refuses a trait of the other.
  uint32_t traits = 0;
  uint32_t refuses = 0;

  uint32_t nodes_min = 1;
  int64_t load_ms = 0;  // the duration that it needs
  int64_t span_ms = 0;  // the time for which a procedure keeps the clients running
  // If not 0, it is the workload of this name.
  uint32_t clients = 0;
  uint32_t operations = 0;  // of all its clients in an average run

  // These three are lists of words.
  absl::string_view workloads = {};  // a run that it leads has one of these
  absl::string_view sites = {};      // prefixes of its buggify sites
  absl::string_view evidence = {};   // prefixes of probes or faults that show that it took effect

  // Is called when the nodes, the duration and the workloads have been drawn.
  void (*draw)(Random& rng, RunOptions* options) = nullptr;
};

absl::Span<const Feature> SwarmFeatures();

inline bool Compatible(const Feature& a, const Feature& b) {
  return &a != &b && (a.traits & b.refuses) == 0 && (b.traits & a.refuses) == 0;
}

// The features of a seed's run. The first one leads it, and is charged for its CPU time.
std::vector<const Feature*> FeaturesOfSeed(uint64_t seed);

// Whether `name` starts with one of the words of `prefixes`.
bool StartsWithAny(absl::string_view name, absl::string_view prefixes);

}  // namespace graphdb::sim
