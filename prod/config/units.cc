#include "prod/config/units.h"

#include <cmath>
#include <span>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace graphdb::config {
namespace {

struct Unit {
  const char* name;
  uint64_t factor;
};

// Largest first. Of two names for one unit, the first is printed.
constexpr Unit kTimeUnits[] = {{"d", 86400}, {"h", 3600}, {"m", 60}, {"min", 60}, {"s", 1}};
constexpr Unit kSizeUnits[] = {{"TiB", uint64_t{1} << 40},
                               {"TB", 1'000'000'000'000},
                               {"GiB", uint64_t{1} << 30},
                               {"GB", 1'000'000'000},
                               {"MiB", uint64_t{1} << 20},
                               {"MB", 1'000'000},
                               {"KiB", uint64_t{1} << 10},
                               {"kB", 1'000},
                               {"B", 1}};

// A double holds every whole number up to this one.
constexpr double kExactMax = 9e15;

template <typename Predicate>
absl::string_view TakeWhile(absl::string_view* text, Predicate predicate) {
  size_t length = 0;
  while (length < text->size() && predicate(static_cast<unsigned char>((*text)[length]))) ++length;
  const absl::string_view taken = text->substr(0, length);
  *text = absl::StripLeadingAsciiWhitespace(text->substr(length));
  return taken;
}

// Sums terms such as "1.5 h", whose units must become smaller from left to right.
std::optional<uint64_t> Parse(absl::string_view text, std::span<const Unit> units) {
  if (text == "0") return 0;
  double total = 0;
  auto unit = units.begin();
  do {
    const absl::string_view digits =
        TakeWhile(&text, [](unsigned char c) { return absl::ascii_isdigit(c) || c == '.'; });
    const absl::string_view name = TakeWhile(&text, absl::ascii_isalpha);
    while (unit != units.end() && !absl::EqualsIgnoreCase(unit->name, name)) ++unit;
    double number = 0;
    if (unit == units.end() || !absl::SimpleAtod(digits, &number)) return std::nullopt;
    total += number * static_cast<double>(unit->factor);
    ++unit;
  } while (!text.empty());
  if (total > kExactMax) return std::nullopt;
  // Rounding up keeps a small value from turning into 0, which switches a feature off.
  return total > 0 && total < 1 ? 1 : static_cast<uint64_t>(std::llround(total));
}

std::string Format(uint64_t value, std::span<const Unit> units) {
  for (const Unit& unit : units) {
    if (value != 0 && value % unit.factor == 0) return absl::StrCat(value / unit.factor, unit.name);
  }
  return "0";
}

}  // namespace

std::optional<uint64_t> ParseSeconds(absl::string_view text) { return Parse(text, kTimeUnits); }
std::optional<uint64_t> ParseMilliseconds(absl::string_view text) {
  if (absl::ConsumeSuffix(&text, "ms")) {
    uint64_t count = 0;
    const bool digits = text.find_first_not_of("0123456789") == absl::string_view::npos;
    return digits && absl::SimpleAtoi(text, &count) ? std::make_optional(count) : std::nullopt;
  }
  const std::optional<uint64_t> seconds = ParseSeconds(text);
  if (!seconds.has_value() || *seconds > UINT64_MAX / 1000) return std::nullopt;
  return *seconds * 1000;
}

std::optional<uint64_t> ParseBytes(absl::string_view text) { return Parse(text, kSizeUnits); }
std::string FormatSeconds(uint64_t seconds) { return Format(seconds, kTimeUnits); }
std::string FormatBytes(uint64_t bytes) { return Format(bytes, kSizeUnits); }

}  // namespace graphdb::config
