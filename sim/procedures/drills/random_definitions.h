// Valid indexes and constraints of every kind, with every setting.
//
// Deterministic in its Random.
#pragma once

#include <vector>

#include "core/env/random.h"
#include "core/graph/schema.h"

namespace graphdb::sim {

// Up to four definitions, sorted by name. Two lists often share a name.
std::vector<graph::IndexDefinition> RandomDefinitions(Random& rng);

}  // namespace graphdb::sim
