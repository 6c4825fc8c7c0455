// Which features of the swarm (sim/swarm/features.h) have taken effect in the same run.
//
// Pure functions.
#pragma once

#include <string>
#include <vector>

#include "sim/deployment/run_result.h"

namespace graphdb::sim {

// Each pair is named like "bank+crashes".
std::vector<std::string> CompatiblePairs();
// The pairs that the swarm has chosen for `profile`.
std::vector<std::string> PairsPlanned(uint64_t profile);
// `result` is that of a run with the swarm's options for `profile`. A feature counts only if its
// clients have sent requests, or its probes or faults have occurred.
std::vector<std::string> PairsMet(uint64_t profile, const RunResult& result);

}  // namespace graphdb::sim
