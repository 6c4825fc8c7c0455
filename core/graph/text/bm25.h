// The two factors of a BM25 score. Every ranker uses these functions, so that their scores are
// equal to the last bit.
//
// Pure functions; thread-safe.
#pragma once

#include <cmath>
#include <cstddef>
#include <cstdint>

#include "core/graph/text/postings.h"

namespace graphdb::text {

// The usual parameters of BM25.
inline constexpr double kSaturation = 1.2;
inline constexpr double kLengthWeight = 0.75;

// Of a term that so many elements have in the field.
inline double Rarity(const Totals& totals, size_t field, uint64_t elements) {
  const auto with_term = static_cast<double>(elements);
  const auto all = static_cast<double>(totals[2 * field]);
  return std::log(1 + (all - with_term + 0.5) / (with_term + 0.5));
}

inline double MeanLength(const Totals& totals, size_t field) {
  return static_cast<double>(totals[2 * field + 1]) / static_cast<double>(totals[2 * field]);
}

inline double Saturated(double frequency, uint64_t length, double mean_length) {
  const double relative = static_cast<double>(length) / mean_length;
  return frequency / (frequency + kSaturation * (1 - kLengthWeight + kLengthWeight * relative));
}

}  // namespace graphdb::text
