// TemporalText and OffsetText.
#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/graph/temporal_text.h"

namespace graphdb::graph {
namespace {

void AppendDate(absl::CivilDay day, std::string* out) {
  const char* const sign = day.year() < 0 ? "-" : day.year() > 9999 ? "+" : "";
  absl::StrAppendFormat(out, "%s%04d-%02d-%02d", sign, std::abs(day.year()), day.month(),
                        day.day());
}

// Without seconds if they are zero, and with three, six or nine decimals.
void AppendTime(const Temporal& value, std::string* out) {
  absl::StrAppendFormat(out, "%02d:%02d", value.seconds / 3600, value.seconds / 60 % 60);
  if (value.seconds % 60 == 0 && value.nanos == 0) return;
  absl::StrAppendFormat(out, ":%02d", value.seconds % 60);
  if (value.nanos == 0) return;
  const size_t digits = value.nanos % 1'000'000 == 0 ? 3 : value.nanos % 1000 == 0 ? 6 : 9;
  absl::StrAppend(out, ".", absl::StrFormat("%09d", value.nanos).substr(0, digits));
}

void AppendPart(int64_t amount, absl::string_view unit, std::string* out) {
  if (amount != 0) absl::StrAppend(out, amount, unit);
}

std::string DurationText(const Temporal& duration) {
  std::string out = "P";
  AppendPart(duration.months / 12, "Y", &out);
  AppendPart(duration.months % 12, "M", &out);
  AppendPart(duration.days, "D", &out);
  if (duration.seconds == 0 && duration.nanos == 0) return out == "P" ? "PT0S" : out;
  const bool borrows = duration.seconds < 0 && duration.nanos != 0;
  const int64_t seconds = duration.seconds + (borrows ? 1 : 0);
  out += 'T';
  AppendPart(seconds / 3600, "H", &out);
  AppendPart(seconds / 60 % 60, "M", &out);
  if (duration.nanos == 0) {
    AppendPart(seconds % 60, "S", &out);
    return out;
  }
  absl::StrAppendFormat(&out, "%s%d.%09d", borrows ? "-" : "", std::abs(seconds % 60),
                        borrows ? kNanosPerSecond - duration.nanos : duration.nanos);
  out.erase(out.find_last_not_of('0') + 1);
  return out + "S";
}

}  // namespace

std::string OffsetText(int32_t offset) {
  if (offset == 0) return "Z";
  const int32_t size = std::abs(offset);
  std::string out =
      absl::StrFormat("%c%02d:%02d", offset < 0 ? '-' : '+', size / 3600, size / 60 % 60);
  if (size % 60 != 0) absl::StrAppendFormat(&out, ":%02d", size % 60);
  return out;
}

std::string TemporalText(const Temporal& value) {
  if (value.is_duration()) return DurationText(value);
  std::string out;
  if (HasDate(value.kind)) AppendDate(value.date(), &out);
  if (HasDate(value.kind) && HasTime(value.kind)) out += 'T';
  if (HasTime(value.kind)) AppendTime(value, &out);
  if (HasZone(value.kind)) out += OffsetText(value.offset);
  if (!value.zone.empty()) absl::StrAppend(&out, "[", value.zone, "]");
  return out;
}

}  // namespace graphdb::graph
