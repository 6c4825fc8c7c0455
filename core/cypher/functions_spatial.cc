// Functions of points.
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/cypher/error.h"
#include "core/cypher/functions.h"
#include "core/cypher/temporal_fields.h"
#include "core/graph/point.h"

namespace graphdb::cypher {
namespace {

using Result = absl::StatusOr<Datum>;

Result MakePoint(EvalContext&, const Datum* args, size_t) {
  if (args[0].is_point()) return args[0];
  if (!args[0].is_map()) {
    return RuntimeError("TypeError", "InvalidArgumentValue",
                        absl::StrCat("point() takes a map, not ", WithArticle(args[0].kind())));
  }
  graph::PointFields fields;
  for (const auto& [key, value] : args[0].map()) {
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

constexpr FunctionSpec Spec(absl::string_view name, int args, KindMask kinds, KindMask result,
                            FunctionBody body) {
  return {.name = name,
          .args_min = args,
          .args_max = args,
          .first = kinds,
          .others = kinds,
          .result = TypeOf(result),
          .body = body,
          .on_shards = false};
}

constexpr FunctionSpec kSpecs[] = {
    Spec("point", 1, kMapBit | kPointBit, kPointBit, MakePoint),
    Spec("point.distance", 2, kPointBit, kFloatBit, Distance),
    Spec("distance", 2, kPointBit, kFloatBit, Distance),
    Spec("point.withinbbox", 3, kPointBit, kBooleanBit, WithinBox),
};

}  // namespace

absl::Span<const FunctionSpec> SpatialFunctions() { return kSpecs; }

}  // namespace graphdb::cypher
