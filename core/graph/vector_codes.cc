#include "core/graph/vector_codes.h"

#include <algorithm>
#include <cmath>

#include "core/base/mutant.h"

namespace graphdb::graph {
namespace {

constexpr size_t kLanes = 32;
constexpr int kStoredMax = 127;
constexpr int kQueryMax = 2047;
static_assert(int64_t{kStoredMax} * kQueryMax * kDimensionsMax < INT32_MAX);
constexpr size_t kPrefetchBytes = 2048;
constexpr size_t kLineBytes = 64;

// It exceeds the relative rounding error of any sum here or in vector.cc.
constexpr double kSlack = 1e-9;
// The squares of a shorter vector lose their precision, so its direction counts as unknown.
constexpr double kLengthMin = 1e-100;

size_t WidthOf(size_t dimensions) { return (dimensions + kLanes - 1) / kLanes * kLanes; }

// `code` is filled with zeros.
template <typename Code>
CodeScale Encode(const Vector& vector, int most, Code* code) {
  CodeScale scale{std::sqrt(SquaredLength(vector)), 0, 2};
  if (scale.length < kLengthMin) return scale;
  double largest = 0;
  for (const double x : vector) largest = std::max(largest, std::abs(x));
  scale.step = static_cast<float>(largest / scale.length / most);
  const double to_steps = most / largest;
  const double to_unit = 1 / scale.length;
  double error = 0;
  for (size_t i = 0; i < vector.size(); ++i) {
    code[i] = static_cast<Code>(vector[i] * to_steps + std::copysign(0.5, vector[i]));
    const double lost = vector[i] * to_unit - static_cast<double>(scale.step) * code[i];
    error += lost * lost;
  }
  scale.error = std::nextafter(static_cast<float>(std::sqrt(error)), 2.0f);
  return scale;
}

// The compiler turns the inner loop into SIMD instructions, because it has no remainder.
[[gnu::always_inline]] inline void Multiply(const int8_t* codes, size_t rows, const int16_t* query,
                                            size_t width, double* products) {
  const size_t lanes = width / kLanes * kLanes;
  for (size_t row = 0; row < rows; ++row) {
    const int8_t* const code = codes + row * lanes;
    if ((rows - row - 1) * lanes >= kPrefetchBytes) {
      for (size_t i = 0; i < lanes; i += kLineBytes) __builtin_prefetch(code + kPrefetchBytes + i);
    }
    int32_t sum = 0;
    for (size_t i = 0; i < lanes; ++i) sum += static_cast<int16_t>(code[i]) * query[i];
    products[row] = sum;
  }
}

#if defined(__x86_64__)
[[gnu::target("avx2")]] void MultiplyWithAvx2(const int8_t* codes, size_t rows,
                                              const int16_t* query, size_t width,
                                              double* products) {
  Multiply(codes, rows, query, width, products);
}
#endif

void MultiplyAll(const int8_t* codes, size_t rows, const int16_t* query, size_t width,
                 double* products) {
#if defined(__x86_64__)
  if (__builtin_cpu_supports("avx2")) return MultiplyWithAvx2(codes, rows, query, width, products);
#endif
  Multiply(codes, rows, query, width, products);
}

}  // namespace

CodedQuery::CodedQuery(const Vector& query, bool is_euclidean)
    : euclidean(is_euclidean),
      code(WidthOf(query.size())),
      scale(Encode(query, kQueryMax, code.data())) {}

VectorCodes::VectorCodes(size_t dimensions) : width_(WidthOf(dimensions)) {}

void VectorCodes::Add(const Vector& vector) {
  std::vector<int8_t> code(width_);
  scales_.Append(Encode(vector, kStoredMax, code.data()));
  codes_.AppendAll(code);
}

void VectorCodes::ShrinkToFit() {
  codes_.ShrinkToFit();
  scales_.ShrinkToFit();
}

// By the Cauchy-Schwarz inequality, an error of a direction changes a cosine by at most its length.
void VectorCodes::Bound(const CodedQuery& query, std::vector<double>* bounds) const {
  bounds->resize(size());
  MultiplyAll(codes_.data(), size(), query.code.data(), width_, bounds->data());
  const CodeScale& own = query.scale;
  const double error_weight = GRAPHDB_MUTANT("rule-X10.bounds-include-errors") ? 0 : 1 + own.error;
  for (size_t row = 0; row < size(); ++row) {
    const CodeScale& other = scales_[row];
    double& bound = (*bounds)[row];
    const double cosine = std::min(
        1.0, bound * own.step * other.step + own.error + other.error * error_weight + kSlack);
    if (!query.euclidean) {
      bound = (1 + cosine) / 2;
      continue;
    }
    const double squares = own.length * own.length + other.length * other.length;
    bound =
        1 / (1 + std::max(0.0, squares * (1 - kSlack) - 2 * own.length * other.length * cosine));
  }
}

}  // namespace graphdb::graph
