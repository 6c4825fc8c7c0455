#include "core/cluster/api/moment.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/time/time.h"

namespace graphdb::cluster {
namespace {

constexpr size_t kTextBytesMax = 64;
constexpr size_t kDateBytes = 10;

}  // namespace

std::string NamedMoment::ToString() const {
  return is_time() ? MomentTimeText(unix_ms) : absl::StrCat("timestamp ", timestamp.value());
}

absl::StatusOr<NamedMoment> ParseMoment(absl::string_view given) {
  const absl::string_view text = absl::StripAsciiWhitespace(given);
  uint64_t number = 0;
  if (absl::c_all_of(text, [](char c) { return c >= '0' && c <= '9'; })) {
    if (absl::SimpleAtoi(text, &number) && number != 0) return NamedMoment{Timestamp(number)};
  } else if (text.size() <= kTextBytesMax && text.size() > kDateBytes && text[4] == '-') {
    // `date --rfc-3339` writes a space, and `date -Ins` a comma.
    const std::string form = absl::StrReplaceAll(text, {{" ", "T"}, {",", "."}});
    absl::Time time;
    if (absl::ParseTime(absl::RFC3339_full, form, &time, nullptr)) {
      return NamedMoment{Timestamp(), absl::ToUnixMillis(time)};
    }
  }
  return absl::InvalidArgumentError(
      absl::StrCat("got '", absl::Utf8SafeCHexEscape(given.substr(0, kTextBytesMax)),
                   "', expected a time with its offset, such as 2026-01-31T14:05:00Z or ",
                   "2026-01-31T15:05:00.250+01:00, or a commit timestamp"));
}

std::string MomentTimeText(int64_t unix_ms) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", absl::FromUnixMillis(unix_ms),
                          absl::UTCTimeZone());
}

}  // namespace graphdb::cluster
