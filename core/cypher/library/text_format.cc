#include "core/cypher/library/text_format.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/unicode_text.h"
#include "core/cypher/library/values.h"

namespace graphdb::cypher::library {
namespace {

struct NumberSymbols {
  absl::string_view languages;
  char32_t group = U',';
  char32_t point = U'.';
  char32_t zero = U'0';
};

// The languages in which Java 17 does not write numbers as in English.
constexpr NumberSymbols kNumberSymbols[] = {
    {"az bs ca da de el es eu fo fy gl hr ia id in is it jv kl km ku lb ln lo lu mk mo nl pt rn ro "
     "rw sg sl sr su tr vi wo",
     U'.', U','},
    {"af be bg br cs eo et ff fi hu hy ka kk ky lt lv nb nn no os pl ru se sk sq sv tg tk tt uk uz",
     U'\u00a0', U','},
    {"fr", U'\u202f', U','},
    {"xh", U'\u00a0', U'.'},
    {"rm", U'\u2019', U'.'},
    {"ar sd", U'\u066c', U'\u066b', U'\u0660'},
    {"fa ks ps", U'\u066c', U'\u066b', U'\u06f0'},
    {"mr ne sa", U',', U'.', U'\u0966'},
    {"as bn", U',', U'.', U'\u09e6'},
    {"dz", U',', U'.', U'\u0f20'},
    {"my", U',', U'.', U'\u1040'}};

NumberSymbols SymbolsOfLanguage(absl::string_view language) {
  for (const NumberSymbols& symbols : kNumberSymbols) {
    for (size_t at = 0; at < symbols.languages.size(); at += 3) {
      if (absl::EqualsIgnoreCase(symbols.languages.substr(at, 2), language)) return symbols;
    }
  }
  return {};
}

struct Directive {
  std::optional<size_t> argument;  // counts from 1
  absl::string_view flags;
  size_t width = 0;
  std::optional<size_t> precision;
  char letter = 0;  // in lower case
  bool upper = false;

  bool has(char flag) const { return absl::StrContains(flags, flag); }
};

size_t TakeNumber(absl::string_view& text) {
  size_t number = 0;
  for (; !text.empty() && absl::ascii_isdigit(static_cast<unsigned char>(text[0]));
       text.remove_prefix(1)) {
    number = std::min<size_t>(INT32_MAX, number * 10 + static_cast<size_t>(text[0] - '0'));
  }
  return number;
}

Directive TakeDirective(absl::string_view& format) {
  Directive directive;
  absl::string_view rest = format;
  if (const size_t number = TakeNumber(rest); absl::ConsumePrefix(&rest, "$")) {
    directive.argument = number;
    format = rest;
  }
  directive.flags = format.substr(0, format.find_first_not_of("-0+ ,(#<"));
  format.remove_prefix(directive.flags.size());
  directive.width = TakeNumber(format);
  if (absl::ConsumePrefix(&format, ".")) directive.precision = TakeNumber(format);
  if (format.empty()) return directive;
  directive.letter = absl::ascii_tolower(static_cast<unsigned char>(format[0]));
  directive.upper = directive.letter != format[0];
  format.remove_prefix(1);
  return directive;
}

// Java rounds the shortest digits that identify a float, and a half away from zero.
class ShortestDecimal {
 public:
  explicit ShortestDecimal(double size) {
    std::array<char, 32> buffer = {};
    const char* const end =
        std::to_chars(buffer.begin(), buffer.end(), size, std::chars_format::scientific).ptr;
    const absl::string_view text(buffer.data(), static_cast<size_t>(end - buffer.data()));
    digits_ = std::string(text.substr(0, text.find('e')));
    std::erase(digits_, '.');
    if (!absl::SimpleAtoi(text.substr(text.find('e') + 1), &exponent_)) exponent_ = 0;
  }

  int64_t exponent() const { return exponent_; }

  void KeepDigits(int64_t count) {
    if (count >= std::ssize(digits_)) return;
    const bool up = count >= 0 && digits_[static_cast<size_t>(count)] >= '5';
    digits_.resize(static_cast<size_t>(std::max<int64_t>(count, 0)));
    if (!up) return;
    while (!digits_.empty() && digits_.back() == '9') digits_.pop_back();
    if (digits_.empty()) {
      digits_ = "0";
      ++exponent_;
    }
    ++digits_.back();
  }

  std::string Fixed(int64_t decimals) {
    KeepDigits(exponent_ + 1 + decimals);
    return Written(exponent_, decimals);
  }

  std::string Scientific(int64_t decimals) {
    KeepDigits(1 + decimals);
    return absl::StrFormat("%se%+03d", Written(0, decimals), exponent_);
  }

 private:
  // With the first digit in the place of 10 to the power of `first`.
  std::string Written(int64_t first, int64_t decimals) const {
    std::string text;
    for (int64_t place = std::max<int64_t>(first, 0); place >= -decimals; --place) {
      if (place == -1) text += '.';
      const int64_t at = first - place;
      text += at >= 0 && at < std::ssize(digits_) ? digits_[static_cast<size_t>(at)] : '0';
    }
    return text;
  }

