// Cases on random values, whose answers come from a model: round trips of parameters through the
// protocols and through storage, the texts of temporal values, and calendar arithmetic.
//
// Pure function; thread-safe.
#pragma once

#include "core/env/random.h"
#include "sim/examples/case_file.h"

namespace graphdb::sim {

ExampleCase DrawExampleCase(Random& rng);

}  // namespace graphdb::sim
