#include "core/cypher/library/duration_pattern.h"

#include <algorithm>
#include <cstdint>
#include <optional>

#include "absl/numeric/int128.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/temporal_fields.h"

namespace graphdb::cypher {
namespace {

using graph::Temporal;

constexpr size_t kFractionDigits = 9;
constexpr absl::string_view kFractionLetters = "nS";

struct LetterUnit {
  absl::string_view letters;
  const char* field;  // of duration()
  int64_t Temporal::* part;
  int64_t size;            // in units of the part
  int64_t per_second = 1;  // of a unit below a second
};

// Larger units come first.
constexpr LetterUnit kLetterUnits[] = {
    {"yYu", "years", &Temporal::months, 12},
    {"Q", "quarters", &Temporal::months, 3},
    {"M", "months", &Temporal::months, 1},
    {"wW", "weeks", &Temporal::days, 7},
    {"dD", "days", &Temporal::days, 1},
    {"hHkK", "hours", &Temporal::seconds, 3600},
    {"m", "minutes", &Temporal::seconds, 60},
    {"s", "seconds", &Temporal::seconds, 1},
    {"A", "milliseconds", &Temporal::seconds, 1, 1000},
    {"N", "nanoseconds", &Temporal::seconds, 1, graph::kNanosPerSecond}};

// Takes the whole units out of `rest`.
absl::int128 TakeUnits(const LetterUnit& unit, Temporal& rest) {
  absl::int128 amount = rest.*unit.part / unit.size;
  rest.*unit.part %= unit.size;
  if (unit.per_second == 1) return amount;
  const auto nanos = static_cast<int32_t>(graph::kNanosPerSecond / unit.per_second);
  amount = amount * unit.per_second + rest.nanos / nanos;
  rest.nanos %= nanos;
  return amount;
}

std::string FractionOf(int32_t nanos, size_t digits) {
  std::string text = absl::StrFormat("%09d", nanos);
  text.resize(digits, '0');
  return text;
}

// Removes a number with an optional sign from the beginning of `text`. A fraction gives
// nanoseconds.
std::optional<int64_t> TakeAmount(absl::string_view& text, bool fraction) {
  const size_t sign = !fraction && text.find_first_of("+-") == 0 ? 1 : 0;
  std::string digits(text.substr(0, text.find_first_not_of("0123456789", sign)));
  text.remove_prefix(digits.size());
  if (fraction && !digits.empty()) digits.resize(kFractionDigits, '0');
  int64_t amount = 0;
  return absl::SimpleAtoi(digits, &amount) ? std::optional(amount) : std::nullopt;
}

const char* FieldOfLetter(const PatternPiece& piece) {
  const auto* const unit = std::ranges::find_if(
      kLetterUnits, [&piece](const LetterUnit& one) { return piece.is(one.letters); });
  return unit == std::end(kLetterUnits) ? "nanoseconds" : unit->field;
}

}  // namespace

std::string FormatInUnits(const Temporal& duration, const TemporalPattern& pattern) {
  const std::vector<PatternPiece>& pieces = pattern.pieces;
  std::vector<absl::int128> amounts(pieces.size());
  Temporal rest = duration;
  for (const LetterUnit& unit : kLetterUnits) {
    std::optional<absl::int128> amount;
    for (size_t i = 0; i < pieces.size(); ++i) {
      if (!pieces[i].is(unit.letters)) continue;
      if (!amount.has_value()) amount = TakeUnits(unit, rest);
      amounts[i] = *amount;
    }
  }
  std::string text;
  for (size_t i = 0; i < pieces.size(); ++i) {
    if (pieces[i].count == 0) {
      text += pieces[i].letter;
    } else if (pieces[i].is(kFractionLetters)) {
      text += FractionOf(duration.nanos, pieces[i].count);
    } else {
      absl::StrAppendFormat(&text, "%0*d", static_cast<int>(pieces[i].count), amounts[i]);
    }
  }
  return text;
}

absl::StatusOr<Temporal> ScanInUnits(absl::string_view text, const TemporalPattern& pattern) {
  DatumMap fields;
  bool matches = true;
  for (size_t i = 0; matches && i < pattern.pieces.size(); ++i) {
    const PatternPiece& piece = pattern.pieces[i];
    if (piece.count == 0) {
      matches = absl::ConsumePrefix(&text, absl::string_view(&piece.letter, 1));
      continue;
    }
    const std::optional<int64_t> amount = TakeAmount(text, piece.is(kFractionLetters));
    matches = amount.has_value() && fields.count(FieldOfLetter(piece)) == 0;
    fields[FieldOfLetter(piece)] = Datum::Integer(amount.value_or(0));
  }
  if (matches && text.empty()) return BuildDuration(fields);
  return absl::InvalidArgumentError(
      absl::StrCat("the text does not have the duration format '", pattern.text, "'"));
}

}  // namespace graphdb::cypher
