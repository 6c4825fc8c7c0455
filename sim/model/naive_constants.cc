#include "sim/model/naive_constants.h"

namespace graphdb::sim {
namespace {

using Type = NaiveConstantSpec::Type;

constexpr int32_t kLeapDay = 19'782;  // 2024-02-29
constexpr int32_t kHour = 3'600;

constexpr NaiveConstantSpec kConstants[] = {
    {Type::kBytes, ""},
    {Type::kBytes, absl::string_view("\0", 1)},
    {Type::kBytes, absl::string_view("\0\1", 2)},
    {Type::kBytes, "a"},
    {Type::kBytes, "\xff"},
    {Type::kBytes, "\xff\xff"},
    {Type::kPoint, "point({longitude: 3, latitude: 2})", {4326, 3, 2}},
    {Type::kPoint, "point({x: -1, y: 5})", {7203, -1, 5}},
    {Type::kPoint, "point({x: 3, y: 1})", {7203, 3, 1}},
    {Type::kPoint, "point({x: 3, y: 2})", {7203, 3, 2}},
    {Type::kPoint, "point({x: 3, y: 2, z: 0})", {9157, 3, 2, 0}},
    {Type::kPoint, "point({x: 3, y: 2, z: 1})", {9157, 3, 2, 1}},
    {Type::kDateTime, "datetime('1969-12-31T23:00Z')", {0, -1, 23 * kHour}},
    {Type::kDateTime, "datetime('2024-02-29T12:00+02:00')", {0, kLeapDay, 12 * kHour, 0, 7'200}},
    {Type::kDateTime, "datetime('2024-02-29T11:00Z')", {0, kLeapDay, 11 * kHour}},
    // The same instant as the previous one.
    {Type::kDateTime, "datetime('2024-02-29T12:00+01:00')", {0, kLeapDay, 12 * kHour, 0, kHour}},
    {Type::kDateTime, "datetime('2024-02-29T11:00:00.000000001Z')", {0, kLeapDay, 11 * kHour, 1}},
    {Type::kLocalDateTime, "localdatetime('1969-12-31T23:00')", {0, -1, 23 * kHour}},
    {Type::kLocalDateTime, "localdatetime('2024-02-29T00:00')", {0, kLeapDay}},
    {Type::kLocalDateTime, "localdatetime('2024-02-29T00:00:00.5')", {0, kLeapDay, 0, 500'000'000}},
    {Type::kLocalDateTime, "localdatetime('2024-02-29T11:00')", {0, kLeapDay, 11 * kHour}},
    {Type::kDate, "date('1969-12-31')", {0, -1}},
    {Type::kDate, "date('1970-01-01')", {0, 0}},
    {Type::kDate, "date('2024-02-29')", {0, kLeapDay}},
    {Type::kDate, "date('2024-03-01')", {0, kLeapDay + 1}},
    {Type::kTime, "time('12:00+02:00')", {0, 0, 12 * kHour, 0, 2 * kHour}},
    {Type::kTime, "time('10:00-01:00')", {0, 0, 10 * kHour, 0, -kHour}},
    {Type::kTime, "time('11:00Z')", {0, 0, 11 * kHour}},
    {Type::kTime, "time('11:00:01Z')", {0, 0, 11 * kHour + 1}},
    {Type::kLocalTime, "localtime('00:00')", {}},
    {Type::kLocalTime, "localtime('11:00')", {0, 0, 11 * kHour}},
    {Type::kLocalTime, "localtime('11:00:00.000000001')", {0, 0, 11 * kHour, 1}},
    {Type::kDuration, "duration({seconds: -1})", {0, 0, -1}},
    {Type::kDuration, "duration('PT24H')", {0, 0, 24 * kHour}},
    {Type::kDuration, "duration('P1D')", {0, 1}},
    {Type::kDuration, "duration('P30D')", {0, 30}},
    {Type::kDuration, "duration('P1M')", {1}},
    {Type::kDuration, "duration('P31D')", {0, 31}},
};

}  // namespace

absl::Span<const NaiveConstantSpec> NaiveConstants() { return kConstants; }

}  // namespace graphdb::sim
