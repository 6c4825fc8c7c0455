// TryIndexKeys.
#include <cmath>
#include <limits>
#include <numbers>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "core/graph/index_key.h"
#include "core/graph/vector_codes.h"
#include "sim/workload/trials/trials.h"

namespace graphdb::sim {
namespace {

using graph::IndexRange;
using graph::Value;
using graph::ValueList;

constexpr int kIndexKeyCases = 120;

// Each inner list has values that can be compared, in ascending order. The lists ascend too.
std::vector<ValueList> AscendingValues() {
  using enum graph::TemporalKind;
  constexpr int64_t kExact = int64_t{1} << 53;
  constexpr double kInfinity = std::numeric_limits<double>::infinity();
  const auto at = &Value::OfTemporal;
  const auto text = &Value::String;
  const auto whole = &Value::Integer;
  const auto real = &Value::Float;
  const std::string zero(1, '\0');
  const std::string filler(93, 'b');  // the longest string that is stored without a hash
  return {
      {Value::List({}), Value::List({text("a")}), Value::List({text("a"), whole(1)}),
       Value::List({whole(1)}), Value::List({whole(1), whole(-1)}), Value::List({real(1.5)})},
      {Value::OfBytes(""), Value::OfBytes(zero), Value::OfBytes("\xff")},
      {Value::OfPoint({4326, 1, 2}), Value::OfPoint({7203, -1, 5}), Value::OfPoint({7203, -1, 6}),
       Value::OfPoint({9157, 0, 0, -1}), Value::OfPoint({9157, 0, 0, 1})},
      {at({kDateTime, 0, 0, 0, 0, 3600}), at({kDateTime}), at({kDateTime, 0, 0, 3600, 0, 3600}),
       at({kDateTime, 0, 0, 3600, 0, 3600, "CET"}), at({kDateTime, 0, 0, 0, 1})},
      {at({kLocalDateTime, 0, -1, 86'399}), at({kLocalDateTime}), at({kLocalDateTime, 0, 0, 0, 1})},
      {at({kDate, 0, -1}), at({kDate}), at({kDate, 0, 255}), at({kDate, 0, 256})},
      {at({kTime, 0, 0, 60, 0, 3600}), at({kTime}), at({kTime, 0, 0, 3600, 0, 3600})},
      {at({kLocalTime}), at({kLocalTime, 0, 0, 0, 255}), at({kLocalTime, 0, 0, 1})},
      {at({kDuration, 0, 0, -1}), at({kDuration, 0, 0, 86'400}), at({kDuration, 0, 1}),
       at({kDuration, 0, 30}), at({kDuration, 1}), at({kDuration, 0, 31})},
      {text(""), text(zero), text(zero + zero), text("\x01"), text("a"), text("a" + zero),
       text("ab"), text(filler), text(filler + "b"), text(filler + "bbb"), text(filler + "bbbb"),
       text(filler + "bbbc"), text(filler + "c"), text("c"), text("\xf4\x8f\xbf\xbf")},
      {Value::Boolean(false), Value::Boolean(true)},
      {real(-kInfinity),     real(-1e19),       whole(INT64_MIN),  whole(INT64_MIN + 1),
       whole(-kExact - 1),   whole(-kExact),    real(-0.5),        whole(0),
       real(5e-324),         whole(1),          whole(kExact),     whole(kExact + 1),
       whole(kExact + 2),    whole(kExact + 3), whole(kExact + 4), whole(INT64_MAX - 768),
       whole(INT64_MAX - 1), whole(INT64_MAX),  real(0x1p63),      real(kInfinity)},
      {real(std::numeric_limits<double>::quiet_NaN())}};
}

bool InAny(const std::vector<IndexRange>& ranges, const std::string& key) {
  return absl::c_any_of(ranges, [&](const auto& one) { return one.begin <= key && key < one.end; });
}

struct Keys {
  std::string stored;
  std::string exact;
  bool is_ordered = false;
};

Keys KeysOfValues(const ValueList& values) {
  graph::PropertyMap properties;
  std::vector<std::string> names;
  for (const Value& value : values) {
    properties[names.emplace_back(absl::StrCat("p", names.size()))] = value;
  }
  const graph::IndexKey key = graph::IndexKeyOf(properties, names).value_or(graph::IndexKey());
  return {key.bytes, graph::ExactKeyOf(properties, names).value_or(""),
          key.ordered_bytes == key.bytes.size()};
}

// An equal value of another kind, if there is one.
Value Respelled(const Value& value) {
  if (!value.is_integer() || value.integer() % (int64_t{1} << 53) != 0) return value;
  return Value::Float(value.integer() == 0 ? -0.0 : static_cast<double>(value.integer()));
}

void TryKeyOrder(const std::vector<ValueList>& kinds, Random& rng, TrialReport& report) {
  const size_t low_kind = rng.Below(kinds.size());
  const size_t high_kind = std::min(kinds.size() - 1, low_kind + (rng.Chance(1, 4) ? 1 : 0));
  const size_t low_place = rng.Below(kinds[low_kind].size());
  const size_t high_place = low_kind == high_kind ? low_place + 1 : 0;
  if (high_place == kinds[high_kind].size()) return;
  const Value& low = kinds[low_kind][low_place];
  const Value& high = kinds[high_kind][high_place];
  report.BeginCase(absl::StrCat("the index keys of ", low.ToString(), " and ", high.ToString()));
  // The second property must not decide.
  const Keys lower = KeysOfValues({low, Value::Integer(2)});
  const Keys higher = KeysOfValues({high, Value::String("")});
  report.Expect(lower.exact < higher.exact &&
                    (lower.stored < higher.stored || (!lower.is_ordered && !higher.is_ordered)),
                "they do not ascend");
  const Keys alone = KeysOfValues({low});
  report.Expect(!absl::StartsWith(higher.stored, alone.stored), "one is a prefix of the other");
  const graph::ExactValue wanted = graph::ExactValueOf({Respelled(low)});
  report.Expect(wanted.exact == alone.exact && InAny({wanted.range}, lower.stored) &&
                    !InAny({wanted.range}, higher.stored),
                "a search for the first does not find just that one");
}

void TryKeyRange(const std::vector<ValueList>& kinds, Random& rng, TrialReport& report) {
  const ValueList& values =
      kinds[rng.Chance(1, 2) ? kinds.size() - 2 * rng.Below(2) - 2 : rng.Below(kinds.size() - 1)];
  const size_t place = rng.Below(values.size());
  const size_t from = place - std::min<size_t>(place, rng.Below(3));
  const size_t to = std::min<size_t>(values.size() - 1, place + rng.Below(3));
  std::optional<graph::IndexBound> lower;
  std::optional<graph::IndexBound> upper;
  if (rng.Chance(2, 3)) lower = {Respelled(values[from]), from == place || rng.Chance(1, 2)};
  if (rng.Chance(2, 3)) upper = {Respelled(values[to]), to == place || rng.Chance(1, 2)};
  const ValueList equal(rng.Below(2), OneOf(rng, OneOf(rng, kinds)));
  ValueList all = equal;
  all.push_back(values[place]);
  all.push_back(Value::Integer(1));
  const std::string key = KeysOfValues(all).stored;
  report.BeginCase("the index key of " + Value::List(all).ToString());
  report.Expect(InAny({graph::BoundedRange(equal, lower, upper)}, key),
                absl::StrCat("it is not in the range from ", values[from].ToString(), " to ",
                             values[to].ToString()));
  if (!values[place].is_string()) return;
  const std::string& text = values[place].string();
  const size_t size = text.size() - rng.Below(std::min<size_t>(text.size(), 4) + 1);
  report.Expect(InAny({graph::PrefixRange(equal, text.substr(0, size))}, key),
                absl::StrCat("it is not in the range of its first ", size, " bytes"));
}

void TryNormalize(Random& rng, TrialReport& report) {
  const auto letter = [&rng] { return std::string(1, static_cast<char>(rng.Between('a', 'h'))); };
  std::vector<IndexRange> ranges;
  std::string listed;
  for (uint64_t left = rng.Below(5); left > 0; --left) {
    ranges.push_back({letter(), letter()});
    absl::StrAppend(&listed, " ", ranges.back().begin, ranges.back().end);
  }
  report.BeginCase("the ranges" + listed);
  const std::vector<IndexRange> joined = graph::Normalize(ranges);
  std::string end;
  for (const IndexRange& range : joined) {
    report.Expect(end < range.begin && range.begin < range.end, "they are not sorted and disjoint");
    end = range.end;
  }
  for (std::string key = "a"; key <= "h"; ++key[0]) {
    report.Expect(InAny(ranges, key) == InAny(joined, key), "joining them changes their keys");
  }
}

// In meters, from the straight line between two points on the surface.
double ArcBetween(const graph::Point& a, const graph::Point& b) {
  constexpr double kRadians = std::numbers::pi / 180;
  const auto part = [](const graph::Point& p, double turn) {
    return std::cos(p.y * kRadians) * std::cos(p.x * kRadians - turn);
  };
  const double quarter = std::numbers::pi / 2;
  const double chord = std::hypot(part(a, 0) - part(b, 0), part(a, quarter) - part(b, quarter),
                                  std::sin(a.y * kRadians) - std::sin(b.y * kRadians));
  return 2 * 6'378'140 * std::asin(std::min(1.0, chord / 2));
}

void TryPointRange(Random& rng, TrialReport& report) {
  const uint32_t srid = OneOf<uint32_t>(rng, {4326, 4326, 4979, 7203, 9157});
  const auto draw = [&] {
    return graph::Point{srid, OneOf<double>(rng, {-180, -179.5, -90, 0, 0.5, 170, 179.5, 180}),
                        OneOf<double>(rng, {-89.5, -60, 0, 0.5, 60, 88, 90}),
                        srid == 4979 || srid == 9157 ? OneOf<double>(rng, {0, -1e6, 10}) : 0};
  };
  const graph::Point center = draw();
  const graph::Point point = draw();
  report.BeginCase(absl::StrCat(graph::PointText(point), " and ", graph::PointText(center)));
  const std::string key = KeysOfValues({Value::OfPoint(point)}).stored;
  const double distance = graph::Distance(center, point).value_or(-1);
  report.Expect(InAny(graph::DistanceRanges(center, distance), key),
                "the first is not within its distance of the second");
  report.Expect(srid != 4326 || std::abs(distance - ArcBetween(center, point)) < 1,
                "their distance is wrong");
  const graph::Point corner = draw();
  const bool wraps = srid < 7203 && center.x > corner.x;
  const bool inside = wraps ? point.x >= center.x || point.x <= corner.x
                            : point.x >= center.x && point.x <= corner.x;
  report.Expect(!inside || InAny(graph::StripeRanges(center, corner), key),
                "the first is not in the box from the second to " + graph::PointText(corner));
}

void TryVectorBound(Random& rng, TrialReport& report) {
  const auto dimensions = OneOf<size_t>(rng, {1, 3, 32, 33});
  const auto draw = [&] {
    const double scale = OneOf(rng, {1.0, 1.0, 1e-3, 1e30, 1e-120, 0.0});
    graph::Vector vector(dimensions);
    for (double& x : vector) x = scale * static_cast<double>(rng.Between(-1'000, 1'000)) / 999;
    return vector;
  };
  const graph::Vector query = draw();
  const graph::Vector stored = rng.Chance(1, 4) ? query : draw();
  const bool euclidean = rng.Chance(1, 2);
  graph::VectorCodes codes(dimensions);
  codes.Add(draw());
  codes.Add(stored);
  std::vector<double> bounds;
  codes.Bound(graph::CodedQuery(query, euclidean), &bounds);
  long double product = 0;
  long double of_query = 0;
  long double of_stored = 0;
  long double apart = 0;
  for (size_t i = 0; i < dimensions; ++i) {
    const long double a = query[i];
    const long double b = stored[i];
    product += a * b;
    of_query += a * a;
    of_stored += b * b;
    apart += (a - b) * (a - b);
  }
  report.BeginCase(absl::StrCat("vectors that begin with ", query[0], " and ", stored[0]));
  const std::optional<double> score = euclidean ? graph::EuclideanSimilarity(query, stored)
                                                : graph::CosineSimilarity(query, stored);
  const bool has_score = euclidean || (of_query > 0 && of_stored > 0);
  report.Expect(score.has_value() == has_score, "it is misjudged whether they have a similarity");
  if (!score.has_value()) return;
  const long double expected =
      euclidean ? 1 / (1 + apart) : (1 + product / std::sqrt(of_query * of_stored)) / 2;
  report.Expect(std::abs(*score - expected) < 1e-9, "their similarity is wrong");
  report.Expect(bounds.size() == 2 && bounds[1] >= *score, "their similarity exceeds its bound");
}

}  // namespace

void TryIndexKeys(Random& rng, TrialReport& report) {
  const std::vector<ValueList> kinds = AscendingValues();
  for (int i = 0; i < kIndexKeyCases && report.ok(); ++i) {
    TryKeyOrder(kinds, rng, report);
    TryKeyRange(kinds, rng, report);
    if (i % 4 != 0) continue;
    TryNormalize(rng, report);
    TryPointRange(rng, report);
    TryVectorBound(rng, report);
  }
}

}  // namespace graphdb::sim
