#include "core/graph/point.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <numbers>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"

namespace graphdb::graph {
namespace {

constexpr double kEarthRadiusMeters = 6'378'140;
constexpr size_t kShownBytes = 80;

struct System {
  uint32_t srid;
  absl::string_view name;
};
constexpr System kSystems[] = {{kWgs84, "wgs-84"},
                               {kWgs84In3d, "wgs-84-3d"},
                               {kCartesian, "cartesian"},
                               {kCartesianIn3d, "cartesian-3d"}};

absl::Status Invalid(absl::string_view why) { return absl::InvalidArgumentError(why); }

absl::Status UnknownSystem() {
  return Invalid(
      "the reference system of a point must be wgs-84 (4326), wgs-84-3d (4979), cartesian (7203) "
      "or cartesian-3d (9157)");
}

std::optional<double> Take(PointFields& fields, const std::string& name) {
  const auto entry = fields.numbers.extract(name);
  return entry.empty() ? std::nullopt : std::optional(entry.mapped());
}

// 0 if the fields name no system.
absl::StatusOr<uint32_t> TakeSystem(PointFields& fields) {
  const std::optional<double> srid = Take(fields, "srid");
  if (!srid.has_value() && fields.crs.empty()) return 0;
  for (const System& system : kSystems) {
    if (srid.value_or(system.srid) == system.srid &&
        (fields.crs.empty() || absl::EqualsIgnoreCase(fields.crs, system.name))) {
      return system.srid;
    }
  }
  return UnknownSystem();
}

std::string NumberText(double value) {
  char buffer[32];
  std::string text(buffer, std::to_chars(buffer, buffer + sizeof(buffer), value).ptr);
  return text.find_first_of(".e") == std::string::npos ? text + ".0" : text;
}

std::string Unquoted(absl::string_view text) {
  text = absl::StripAsciiWhitespace(text);
  if (text.size() >= 2 && text.front() == text.back() && (text[0] == '\'' || text[0] == '"')) {
    text = text.substr(1, text.size() - 2);
  }
  return absl::AsciiStrToLower(text);
}

}  // namespace

absl::Status CheckPoint(const Point& point) {
  if (CrsName(point).empty()) return UnknownSystem();
  for (const double coordinate : {point.x, point.y, point.z}) {
    if (!std::isfinite(coordinate) || (coordinate == 0 && std::signbit(coordinate))) {
      return Invalid("the coordinates of a point must be finite numbers");
    }
  }
  if (!point.is_3d() && point.z != 0) return Invalid("a point in two dimensions has no height");
  if (point.is_geographic() && (std::fabs(point.y) > 90 || std::fabs(point.x) > 180)) {
    return Invalid("a latitude must be between -90 and 90, and a longitude between -180 and 180");
  }
  return absl::OkStatus();
}

absl::StatusOr<Point> MakePoint(Point point) {
  if (point.is_geographic() && std::fabs(point.x) > 180) point.x = std::remainder(point.x, 360);
  for (double* coordinate : {&point.x, &point.y, &point.z}) {
    if (*coordinate == 0) *coordinate = 0;
  }
  GRAPHDB_RETURN_IF_ERROR(CheckPoint(point));
  return point;
}

absl::StatusOr<Point> MakePoint(PointFields fields) {
  GRAPHDB_ASSIGN_OR_RETURN(const uint32_t named, TakeSystem(fields));
  const bool geographic = fields.numbers.count("longitude") > 0;
  const std::optional<double> x = Take(fields, geographic ? "longitude" : "x");
  const std::optional<double> y = Take(fields, geographic ? "latitude" : "y");
  const std::optional<double> z = Take(fields, fields.numbers.count("z") > 0 ? "z" : "height");
  if (!x.has_value() || !y.has_value() || !fields.numbers.empty()) {
    return Invalid(
        "a point takes x, y and optionally z, or longitude, latitude and optionally height, "
        "and optionally crs or srid");
  }
  Point point{named, *x, *y, z.value_or(0)};
  if (named == 0 && geographic) point.srid = z.has_value() ? kWgs84In3d : kWgs84;
  if (named == 0 && !geographic) point.srid = z.has_value() ? kCartesianIn3d : kCartesian;
  if (point.is_3d() != z.has_value() || (geographic && !point.is_geographic())) {
    return Invalid(absl::StrCat("these coordinates do not fit the system ", CrsName(point)));
  }
  return MakePoint(point);
}

absl::string_view CrsName(const Point& point) {
  for (const System& system : kSystems) {
    if (system.srid == point.srid) return system.name;
  }
  return "";
}

std::string PointText(const Point& point) {
  return absl::StrCat("point({x: ", NumberText(point.x), ", y: ", NumberText(point.y),
                      point.is_3d() ? ", z: " + NumberText(point.z) : "", ", crs: '",
                      CrsName(point), "'})");
}

absl::StatusOr<Point> ParsePoint(absl::string_view text, absl::string_view default_crs) {
  const auto malformed = [text] {
    return Invalid(absl::StrCat("'", absl::CHexEscape(text.substr(0, kShownBytes)),
                                "' is not a valid point: expected a form such as {x: 1, y: 2}"));
  };
  absl::string_view rest = absl::StripAsciiWhitespace(text);
  if (absl::ConsumePrefix(&rest, "point(") && !absl::ConsumeSuffix(&rest, ")")) return malformed();
  if (!absl::ConsumePrefix(&rest, "{") || !absl::ConsumeSuffix(&rest, "}")) return malformed();
  PointFields fields;
  for (const absl::string_view entry : absl::StrSplit(rest, absl::MaxSplits(',', 4))) {
    const std::pair<absl::string_view, absl::string_view> parts =
        absl::StrSplit(entry, absl::MaxSplits(':', 1));
    const std::string name = Unquoted(parts.first);
    double number = 0;
    if (name == "crs") {
      fields.crs = Unquoted(parts.second);
    } else if (!absl::SimpleAtod(Unquoted(parts.second), &number) ||
               !fields.numbers.emplace(name, number).second) {
      return malformed();
    }
  }
  if (fields.crs.empty() && fields.numbers.count("srid") == 0) {
    fields.crs = std::string(default_crs);
  }
  return MakePoint(std::move(fields));
}

bool IsCrsName(absl::string_view name) {
  for (const System& system : kSystems) {
    if (absl::EqualsIgnoreCase(name, system.name)) return true;
  }
  return false;
}

std::optional<double> Distance(const Point& a, const Point& b) {
  if (a.srid != b.srid) return std::nullopt;
  if (!a.is_geographic()) return std::hypot(a.x - b.x, a.y - b.y, a.z - b.z);
  constexpr double kRadians = std::numbers::pi / 180;
  const double north = std::sin((b.y - a.y) * kRadians / 2);
  const double east = std::sin((b.x - a.x) * kRadians / 2);
  const double haversine = std::min(
      1.0, north * north + std::cos(a.y * kRadians) * std::cos(b.y * kRadians) * east * east);
  const double angle = 2 * std::atan2(std::sqrt(haversine), std::sqrt(1 - haversine));
  return std::hypot(angle * (kEarthRadiusMeters + (a.z + b.z) / 2), a.z - b.z);
}

std::pair<double, double> SpanOfX(const Point& center, double distance) {
  constexpr double kSlack = 1e-9;  // for rounding
  if (!center.is_geographic()) {
    const double reach = distance + (distance + std::abs(center.x)) * kSlack;
    return {center.x - reach, center.x + reach};
  }
  constexpr double kRadians = std::numbers::pi / 180;
  const double angle = distance / kEarthRadiusMeters + kSlack;
  // Near a pole all longitudes are close, and a negative height shortens distances.
  if (center.is_3d() || std::abs(center.y) + angle / kRadians >= 89) return {-180, 180};
  const double reach = std::asin(std::sin(angle) / std::cos(center.y * kRadians)) / kRadians;
  const double west = center.x - reach;
  const double east = center.x + reach;
  return {west <= -180 ? west + 360 : west, east >= 180 ? east - 360 : east};
}

}  // namespace graphdb::graph
