// Functions of points.
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/expression/temporal_fields.h"
#include "core/cypher/library/function_tables.h"
#include "core/cypher/value/error.h"
#include "core/graph/point.h"

namespace graphdb::cypher {
namespace {

using Result = absl::StatusOr<Datum>;

Result CoordinatesOf(EvalContext& context, const Datum& element) {
  DatumMap coordinates;
  for (const char* key : {"x", "y", "z", "longitude", "latitude", "height", "crs", "srid"}) {
    GRAPHDB_ASSIGN_OR_RETURN(Datum value, PropertyOf(element, key, context));
    if (!value.is_null()) coordinates[key] = std::move(value);
  }
  return Datum::Map(std::move(coordinates));
}

Result MakePoint(EvalContext& context, const Datum* args, size_t) {
  if (args[0].is_point()) return args[0];
  const bool of_element = args[0].is_node() || args[0].is_relationship();
  GRAPHDB_ASSIGN_OR_RETURN(const Datum given,
                           of_element ? CoordinatesOf(context, args[0]) : Result(args[0]));
  if (of_element && given.map().empty()) return Datum();
  if (!given.is_map()) {
    return RuntimeError("TypeError", "InvalidArgumentValue",
                        absl::StrCat("point() takes a map, not ", WithArticle(args[0].kind())));
  }
  graph::PointFields fields;
  for (const auto& [key, value] : given.map()) {
    if (value.is_null()) return Datum();
    const std::string name = absl::AsciiStrToLower(key);
    if (name == "crs" && value.is_string()) {
      fields.crs = value.string();
    } else if (value.is_number()) {
      fields.numbers[name] = value.number();
    } else {
      return RuntimeError(
          "TypeError", "InvalidArgumentValue",
          absl::StrCat("'", key, "' of a point cannot be ", WithArticle(value.kind())));
    }
  }
  const absl::StatusOr<graph::Point> point = graph::MakePoint(std::move(fields));
  if (!point.ok()) return AsArgumentError(point.status());
  return Datum::OfPoint(*point);
}

Result Distance(EvalContext&, const Datum* args, size_t) {
  if (!args[0].is_point() || !args[1].is_point()) return Datum();
  const std::optional<double> distance = graph::Distance(args[0].point(), args[1].point());
  return distance.has_value() ? Datum::Float(*distance) : Datum();
}

// A geographic box whose western edge lies east of its eastern one crosses the 180th meridian.
Result WithinBox(EvalContext&, const Datum* args, size_t) {
  if (!args[0].is_point() || !args[1].is_point() || !args[2].is_point()) return Datum();
  const graph::Point& point = args[0].point();
  const graph::Point& low = args[1].point();
  const graph::Point& high = args[2].point();
  if (low.srid != point.srid || high.srid != point.srid) return Datum();
  const bool crosses = point.is_geographic() && low.x > high.x;
  const bool within_x =
      crosses ? point.x >= low.x || point.x <= high.x : point.x >= low.x && point.x <= high.x;
  return Datum::Boolean(within_x && point.y >= low.y && point.y <= high.y && point.z >= low.z &&
                        point.z <= high.z);
}

constexpr FunctionSpec kSpatialFunctions[] = {
    {"Spatial", "point(input :: MAP | NODE | RELATIONSHIP | POINT) :: POINT",
     "A point from its coordinates. Other properties of a node or relationship are ignored.",
     MakePoint},
    {"Spatial", "point.distance(from :: POINT, to :: POINT) :: FLOAT",
     "The distance between two points.", Distance},
    {"Spatial", "distance(from :: POINT, to :: POINT) :: FLOAT", "The same as point.distance().",
     Distance},
    {"Spatial",
     "point.withinBBox(point :: POINT, lowerLeft :: POINT, upperRight :: POINT) :: BOOLEAN",
     "Whether a point lies in a box.", WithinBox},
};

}  // namespace

absl::Span<const FunctionSpec> SpatialFunctions() { return kSpatialFunctions; }

}  // namespace graphdb::cypher
