// Functions of numbers, and of chance.
#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/function_tables.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

using Result = absl::StatusOr<Datum>;

absl::Status NotNumber(const Datum& got) {
  return RuntimeError("TypeError", "InvalidArgumentType",
                      absl::StrCat("expected a number, got ", WithArticle(got.kind())));
}

template <double (*kFunction)(double)>
Result Apply(EvalContext&, const Datum* args, size_t) {
  if (!args[0].is_number()) return NotNumber(args[0]);
  return Datum::Float(kFunction(args[0].number()));
}

Result Abs(EvalContext&, const Datum* args, size_t) {
  if (args[0].is_float()) return Datum::Float(std::fabs(args[0].float_value()));
  if (!args[0].is_integer()) return NotNumber(args[0]);
  const int64_t value = args[0].integer();
  if (value == INT64_MIN) {
    return RuntimeError("ArithmeticError", "IntegerOverflow", "abs() overflows");
  }
  return Datum::Integer(value < 0 ? -value : value);
}

Result Sign(EvalContext&, const Datum* args, size_t) {
  if (!args[0].is_number()) return NotNumber(args[0]);
  const double value = args[0].number();
  return Datum::Integer(value > 0 ? 1 : value < 0 ? -1 : 0);
}

Result IsNan(EvalContext&, const Datum* args, size_t) {
  if (!args[0].is_number()) return NotNumber(args[0]);
  return Datum::Boolean(std::isnan(args[0].number()));
}

// Halves go up, as Cypher says, not away from zero.
// Not floor(value + 0.5): the sum is rounded itself.
double RoundHalfUp(double value) {
  const double below = std::floor(value);
  return value - below >= 0.5 ? below + 1 : below;
}

// The digits that round() cuts off.
struct Cut {
  bool negative = false;  // the number
  int half = 0;           // below 0, 0, above 0: less than a half, a half, more
  bool odd = false;       // the last digit that stays
};

struct RoundingMode {
  absl::string_view name;
  bool (*away)(const Cut& cut);  // from zero, or else towards it
};

constexpr RoundingMode kRoundingModes[] = {
    {"UP", [](const Cut&) { return true; }},
    {"DOWN", [](const Cut&) { return false; }},
    {"CEILING", [](const Cut& cut) { return !cut.negative; }},
    {"FLOOR", [](const Cut& cut) { return cut.negative; }},
    {"HALF_UP", [](const Cut& cut) { return cut.half >= 0; }},
    {"HALF_DOWN", [](const Cut& cut) { return cut.half > 0; }},
    {"HALF_EVEN", [](const Cut& cut) { return cut.half > 0 || (cut.half == 0 && cut.odd); }},
};

// Rounds what is written: 1.005 is a half of 0.01, though the float is a bit less.
double RoundDigits(double value, int64_t precision, const RoundingMode& mode) {
  char text[32];
  const auto written =
      std::to_chars(text, std::end(text), std::fabs(value), std::chars_format::scientific);
  const std::pair<absl::string_view, absl::string_view> parts = absl::StrSplit(
      absl::string_view(text, static_cast<size_t>(written.ptr - text)), absl::MaxSplits('e', 1));
  std::string digits = absl::StrReplaceAll(parts.first, {{".", ""}});
  int64_t exponent = 0;
  GRAPHDB_CHECK(absl::SimpleAtoi(parts.second, &exponent)) << value;
  const int64_t kept = exponent + 1 + precision;
  if (kept >= static_cast<int64_t>(digits.size())) return value;
  if (kept < 0) digits.insert(0, static_cast<size_t>(-kept), '0');
  const auto point = static_cast<size_t>(std::max<int64_t>(kept, 0));
  uint64_t units = 0;
  for (size_t i = 0; i < point; ++i) units = units * 10 + static_cast<uint64_t>(digits[i] - '0');
  const int half = digits.compare(point, std::string::npos, "5");
  if (mode.away({value < 0, half, units % 2 == 1})) ++units;
  double rounded = 0;
  GRAPHDB_CHECK(absl::SimpleAtod(absl::StrCat(units, "e", -precision), &rounded)) << value;
  return value < 0 ? 0 - rounded : rounded;  // never -0.0
}

