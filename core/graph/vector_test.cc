#include "core/graph/vector.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "core/env/random.h"
#include "core/graph/index_key.h"
#include "core/graph/vector_codes.h"
#include "gtest/gtest.h"

namespace graphdb::graph {
namespace {

double Between(Random& random, double low, double high) {
  return low + (high - low) * static_cast<double>(random.Below(1'000'001)) / 1e6;
}

Vector RandomVector(Random& random, size_t dimensions, double size) {
  Vector vector(dimensions);
  for (double& x : vector) x = Between(random, -size, size);
  return vector;
}

TEST(VectorCodesTest, NoBoundIsBelowItsScore) {
  constexpr double kSizes[] = {0, 1e-300, 1e-160, 1e-30, 1, 1, 1, 1e9, 3e38};
  Random random(1);
  for (const size_t dimensions : std::vector<size_t>{1, 2, 31, 33, 384, kDimensionsMax}) {
    std::vector<Vector> vectors = {Vector(dimensions, 1.0), Vector(dimensions, -1.0)};
    for (int i = 0; i < 40; ++i) {
      vectors.push_back(RandomVector(random, dimensions, kSizes[random.Below(std::size(kSizes))]));
    }
    VectorCodes codes(dimensions);
    for (const Vector& vector : vectors) codes.Add(vector);
    std::vector<double> cosines;
    std::vector<double> distances;
    for (const Vector& query : vectors) {
      codes.Bound(CodedQuery(query, false), &cosines);
      codes.Bound(CodedQuery(query, true), &distances);
      for (size_t i = 0; i < vectors.size(); ++i) {
        ASSERT_GE(cosines[i], CosineSimilarity(vectors[i], query).value_or(0)) << dimensions;
        ASSERT_GE(distances[i], EuclideanSimilarity(vectors[i], query)) << dimensions;
      }
    }
  }
}

TEST(VectorCodesTest, BoundsAreTight) {
  Random random(2);
  const Vector stored = RandomVector(random, 384, 1);
  const Vector query = RandomVector(random, 384, 1);
  VectorCodes codes(384);
  codes.Add(stored);
  std::vector<double> bounds;
  codes.Bound(CodedQuery(query, false), &bounds);
  EXPECT_NEAR(bounds[0], CosineSimilarity(stored, query).value_or(0), 0.005);
}

TEST(DistanceRangesTest, HoldEveryPointWithinTheDistance) {
  Random random(3);
  int excluded = 0;
  for (int i = 0; i < 20'000; ++i) {
    const uint32_t srid = i % 4 == 0 ? kCartesian : kWgs84;
    const auto draw = [&] {
      const double x =
          random.Chance(1, 8) ? (random.Chance(1, 2) ? 180 : -180) : Between(random, -180, 180);
      return Point{srid, x, Between(random, -90, 90)};
    };
    const Point center = draw();
    const Point point = draw();
    const std::string key = EqualRange({Value::OfPoint(point)}).begin;
    const auto holds = [&](double distance) {
      const std::vector<IndexRange> ranges = DistanceRanges(center, distance);
      return std::any_of(ranges.begin(), ranges.end(),
                         [&](const IndexRange& one) { return one.begin <= key && key < one.end; });
    };
    const double distance = Distance(center, point).value_or(0);
    ASSERT_TRUE(holds(distance)) << PointText(center) << " " << PointText(point);
    excluded += holds(distance / 100) ? 0 : 1;
  }
  EXPECT_GT(excluded, 15'000);
}

}  // namespace
}  // namespace graphdb::graph
