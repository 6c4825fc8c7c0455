// Operators and functions of numbers and truths: how each is written, and what it means.
#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "sim/model/naive_table.h"

namespace graphdb::sim {
namespace naive_table {
namespace {

// Exact, or the context says that it failed.
V Fitting(C& context, __int128 exact) {
  const auto result = static_cast<int64_t>(exact);
  if (result != exact) context.failed = true;
  return V::Of(result);
}

Truth And(Truth a, Truth b) {
  if (a == Truth(false) || b == Truth(false)) return false;
  return a && b ? Truth(true) : Truth();
}
Truth Not(Truth a) { return a ? Truth(!*a) : a; }
Truth Or(Truth a, Truth b) { return Not(And(Not(a), Not(b))); }
Truth Xor(Truth a, Truth b) { return a && b ? Truth(*a != *b) : Truth(); }

V In(const V& item, const NaiveList& list) {
  Truth found = false;
  for (const V& one : list) found = Or(found, NaiveEquals(item, one));
  return From(found);
}

V Number(const std::string& text) {
  std::string trimmed(absl::StripAsciiWhitespace(text));
  if (trimmed == "NaN" || trimmed == "Infinity" || trimmed == "-Infinity") {
    return V::Float(std::strtod(trimmed.c_str(), nullptr));
  }
  if (!trimmed.empty() && std::string("fFdD").find(trimmed.back()) != trimmed.npos)
    trimmed.pop_back();
  if (trimmed.find_first_not_of("0123456789+-.eE") != trimmed.npos) return V();
  char* end = nullptr;
  const double value = std::strtod(trimmed.c_str(), &end);
  return trimmed.empty() || *end != '\0' ? V() : V::Float(value);
}

V Whole(double value) {
  constexpr double kLimit = 9223372036854775808.0;
  if (!(value >= -kLimit && value < kLimit)) return V();
  return V::Of(static_cast<int64_t>(std::trunc(value)));
}

V ToWhole(const std::string& text) {
  if (text.find_first_not_of("0123456789+-.eE") != std::string::npos) return V();
  if (text.size() < 19 && text.find_first_not_of("0123456789") == std::string::npos) {
    return text.empty() ? V() : V::Of(std::atoll(text.c_str()));
  }
  const V number = Number(text);
  return number.is_null() ? number : Whole(Flt(number));
}

V ToTruth(const std::string& text) {
  const std::string word = absl::AsciiStrToLower(absl::StripAsciiWhitespace(text));
  return word == "true" ? V::Boolean(true) : word == "false" ? V::Boolean(false) : V();
}

template <char kOp>
V Arithmetic(C& c, const V* a) {
  const __int128 x = Int(a[0]), y = Int(a[1]);
  return Fitting(c, kOp == '+' ? x + y : kOp == '-' ? x - y : x * y);
}

// As Java's Math.pow is specified.
double ToThePower(double x, double y) {
  const bool undefined = std::isnan(y) || (std::fabs(x) == 1 && std::isinf(y));
  return undefined ? std::nan("") : std::pow(x, y);
}

template <char kOp>
V OfFloats(C&, const V* a) {
  const double x = Flt(a[0]), y = Flt(a[1]);
  return V::Float(kOp == '+'   ? x + y
                  : kOp == '-' ? x - y
                  : kOp == '*' ? x * y
                  : kOp == '/' ? x / y
                  : kOp == '%' ? std::fmod(x, y)
                               : ToThePower(x, y));
}

template <double (*kFunction)(double)>
V Of(C&, const V* a) {
  return V::Float(kFunction(Flt(a[0])));
}

constexpr NaiveFunction kNumbers[] = {
    Row("($0 + $1)", kI, {kI, kI}, Arithmetic<'+'>),
    Row("($0 - $1)", kI, {kI, kI}, Arithmetic<'-'>),
    Row("($0 * $1)", kI, {kI, kI}, Arithmetic<'*'>),
    Row("($0 / 2)", kI, {kI}, [](C&, const V* a) { return V::Of(Int(a[0]) / 2); }),
    Row("($0 % 3)", kI, {kI}, [](C&, const V* a) { return V::Of(Int(a[0]) % 3); }),
    Row("($0 % -4)", kI, {kI}, [](C&, const V* a) { return V::Of(Int(a[0]) % -4); }),
    // Its quotient needs more than 64 bits, the rest does not.
    Row("(-9223372036854775808 % -1)", kI, {}, [](C&, const V*) { return V::Of(0); }),
    // Which binds closer, and from which side.
    Row("($0 / 2 * $1)", kI, {kI, kI},
        [](C& c, const V* a) { return Fitting(c, __int128{Int(a[0]) / 2} * Int(a[1])); }),
    Row("($0 + $1 * $2)", kI, {kI, kI, kI},
        [](C& c, const V* a) {
          return Fitting(c, __int128{Int(a[0])} + __int128{Int(a[1])} * Int(a[2]));
        }),
    Row("($0 - $1 - $2)", kI, {kI, kI, kI},
        [](C& c, const V* a) { return Fitting(c, __int128{Int(a[0])} - Int(a[1]) - Int(a[2])); }),
    Row("(-$0)", kI, {kI}, [](C& c, const V* a) { return Fitting(c, -__int128{Int(a[0])}); }),
    Row("(+$0)", kI, {kI}, [](C&, const V* a) { return a[0]; }),
    Row("abs($0)", kI, {kI},
        [](C& c, const V* a) {
          return Fitting(c, Int(a[0]) < 0 ? -__int128{Int(a[0])} : __int128{Int(a[0])});
        }),
    Row("sign($0)", kI, {kI},
        [](C&, const V* a) { return V::Of((Int(a[0]) > 0) - (Int(a[0]) < 0)); }),
    Row("sign($0)", kI, {kF},
        [](C&, const V* a) { return V::Of((Flt(a[0]) > 0) - (Flt(a[0]) < 0)); }),
    Row("toInteger($0)", kI, {kF}, [](C&, const V* a) { return Whole(Flt(a[0])); }),
    Row("toInteger($0)", kI, {kS}, [](C&, const V* a) { return ToWhole(Txt(a[0])); }),
    Row("toInteger($0)", kI, {kB}, [](C&, const V* a) { return V::Of(*a[0].As<bool>() ? 1 : 0); }),
    Row("($0 + $1)", kF, {kF, kF}, OfFloats<'+'>),
    Row("($0 - $1)", kF, {kI, kF}, OfFloats<'-'>),
    Row("($0 * $1)", kF, {kF, kI}, OfFloats<'*'>),
    Row("($0 / $1)", kF, {kF, kF}, OfFloats<'/'>),
    Row("($0 / $1)", kF, {kF, kI}, OfFloats<'/'>),
    Row("($0 % $1)", kF, {kF, kF}, OfFloats<'%'>),
    Row("($0 ^ $1)", kF, {kI, kI}, OfFloats<'^'>),
    // No constant among them: of pow(x, 2) a compiler makes x * x, which is rounded otherwise.
    Row("($0 ^ $1 ^ $2)", kF, {kF, kI, kI},
        [](C&, const V* a) {
          return V::Float(std::pow(std::pow(Flt(a[0]), Flt(a[1])), Flt(a[2])));
        }),
    Row("(-$0)", kF, {kF}, [](C&, const V* a) { return V::Float(-Flt(a[0])); }),
    Row("toFloat($0)", kF, {kI}, [](C&, const V* a) { return V::Float(Flt(a[0])); }),
    Row("toFloat($0)", kF, {kS}, [](C&, const V* a) { return Number(Txt(a[0])); }),
    Row("abs($0)", kF, {kF}, Of<std::fabs>),
    Row("ceil($0)", kF, {kF}, Of<std::ceil>),
    Row("floor($0)", kF, {kF}, Of<std::floor>),
    Row("round($0)", kF, {kF},
        [](C&, const V* a) {
          const double away = std::round(Flt(a[0]));  // of a half from 0; 0.0 + -0.0 = 0.0
          return V::Float(Flt(a[0]) - away == 0.5 ? away + 1 : 0.0 + away);
        }),
    Row("sqrt($0)", kF, {kF}, Of<std::sqrt>),
    Row("exp($0)", kF, {kF}, Of<std::exp>),
    Row("log($0)", kF, {kF}, Of<std::log>),
    Row("log10($0)", kF, {kI}, Of<std::log10>),
    Row("sin($0)", kF, {kF}, Of<std::sin>),
    Row("cos($0)", kF, {kF}, Of<std::cos>),
    Row("tan($0)", kF, {kF}, Of<std::tan>),
    Row("cot($0)", kF, {kF}, [](C&, const V* a) { return V::Float(1 / std::tan(Flt(a[0]))); }),
    Row("asin($0)", kF, {kF}, Of<std::asin>),
    Row("acos($0)", kF, {kF}, Of<std::acos>),
    Row("atan($0)", kF, {kI}, Of<std::atan>),
    Row("atan2($0, $1)", kF, {kF, kI},
        [](C&, const V* a) { return V::Float(std::atan2(Flt(a[0]), Flt(a[1]))); }),
    Row("haversin($0)", kF, {kF},
        [](C&, const V* a) { return V::Float((1 - std::cos(Flt(a[0]))) / 2); }),
    Row("degrees($0)", kF, {kF}, [](C&, const V* a) { return V::Float(Flt(a[0]) * 180 / M_PI); }),
    Row("radians($0)", kF, {kI}, [](C&, const V* a) { return V::Float(Flt(a[0]) * M_PI / 180); }),
    Row("(pi() + e())", kF, {}, [](C&, const V*) { return V::Float(M_PI + M_E); }),
};

constexpr NaiveFunction kTruths[] = {
    Nullable("($0 AND $1)", kB, {kB, kB},
             [](C&, const V* a) { return From(And(Tru(a[0]), Tru(a[1]))); }),
    Nullable("($0 OR $1)", kB, {kB, kB},
             [](C&, const V* a) { return From(Or(Tru(a[0]), Tru(a[1]))); }),
    Nullable("($0 XOR $1)", kB, {kB, kB},
             [](C&, const V* a) { return From(Xor(Tru(a[0]), Tru(a[1]))); }),
    Nullable("($0 AND $1 AND $2)", kB, {kB, kB, kB},
             [](C&, const V* a) { return From(And(And(Tru(a[0]), Tru(a[1])), Tru(a[2]))); }),
    Nullable("($0 OR $1 OR $2)", kB, {kB, kB, kB},
             [](C&, const V* a) { return From(Or(Or(Tru(a[0]), Tru(a[1])), Tru(a[2]))); }),
    Nullable("($0 XOR $1 XOR $2)", kB, {kB, kB, kB},
             [](C&, const V* a) { return From(Xor(Xor(Tru(a[0]), Tru(a[1])), Tru(a[2]))); }),
    Nullable("($0 OR $1 XOR $2)", kB, {kB, kB, kB},
             [](C&, const V* a) { return From(Or(Tru(a[0]), Xor(Tru(a[1]), Tru(a[2])))); }),
    Nullable("($0 XOR $1 AND $2)", kB, {kB, kB, kB},
             [](C&, const V* a) { return From(Xor(Tru(a[0]), And(Tru(a[1]), Tru(a[2])))); }),
    Nullable("(NOT $0)", kB, {kB}, [](C&, const V* a) { return From(Not(Tru(a[0]))); }),
    Nullable("(NOT $0 = $1)", kB, {kI, kI},
             [](C&, const V* a) { return From(Not(NaiveEquals(a[0], a[1]))); }),
    Nullable("($0 = $1)", kB, {kX, kX},
             [](C&, const V* a) { return From(NaiveEquals(a[0], a[1])); }),
    Nullable("($0 = $1)", kB, {kI, kI},
             [](C&, const V* a) { return From(NaiveEquals(a[0], a[1])); }),
    Nullable("($0 = $1)", kB, {kS, kS},
             [](C&, const V* a) { return From(NaiveEquals(a[0], a[1])); }),
    Nullable("($0 <> $1)", kB, {kX, kX},
             [](C&, const V* a) { return From(Not(NaiveEquals(a[0], a[1]))); }),
    Nullable("($0 <> $1)", kB, {kI, kF},
             [](C&, const V* a) { return From(Not(NaiveEquals(a[0], a[1]))); }),
    Nullable("($0 < $1)", kB, {kI, kI},
             [](C&, const V* a) { return From(NaiveCompares("<", a[0], a[1])); }),
    Nullable("($0 < $1)", kB, {kX, kX},
             [](C&, const V* a) { return From(NaiveCompares("<", a[0], a[1])); }),
    Nullable("($0 <= $1)", kB, {kF, kI},
             [](C&, const V* a) { return From(NaiveCompares("<=", a[0], a[1])); }),
    Nullable("($0 <= $1)", kB, {kL, kL},
             [](C&, const V* a) { return From(NaiveCompares("<=", a[0], a[1])); }),
    Nullable("($0 > $1)", kB, {kS, kS},
             [](C&, const V* a) { return From(NaiveCompares(">", a[0], a[1])); }),
    Nullable("($0 >= $1)", kB, {kI, kI},
             [](C&, const V* a) { return From(NaiveCompares(">=", a[0], a[1])); }),
    Nullable("($0 >= $1)", kB, {kX, kX},
             [](C&, const V* a) { return From(NaiveCompares(">=", a[0], a[1])); }),
    Nullable("($0 < $1 <= $2)", kB, {kI, kI, kI},
             [](C&, const V* a) {
               return From(And(NaiveCompares("<", a[0], a[1]), NaiveCompares("<=", a[1], a[2])));
             }),
    Nullable("($0 <= $1 < $2)", kB, {kI, kI, kI},
             [](C&, const V* a) {
               return From(And(NaiveCompares("<=", a[0], a[1]), NaiveCompares("<", a[1], a[2])));
             }),
    Nullable("($0 IN $1)", kB, {kI, kL},
             [](C&, const V* a) { return a[1].is_null() ? V() : In(a[0], Lst(a[1])); }),
    Nullable("($0 IN $1)", kB, {kS, kW},
             [](C&, const V* a) { return a[1].is_null() ? V() : In(a[0], Lst(a[1])); }),
    Nullable("($0 IN [$1, $2])", kB, {kX, kX, kX},
             [](C&, const V* a) { return In(a[0], {a[1], a[2]}); }),
    Nullable("($0 IS NULL)", kB, {kX}, [](C&, const V* a) { return V::Boolean(a[0].is_null()); }),
    Nullable("($0 IS NOT NULL)", kB, {kX},
             [](C&, const V* a) { return V::Boolean(!a[0].is_null()); }),
    Nullable("exists($0)", kB, {kX}, [](C&, const V* a) { return V::Boolean(!a[0].is_null()); }),
    // What is no text gives null.
    Nullable("($0 STARTS WITH $1)", kB, {kX, kS},
             [](C&, const V* a) {
               const bool texts =
                   a[0].As<std::string>() != nullptr && a[1].As<std::string>() != nullptr;
               return texts ? V::Boolean(Txt(a[0]).rfind(Txt(a[1]), 0) == 0) : V();
             }),
    Row("($0 STARTS WITH $1)", kB, {kS, kS},
        [](C&, const V* a) { return V::Boolean(Txt(a[0]).rfind(Txt(a[1]), 0) == 0); }),
    Row("($0 ENDS WITH $1)", kB, {kS, kS},
        [](C&, const V* a) { return V::Boolean(absl::EndsWith(Txt(a[0]), Txt(a[1]))); }),
    Row("($0 CONTAINS $1)", kB, {kS, kS},
        [](C&, const V* a) { return V::Boolean(Txt(a[0]).find(Txt(a[1])) != std::string::npos); }),
    // Integers that no float is equal to.
    Row("($0 % 3 + 9007199254740992 = 9007199254740992.0)", kB, {kI},
        [](C&, const V* a) { return V::Boolean(Int(a[0]) % 3 == 0); }),
    Row("(9007199254740992.0 < $0 % 3 + 9007199254740992)", kB, {kI},
        [](C&, const V* a) { return V::Boolean(Int(a[0]) % 3 > 0); }),
    Row("(toInteger(toString($0 % 3 + 9007199254740992)) % 2 = 0)", kB, {kI},
        [](C&, const V* a) { return V::Boolean(Int(a[0]) % 3 % 2 == 0); }),
    Row("toBoolean($0)", kB, {kS}, [](C&, const V* a) { return ToTruth(Txt(a[0])); }),
    Row("toBoolean(toString($0))", kB, {kB}, [](C&, const V* a) { return a[0]; }),
    Row("toBoolean($0)", kB, {kI}, [](C&, const V* a) { return V::Boolean(Int(a[0]) != 0); }),
};

template <size_t kFirst>
V EverySecond(C&, const V* a) {
  NaiveList items;
  for (size_t i = kFirst; i < Lst(a[0]).size(); i += 2) items.push_back(Lst(a[0])[i]);
  return V::List(std::move(items));
}

constexpr NaiveFunction kNodesOfPath = Row("nodes($0)", kX, {T::kPath}, EverySecond<0>);
constexpr NaiveFunction kEdgesOfPath = Row("relationships($0)", kX, {T::kPath}, EverySecond<1>);

}  // namespace
}  // namespace naive_table

const NaiveFunction& NaiveNodesOfPath() { return naive_table::kNodesOfPath; }
const NaiveFunction& NaiveEdgesOfPath() { return naive_table::kEdgesOfPath; }

std::vector<absl::Span<const NaiveFunction>> NaiveFunctions() {
  return {naive_table::kNumbers, naive_table::kTruths, naive_table::TextsAndLists(),
          naive_table::OfAnything()};
}

}  // namespace graphdb::sim