Result Round(EvalContext&, const Datum* args, size_t count) {
  constexpr int64_t kMostDigits = 400;  // behind the point of any float
  if (!args[0].is_number()) return NotNumber(args[0]);
  const double value = args[0].number() + 0.0;  // never -0.0
  if (count == 1) return Datum::Float(RoundHalfUp(value));
  const int64_t digits = IntegerArgument(args[1]).value_or(-1);
  if (digits < 0) {
    return RuntimeError("ArgumentError", "NumberOutOfRange",
                        "the precision of round() is an integer, 0 or more");
  }
  // Without digits behind the point round(x, 0) is round(x); with them halves go away from zero.
  if (count == 2 && digits == 0) return Datum::Float(RoundHalfUp(value));
  const std::string wanted = count < 3 ? "HALF_UP" : args[2].is_string() ? args[2].string() : "";
  const auto mode = std::find_if(std::begin(kRoundingModes), std::end(kRoundingModes),
                                 [&](const RoundingMode& known) { return known.name == wanted; });
  if (mode == std::end(kRoundingModes)) {
    return RuntimeError("ArgumentError", "InvalidArgumentValue",
                        "the mode of round() is one of UP, DOWN, CEILING, FLOOR, HALF_UP, "
                        "HALF_DOWN and HALF_EVEN");
  }
  if (!std::isfinite(value)) return Datum::Float(value);
  return Datum::Float(RoundDigits(value, std::min(digits, kMostDigits), *mode));
}

double Cotangent(double value) { return 1.0 / std::tan(value); }
// As in Neo4j, it is not defined at 0.
double HyperbolicCotangent(double value) {
  return value == 0 ? std::nan("") : 1.0 / std::tanh(value);
}
double Haversine(double value) { return (1.0 - std::cos(value)) / 2.0; }
double Degrees(double value) { return value * 180.0 / M_PI; }
double Radians(double value) { return value * M_PI / 180.0; }

Result Atan2(EvalContext&, const Datum* args, size_t) {
  if (!args[0].is_number()) return NotNumber(args[0]);
  if (!args[1].is_number()) return NotNumber(args[1]);
  return Datum::Float(std::atan2(args[0].number(), args[1].number()));
}

Result Pi(EvalContext&, const Datum*, size_t) { return Datum::Float(M_PI); }
Result E(EvalContext&, const Datum*, size_t) { return Datum::Float(M_E); }

Result Rand(EvalContext& context, const Datum*, size_t) {
  constexpr uint64_t kSteps = uint64_t{1} << 53;
  GRAPHDB_ASSIGN_OR_RETURN(const uint64_t drawn, Draw(context));
  return Datum::Float(static_cast<double>(drawn >> 11) / static_cast<double>(kSteps));
}

// Version 4 of RFC 9562: 122 bits of chance.
Result RandomUuid(EvalContext& context, const Datum*, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(uint64_t high, Draw(context));
  GRAPHDB_ASSIGN_OR_RETURN(uint64_t low, Draw(context));
  high = (high & ~uint64_t{0xf000}) | 0x4000;
  low = (low >> 2) | (uint64_t{1} << 63);
  return Datum::String(absl::StrFormat("%08x-%04x-%04x-%04x-%012x", high >> 32, high >> 16 & 0xffff,
                                       high & 0xffff, low >> 48, low & 0xffff'ffff'ffff));
}

