// Statements that search paths: selectors and reachability over quantified patterns.
//
// Pure functions; thread-safe.
#pragma once

#include <string>

#include "core/env/random.h"
#include "sim/model/naive_paths.h"
#include "sim/statements/statement.h"

namespace graphdb::sim {

// Replaces some reads by a path search. That has a random stream of its own, so `rng` is a copy.
void MayAskForPaths(const StatementPlace& place, Random rng, Statement* statement);
std::string ToCypher(const NaivePaths& paths);

}  // namespace graphdb::sim
