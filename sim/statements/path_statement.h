// Statements that search paths: selectors and reachability over quantified patterns.
//
// Pure functions; thread-safe.
#pragma once

#include <string>

#include "core/env/random.h"
#include "sim/model/naive_paths.h"
#include "sim/statements/statement.h"

namespace graphdb::sim {

Statement DrawPathStatement(const StatementPlace& place, Random& rng);
std::string ToCypher(const NaivePaths& paths);

}  // namespace graphdb::sim
