// Point: a position in one of four coordinate reference systems.
//
// Invariant of a valid point (CheckPoint): its coordinates are finite, none is -0.0, and `z` is 0
// in two dimensions. Equal points therefore have equal bytes.
//
// Value type and pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace graphdb::graph {

inline constexpr uint32_t kWgs84 = 4326;
inline constexpr uint32_t kWgs84In3d = 4979;
inline constexpr uint32_t kCartesian = 7203;
inline constexpr uint32_t kCartesianIn3d = 9157;

struct Point {
  uint32_t srid = kCartesian;
  double x = 0;  // the longitude of a geographic point, in degrees
  double y = 0;  // its latitude
  double z = 0;  // its height in meters

  bool is_geographic() const { return srid == kWgs84 || srid == kWgs84In3d; }
  bool is_3d() const { return srid == kWgs84In3d || srid == kCartesianIn3d; }

  friend auto operator<=>(const Point&, const Point&) = default;
};

absl::Status CheckPoint(const Point& point);
// Wraps a longitude into [-180, 180] and replaces -0.0, then checks the point.
absl::StatusOr<Point> MakePoint(Point point);

// What point() takes: numbers by lower-case name, and optionally the name of a reference system.
struct PointFields {
  std::map<std::string, double> numbers;
  std::string crs;
};
absl::StatusOr<Point> MakePoint(PointFields fields);

absl::string_view CrsName(const Point& point);
// point({x: 1.0, y: 2.0, crs: 'cartesian'})
std::string PointText(const Point& point);
// Takes what PointText writes, or only its map. `default_crs` applies if the text names no system.
absl::StatusOr<Point> ParsePoint(absl::string_view text, absl::string_view default_crs = "");
// Whether MakePoint knows a reference system of this name.
bool IsCrsName(absl::string_view name);

// In meters on a sphere for geographic points. Unset if the reference systems differ.
std::optional<double> Distance(const Point& a, const Point& b);
// Bounds for the x of every point within `distance` of `center`. The first is the greater one if
// the span crosses the 180th meridian.
std::pair<double, double> SpanOfX(const Point& center, double distance);

}  // namespace graphdb::graph
