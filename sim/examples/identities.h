// Cases that compare two ways to compute the same thing, on drawn values and drawn graphs. The
// pairs are in sim/examples/identities.txt, which also describes their notation.
//
// Pure functions; thread-safe.
#pragma once

#include "core/env/random.h"
#include "sim/examples/case_file.h"

namespace graphdb::sim {

ExampleCase DrawIdentityCase(Random& rng);
// Runs pairs of whole statements on one drawn graph, before and after a pair that changes it.
ExampleCase DrawPlansCase(Random& rng);
// Has no cases, only the files that the identities load.
ExampleSet IdentityFiles();

}  // namespace graphdb::sim
