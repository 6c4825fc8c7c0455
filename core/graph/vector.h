// Vectors and their similarity. Sums are taken in the order of the coordinates, so a score is the
// same on every processor.
//
// Pure functions; thread-safe.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "core/graph/value.h"

namespace graphdb::graph {

inline constexpr size_t kDimensionsMax = 4096;  // vector.dimensions_max

using Vector = std::vector<double>;
// From 0 to 1. It is only ever the result of a read, so no replica stores or compares it.
using Similarity = double;

// Whether an index can hold it: every coordinate lies within the range of a 32-bit float.
bool IsIndexable(const Vector& vector);
// Unset unless `value` is a list of `dimensions` numbers that is indexable.
std::optional<Vector> VectorOf(const Value& value, size_t dimensions);
double SquaredLength(const Vector& vector);

// Both give a score from 0 to 1, and require vectors of one size with finite squared lengths.
// Unset if one of the vectors has the length 0.
std::optional<double> CosineSimilarity(const Vector& a, const Vector& b);
double EuclideanSimilarity(const Vector& a, const Vector& b);

}  // namespace graphdb::graph
