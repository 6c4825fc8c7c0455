// VectorCodes: vectors in one byte for each coordinate, from which a search computes upper bounds
// of their similarity to a query (docs/internals/search.md).
//
// A vector is stored as its length, the code of its direction, and the length of the error of that
// code. Products of codes are sums of integers, so they are the same on every instruction set.
//
// Invariant: no bound is below the score that vector.h computes for the vector.
//
// Value types; thread-safe while they are not changed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/env/paged_array.h"
#include "core/graph/vector.h"

namespace graphdb::graph {

// The direction of a vector differs from `step` times its code by a vector of the length `error`.
struct CodeScale {
  double length = 0;
  float step = 0;
  float error = 0;
};

struct CodedQuery {
  // Requires an indexable vector of at most kDimensionsMax coordinates.
  CodedQuery(const Vector& query, bool is_euclidean);

  bool euclidean;
  std::vector<int16_t> code;
  CodeScale scale;
};

class VectorCodes {
 public:
  explicit VectorCodes(size_t dimensions);

  // Requires an indexable vector with the dimensions of this object.
  void Add(const Vector& vector);
  void ShrinkToFit();
  size_t size() const { return scales_.size(); }
  size_t heap_bytes() const { return codes_.heap_bytes() + scales_.heap_bytes(); }
  auto arrays() { return std::tie(codes_, scales_); }

  // Sets one bound for each vector. Requires a query with the same dimensions.
  void Bound(const CodedQuery& query, std::vector<double>* bounds) const;

 private:
  size_t width_;  // of a code, which is padded with zeros
  env::PagedArray<int8_t> codes_;
  env::PagedArray<CodeScale> scales_;
};

}  // namespace graphdb::graph
