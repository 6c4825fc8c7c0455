// The text of a temporal value in toString() and in a concatenation.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "core/graph/temporal.h"

namespace graphdb::cypher {

// A time always has seconds, and their fraction has no trailing zeros. graph::TemporalText, which
// stored files use, differs in both.
std::string IsoText(const graph::Temporal& value);
// A point and the digits of a fraction of a second without trailing zeros; empty for 0.
std::string FractionText(int32_t nanos);

}  // namespace graphdb::cypher
