// The text of a temporal value in toString() and in a concatenation.
//
// Pure function; thread-safe.
#pragma once

#include <string>

#include "core/graph/temporal.h"

namespace graphdb::cypher {

// A time always has seconds, and their fraction has no trailing zeros. graph::TemporalText, which
// stored files use, differs in both.
std::string IsoText(const graph::Temporal& value);

}  // namespace graphdb::cypher
