// Property values that lie close together in an index, or at the edges of its key encoding: equal
// integers and floats, integers that no float represents, zero bytes, and values that are longer
// than the part of a key that follows their order.
//
// Deterministic thread only.
#pragma once

#include <cstdint>

#include "core/env/random.h"
#include "sim/model/naive_value.h"

namespace graphdb::sim {

enum class ValueFamily : uint8_t { kNumber, kString, kLongString, kList, kBoolean, kConstant };

ValueFamily FamilyOf(const NaiveValue& value);
ValueFamily DrawFamily(Random& rng);
// A value that a property can hold.
NaiveValue DrawIndexValue(ValueFamily family, Random& rng);

// Whether the value is, or contains, a temporal value or a point. Older cluster versions refuse to
// store those.
bool HasTemporalOrPoint(const NaiveValue& value);

}  // namespace graphdb::sim