  std::string digits_;
  int64_t exponent_ = 0;
};

std::string FloatDigits(const Directive& directive, double size) {
  if (!std::isfinite(size)) return std::isnan(size) ? "NaN" : "Infinity";
  auto precision = static_cast<int64_t>(directive.precision.value_or(6));
  ShortestDecimal decimal(size);
  if (directive.letter == 'f') return decimal.Fixed(precision);
  if (directive.letter == 'e') return decimal.Scientific(precision);
  precision = std::max<int64_t>(precision, 1);
  decimal.KeepDigits(precision);
  const bool plain = decimal.exponent() >= -4 && decimal.exponent() < precision;
  return plain ? decimal.Fixed(precision - decimal.exponent() - 1)
               : decimal.Scientific(precision - 1);
}

// Adds the sign, the separators and the leading zeros to a decimal number.
std::string Decorated(const Directive& directive, std::string digits, bool negative,
                      const NumberSymbols& symbols) {
  const bool finite = absl::ascii_isdigit(static_cast<unsigned char>(digits[0]));
  size_t at = std::min(digits.find_first_not_of("0123456789"), digits.size());
  for (; directive.has(',') && at > 3; at -= 3) digits.insert(at - 3, ",");
  const bool bracketed = negative && directive.has('(');
  absl::string_view sign = directive.has('+') ? "+" : directive.has(' ') ? " " : "";
  if (negative) sign = bracketed ? "(" : "-";
  if (digits == "NaN") sign = "";
  if (bracketed) digits += ')';
  if (finite && directive.has('0') && !directive.has('-'))
    digits.insert(0, directive.width - std::min(directive.width, sign.size() + digits.size()), '0');
  std::u32string points = CodePointsOf(absl::StrCat(sign, digits));
  for (char32_t& point : points) {
    if (point == U'.' || point == U',') {
      point = point == U'.' ? symbols.point : symbols.group;
    } else if (point >= U'0' && point <= U'9') {
      point += symbols.zero - U'0';
    }
  }
  return TextOf(points);
}

std::string InRadix(const Directive& directive, uint64_t number) {
  const bool hexadecimal = directive.letter == 'x';
  const absl::string_view prefix = !directive.has('#') ? "" : hexadecimal ? "0x" : "0";
  std::string digits = hexadecimal ? absl::StrFormat("%x", number) : absl::StrFormat("%o", number);
  if (directive.has('0') && !directive.has('-')) {
    digits.insert(0, directive.width - std::min(directive.width, prefix.size() + digits.size()),
                  '0');
  }
  return absl::StrCat(prefix, digits);
}

// Unset if the letter is unknown or does not fit the value.
std::optional<std::string> Converted(const Directive& directive, const Datum& value,
                                     const NumberSymbols& symbols) {
  const auto cut = [&directive](absl::string_view text) {
    return TextOf(CodePointsOf(text).substr(0, directive.precision.value_or(SIZE_MAX)));
  };
  if (directive.letter == 'b')
    return cut((value.is_boolean() ? value.boolean() : !value.is_null()) ? "true" : "false");
  if (directive.letter == 's' || value.is_null()) return cut(JavaText(value));
  if (absl::StrContains("efg", directive.letter) && value.is_number()) {
    return Decorated(directive, FloatDigits(directive, std::abs(value.number())),
                     std::signbit(value.number()), symbols);
  }
  if (!value.is_integer()) return std::nullopt;
  const auto bits = static_cast<uint64_t>(value.integer());
  const bool negative = value.integer() < 0;
  if (directive.letter == 'd')
    return Decorated(directive, absl::StrCat(negative ? 0 - bits : bits), negative, symbols);
  if (directive.letter == 'x' || directive.letter == 'o') return InRadix(directive, bits);
  return std::nullopt;
}

std::string Padded(const Directive& directive, std::string text) {
  if (directive.upper) text = ToUpperCase(text);
  const size_t missing = directive.width - std::min(directive.width, CodePointsOf(text).size());
  return directive.has('-') ? text.append(missing, ' ') : text.insert(0, missing, ' ');
}

}  // namespace

absl::StatusOr<std::string> FormatText(EvalContext& context, absl::string_view call,
                                       absl::string_view format, const DatumList& values,
                                       absl::string_view language) {
  const NumberSymbols symbols = SymbolsOfLanguage(language);
  std::string text;
  size_t used = 0;
  size_t number = 0;
  for (size_t at = format.find('%'); at != absl::string_view::npos; at = format.find('%')) {
    absl::StrAppend(&text, format.substr(0, at));
    format.remove_prefix(at + 1);
    const Directive directive = TakeDirective(format);
    const bool has_decimals = absl::StrContains("efg", directive.letter);
    const size_t padding = directive.width + (has_decimals ? directive.precision.value_or(0) : 0);
    GRAPHDB_RETURN_IF_ERROR(AllowText(context, text.size() + padding));
    GRAPHDB_RETURN_IF_ERROR(Reserve(context, padding * sizeof(char32_t)));
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1 + padding / sizeof(Datum)));
    if (directive.letter == '%' || directive.letter == 'n') {
      text += directive.letter == 'n' ? "\n" : Padded(directive, "%");
      continue;
    }
    if (!directive.has('<')) number = directive.argument.has_value() ? *directive.argument : ++used;
    if (number == 0 || number > values.size()) {
      return InvalidArgument(
          call, absl::StrCat("the format needs value ", number, ", but there are ", values.size()));
    }
    const Datum& value = values[number - 1];
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, value.MemoryBytes() / sizeof(Datum)));
    const std::optional<std::string> part = Converted(directive, value, symbols);
    if (!part.has_value()) {
      return InvalidArgument(
          call, absl::StrCat("the format for value ", number, " is not supported, or does not fit ",
                             WithArticle(value.kind())));
    }
    text += Padded(directive, *part);
  }
  return absl::StrCat(text, format);
}

}  // namespace graphdb::cypher::library
