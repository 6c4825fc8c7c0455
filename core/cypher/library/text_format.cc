#include "core/cypher/library/text_format.h"

#include <algorithm>
#include <cmath>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/unicode_text.h"
#include "core/cypher/library/values.h"

namespace graphdb::cypher::library {
namespace {

constexpr size_t kNumberMax = 1'000;  // of a width or a precision

struct Directive {
  std::optional<size_t> argument;  // counts from 1
  absl::string_view flags;
  size_t width = 0;
  std::optional<size_t> precision;
  char letter = 0;
};

size_t TakeNumber(absl::string_view& text) {
  size_t number = 0;
  for (; !text.empty() && absl::ascii_isdigit(static_cast<unsigned char>(text[0]));
       text.remove_prefix(1)) {
    number = std::min(kNumberMax, number * 10 + static_cast<size_t>(text[0] - '0'));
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
  directive.flags = format.substr(0, format.find_first_not_of("-0+"));
  format.remove_prefix(directive.flags.size());
  directive.width = TakeNumber(format);
  if (absl::ConsumePrefix(&format, ".")) directive.precision = TakeNumber(format);
  if (format.empty()) return directive;
  directive.letter = format[0];
  format.remove_prefix(1);
  return directive;
}

// Java rounds a decimal half away from zero, and printf to the even digit.
std::string Fixed(double number, int precision) {
  const bool has_spare_digits = std::abs(number) * std::pow(10.0, precision) < 1e13;
  return absl::StrFormat("%.*f", precision,
                         has_spare_digits ? std::nextafter(number, 2 * number) : number);
}

// Unset if the letter is unknown or does not fit the value.
std::optional<std::string> Converted(const Directive& directive, const Datum& value) {
  const auto precision = static_cast<int>(directive.precision.value_or(6));
  switch (value.is_null() && directive.letter != 'b' ? 's' : directive.letter) {
    case 's':
      return TextOf(
          CodePointsOf(PlainText(value)).substr(0, directive.precision.value_or(SIZE_MAX)));
    case 'b':
      return value.is_boolean() ? value.ToString() : value.is_null() ? "false" : "true";
    case 'd':
      return value.is_integer() ? std::optional(value.ToString()) : std::nullopt;
    case 'x':
      return value.is_integer() ? std::optional(absl::StrFormat("%x", value.integer()))
                                : std::nullopt;
    case 'f':
      return value.is_number() ? std::optional(Fixed(value.number(), precision)) : std::nullopt;
    case 'e':
      return value.is_number() ? std::optional(absl::StrFormat("%.*e", precision, value.number()))
                               : std::nullopt;
    default:
      return std::nullopt;
  }
}

std::string Padded(const Directive& directive, std::string text, bool number) {
  if (number && text[0] != '-' && absl::StrContains(directive.flags, '+')) text.insert(0, "+");
  const size_t missing = directive.width - std::min(directive.width, CodePointsOf(text).size());
  if (absl::StrContains(directive.flags, '-')) return text.append(missing, ' ');
  if (!number || !absl::StrContains(directive.flags, '0')) return text.insert(0, missing, ' ');
  return text.insert(text[0] == '-' || text[0] == '+' ? 1 : 0, missing, '0');
}

}  // namespace

absl::StatusOr<std::string> FormatText(EvalContext& context, absl::string_view call,
                                       absl::string_view format, const DatumList& values) {
  std::string text;
  size_t used = 0;
  for (size_t at = format.find('%'); at != absl::string_view::npos; at = format.find('%')) {
    absl::StrAppend(&text, format.substr(0, at));
    format.remove_prefix(at + 1);
    const Directive directive = TakeDirective(format);
    if (directive.letter == '%' || directive.letter == 'n') {
      text += directive.letter == 'n' ? '\n' : '%';
      continue;
    }
    const size_t number = directive.argument.has_value() ? *directive.argument : ++used;
    if (number == 0 || number > values.size()) {
      return InvalidArgument(
          call, absl::StrCat("the format needs value ", number, ", but there are ", values.size()));
    }
    const Datum& value = values[number - 1];
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1 + value.MemoryBytes() / sizeof(Datum)));
    const std::optional<std::string> part = Converted(directive, value);
    if (!part.has_value()) {
      return InvalidArgument(
          call, absl::StrCat("the format for value ", number, " is not supported, or does not fit ",
                             WithArticle(value.kind())));
    }
    text += Padded(directive, *part, value.is_number() && directive.letter != 's');
    GRAPHDB_RETURN_IF_ERROR(AllowText(context, text.size()));
  }
  return absl::StrCat(text, format);
}

}  // namespace graphdb::cypher::library
