// Runs the shipped comparison (`graphdb-cli diff`) between the two databases of a migration run
// and checks that it reports exactly the elements in which their ledgers differ.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/procedures/standard/database.h"

namespace graphdb::sim {

// Requires stopped clients. The faults strike both sides. Returns the number of differences, or
// nothing if the run has ended.
std::optional<uint64_t> CheckComparison(Database& source, Database& target,
                                        const std::vector<PlannedFault>& faults);

}  // namespace graphdb::sim
