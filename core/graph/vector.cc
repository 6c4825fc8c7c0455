#include "core/graph/vector.h"

#include <algorithm>
#include <cmath>
#include <limits>

namespace graphdb::graph {

bool IsIndexable(const Vector& vector) {
  return std::all_of(vector.begin(), vector.end(),
                     [](double x) { return std::abs(x) <= std::numeric_limits<float>::max(); });
}

std::optional<Vector> VectorOf(const Value& value, size_t dimensions) {
  if (!value.is_list() || value.list_size() != dimensions) return std::nullopt;
  if (value.is_packed_list()) {
    if (!IsIndexable(*value.packed_list())) return std::nullopt;
    return *value.packed_list();
  }
  Vector vector;
  vector.reserve(dimensions);
  for (const Value& item : value.list()) {
    if (!item.is_number()) return std::nullopt;
    vector.push_back(item.is_float() ? item.float_value() : static_cast<double>(item.integer()));
  }
  if (!IsIndexable(vector)) return std::nullopt;
  return vector;
}

double SquaredLength(const Vector& vector) {
  double sum = 0;
  for (const double x : vector) sum += x * x;
  return sum;
}

std::optional<double> CosineSimilarity(const Vector& a, const Vector& b) {
  double product = 0;
  double left = 0;
  double right = 0;
  for (size_t i = 0; i < a.size(); ++i) {
    product += a[i] * b[i];
    left += a[i] * a[i];
    right += b[i] * b[i];
  }
  if (left == 0 || right == 0) return std::nullopt;
  // One root is exact for parallel vectors, but the product under it may leave the range.
  const double squares = left * right;
  const double cosine =
      product / (std::isnormal(squares) ? std::sqrt(squares) : std::sqrt(left) * std::sqrt(right));
  return std::clamp((1 + cosine) / 2, 0.0, 1.0);
}

double EuclideanSimilarity(const Vector& a, const Vector& b) {
  double sum = 0;
  for (size_t i = 0; i < a.size(); ++i) sum += (a[i] - b[i]) * (a[i] - b[i]);
  return 1 / (1 + sum);
}

}  // namespace graphdb::graph