constexpr FunctionSpec kSpecs[] = {
    {"Numeric", "abs(input :: INTEGER | FLOAT) :: INTEGER | FLOAT", "The absolute value.", Abs,
     kOnShards},
    {"Numeric", "sign(input :: INTEGER | FLOAT) :: INTEGER", "The sign of a number: -1, 0 or 1.",
     Sign, kOnShards},
    {"Numeric", "isNaN(input :: INTEGER | FLOAT) :: BOOLEAN", "Whether a number is NaN.", IsNan,
     kOnShards},
    {"Numeric",
     "round(value :: INTEGER | FLOAT, [precision :: INTEGER | FLOAT], [mode :: STRING]) :: FLOAT",
     "Rounds to a number of decimal places. The mode is UP, DOWN, CEILING, FLOOR, HALF_UP, "
     "HALF_DOWN or HALF_EVEN. round(-2.5) is -2.0.",
     Round, kOnShards},
    {"Numeric", "ceil(input :: INTEGER | FLOAT) :: FLOAT", "Rounds up to a whole number.",
     Apply<std::ceil>, kOnShards},
    {"Numeric", "floor(input :: INTEGER | FLOAT) :: FLOAT", "Rounds down to a whole number.",
     Apply<std::floor>, kOnShards},
    {"Logarithmic", "sqrt(input :: INTEGER | FLOAT) :: FLOAT", "The square root.", Apply<std::sqrt>,
     kOnShards},
    {"Logarithmic", "exp(input :: INTEGER | FLOAT) :: FLOAT", "The number e raised to a power.",
     Apply<std::exp>, kOnShards},
    {"Logarithmic", "log(input :: INTEGER | FLOAT) :: FLOAT", "The natural logarithm.",
     Apply<std::log>, kOnShards},
    {"Logarithmic", "log10(input :: INTEGER | FLOAT) :: FLOAT", "The logarithm to the base 10.",
     Apply<std::log10>, kOnShards},
    {"Trigonometric", "sin(input :: INTEGER | FLOAT) :: FLOAT", "The sine of an angle in radians.",
     Apply<std::sin>, kOnShards},
    {"Trigonometric", "cos(input :: INTEGER | FLOAT) :: FLOAT",
     "The cosine of an angle in radians.", Apply<std::cos>, kOnShards},
    {"Trigonometric", "tan(input :: INTEGER | FLOAT) :: FLOAT",
     "The tangent of an angle in radians.", Apply<std::tan>, kOnShards},
    {"Trigonometric", "cot(input :: INTEGER | FLOAT) :: FLOAT",
     "The cotangent of an angle in radians.", Apply<Cotangent>, kOnShards},
    {"Trigonometric", "asin(input :: INTEGER | FLOAT) :: FLOAT", "The arcsine, in radians.",
     Apply<std::asin>, kOnShards},
    {"Trigonometric", "acos(input :: INTEGER | FLOAT) :: FLOAT", "The arccosine, in radians.",
     Apply<std::acos>, kOnShards},
    {"Trigonometric", "atan(input :: INTEGER | FLOAT) :: FLOAT", "The arctangent, in radians.",
     Apply<std::atan>, kOnShards},
    {"Trigonometric", "sinh(input :: INTEGER | FLOAT) :: FLOAT", "The hyperbolic sine.",
     Apply<std::sinh>},
    {"Trigonometric", "cosh(input :: INTEGER | FLOAT) :: FLOAT", "The hyperbolic cosine.",
     Apply<std::cosh>},
    {"Trigonometric", "tanh(input :: INTEGER | FLOAT) :: FLOAT", "The hyperbolic tangent.",
     Apply<std::tanh>},
    {"Trigonometric", "coth(input :: INTEGER | FLOAT) :: FLOAT", "The hyperbolic cotangent.",
     Apply<HyperbolicCotangent>},
    {"Trigonometric", "haversin(input :: INTEGER | FLOAT) :: FLOAT",
     "Half the versine of an angle in radians.", Apply<Haversine>, kOnShards},
    {"Trigonometric", "degrees(input :: INTEGER | FLOAT) :: FLOAT", "Converts radians to degrees.",
     Apply<Degrees>, kOnShards},
    {"Trigonometric", "radians(input :: INTEGER | FLOAT) :: FLOAT", "Converts degrees to radians.",
     Apply<Radians>, kOnShards},
    {"Trigonometric", "atan2(y :: INTEGER | FLOAT, x :: INTEGER | FLOAT) :: FLOAT",
     "The angle of a point, in radians.", Atan2, kOnShards},
    {"Trigonometric", "pi() :: FLOAT", "The number pi.", Pi, kOnShards},
    {"Logarithmic", "e() :: FLOAT", "The base of the natural logarithm.", E, kOnShards},
    {"Numeric", "rand() :: FLOAT", "A random float that is at least 0 and less than 1.", Rand,
     kRandom},
    {"Scalar", "randomUUID() :: STRING", "A random UUID.", RandomUuid, kRandom},
};

}  // namespace

absl::Span<const FunctionSpec> MathFunctions() { return kSpecs; }

}  // namespace graphdb::cypher
