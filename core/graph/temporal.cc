#include "core/graph/temporal.h"

#include <algorithm>
#include <array>
#include <cstdlib>

#include "absl/numeric/int128.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/coding.h"

namespace graphdb::graph {
namespace {

constexpr size_t kZoneBytesMax = 64;
constexpr int64_t kFirstDay = -365'243'219'162;  // -999999999-01-01
constexpr int64_t kLastDay = 365'241'780'471;    // +999999999-12-31

absl::int128 AverageSeconds(const Temporal& duration) {
  return absl::int128(duration.months) * kSecondsPerAverageMonth +
         absl::int128(duration.days) * kSecondsPerDay + duration.seconds;
}

bool IsZoneText(absl::string_view zone) {
  return zone.size() <= kZoneBytesMax && std::all_of(zone.begin(), zone.end(), [](char c) {
           return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '/' || c == '_' ||
                  c == '-' || c == '+';
         });
}

// The field that is wrong, or an empty text.
absl::string_view WrongField(const Temporal& value) {
  const TemporalKind kind = value.kind;
  if (value.nanos < 0 || value.nanos >= (kind == TemporalKind::kDate ? 1 : kNanosPerSecond)) {
    return "fraction of a second";
  }
  if (std::abs(int64_t{value.offset}) > (HasZone(kind) ? kOffsetSecondsMax : 0)) return "offset";
  if (kind == TemporalKind::kDateTime ? !IsZoneText(value.zone) : !value.zone.empty()) {
    return "time zone";
  }
  if (value.is_duration()) {
    const absl::int128 length = AverageSeconds(value);
    return length < INT64_MIN || length > INT64_MAX ? "length" : "";
  }
  if (value.months != 0) return "number of months";
  if (HasDate(kind) ? value.days < kFirstDay || value.days > kLastDay : value.days != 0) {
    return "year";
  }
  return value.seconds < 0 || value.seconds >= (HasTime(kind) ? kSecondsPerDay : 1) ? "time" : "";
}

// Followed by the name of the zone, these determine the order and the value.
std::array<int64_t, 4> SortFields(const Temporal& value) {
  if (value.is_duration()) {
    return {static_cast<int64_t>(AverageSeconds(value)), value.nanos, value.months, value.days};
  }
  return {value.epoch_seconds(), value.nanos, value.offset, 0};
}

}  // namespace

absl::string_view TemporalKindName(TemporalKind kind) {
  static constexpr absl::string_view kNames[] = {"date",          "localtime", "time",
                                                 "localdatetime", "datetime",  "duration"};
  return kNames[static_cast<size_t>(kind) - 1];
}

absl::Status CheckTemporal(const Temporal& value) {
  if (value.kind < TemporalKind::kDate || value.kind > TemporalKind::kDuration) {
    return absl::InvalidArgumentError("a temporal value has an unknown kind");
  }
  const absl::string_view field = WrongField(value);
  if (field.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the ", field, " of a ", TemporalKindName(value.kind), " is out of range"));
}

int SortRank(TemporalKind kind) {
  static constexpr int kRanks[] = {2, 4, 3, 1, 0, 5};
  return kRanks[static_cast<size_t>(kind) - 1];
}

int CompareTemporal(const Temporal& a, const Temporal& b) {
  if (a.kind != b.kind) return SortRank(a.kind) - SortRank(b.kind);
  const std::array<int64_t, 4> first = SortFields(a);
  const std::array<int64_t, 4> second = SortFields(b);
  if (first != second) return first < second ? -1 : 1;
  return a.zone.compare(b.zone);
}

void AppendSortKey(const Temporal& value, std::string* out) {
  const std::array<int64_t, 4> fields = SortFields(value);
  const size_t used = value.is_duration() ? 4 : HasZone(value.kind) ? 3 : 2;
  for (size_t i = 0; i < used; ++i) {
    PutBig64(out, static_cast<uint64_t>(fields[i]) ^ (uint64_t{1} << 63));
  }
  if (value.kind == TemporalKind::kDateTime) out->append(value.zone).push_back(0);
}

}  // namespace graphdb::graph
