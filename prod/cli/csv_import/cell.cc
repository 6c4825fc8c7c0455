#include "prod/cli/csv_import/cell.h"

#include <algorithm>
#include <cmath>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/utf8.h"
#include "core/graph/proto_convert.h"
#include "core/graph/temporal_text.h"
#include "prod/cli/csv_import/json_list.h"
#include "prod/files/text_input.h"

namespace graphdb::cli::csv {
namespace {

// A double holds every integer of this many digits, and prints at most 17 significant ones.
constexpr size_t kExactDigits = 15;
constexpr size_t kFloatDigitsMax = 17;
constexpr size_t kExcerptBytes = 80;
// Spreadsheets round a longer number, and give it an exponent, without being asked to.
constexpr size_t kUnroundedDigitsMax = 11;

bool AllDigits(absl::string_view text) {
  return !text.empty() && absl::c_all_of(text, absl::ascii_isdigit);
}

absl::Status ParseInteger(absl::string_view text, v1::Value* value) {
  int64_t number = 0;
  bool valid = absl::SimpleAtoi(text, &number);
  for (const char mark : {'.', ','}) {
    if (valid) break;
    const std::optional<WholeNumber> whole =
        SplitWholeNumber(absl::StripAsciiWhitespace(text), mark);
    valid = whole.has_value() && absl::SimpleAtoi(whole->digits, &number);
  }
  if (!valid) {
    return absl::DataLossError("expected an integer of at most 64 bits, written with digits only");
  }
  value->set_int_value(number);
  return absl::OkStatus();
}

// For example 1,234, which is either above a thousand or below two.
bool MayGroupThousands(absl::string_view text, char mark) {
  text = absl::StripAsciiWhitespace(text);
  text = absl::StripPrefix(absl::StripPrefix(text, "-"), "+");
  const size_t whole = text.find(mark);
  return whole >= 1 && whole <= 3 && text[0] != '0' && text.size() == whole + 4 &&
         AllDigits(text.substr(whole + 1));
}

absl::Status ParseFloat(absl::string_view text, const CellOptions& options, v1::Value* value) {
  std::string with_point;
  if (options.decimal_comma && absl::StrContains(text, '.')) {
    return absl::DataLossError("expected a number without a point, because of --decimal-comma");
  }
  if (absl::StrContains(text, ',')) {
    if (!options.decimal_comma && MayGroupThousands(text, ',')) {
      return absl::DataLossError(
          "which is ambiguous; pass --decimal-comma, or remove the thousands separator");
    }
    with_point = std::string(text);
    with_point[with_point.find(',')] = '.';
    text = with_point;
  }
  double number = 0;
  const bool valid = absl::SimpleAtod(text, &number) && text.find_first_of("xX") == text.npos;
  const bool overflowed = std::isinf(number) && text.find_first_of("iI") == text.npos;
  if (!valid || overflowed) return absl::DataLossError("expected a number such as -1234.5");
  value->set_float_value(number);
  return absl::OkStatus();
}

absl::Status ParseBoolean(absl::string_view text, v1::Value* value) {
  bool truth = false;
  if (!absl::SimpleAtob(absl::StripAsciiWhitespace(text), &truth)) {
    return absl::DataLossError("expected true or false");
  }
  value->set_bool_value(truth);
  return absl::OkStatus();
}

absl::Status ParseTemporalOrPoint(absl::string_view text, Type type, const ValueDefaults& defaults,
                                  v1::Value* value) {
  const auto store = [](const auto& parsed, auto* out) {
    if (!parsed.ok()) return absl::DataLossError(absl::StrCat("but ", parsed.status().message()));
    graph::ToProto(*parsed, out);
    return absl::OkStatus();
  };
  text = absl::StripAsciiWhitespace(text);
  if (type == Type::kPoint) {
    return store(graph::ParsePoint(text, defaults.crs), value->mutable_point_value());
  }
  const int kind = static_cast<int>(type) - static_cast<int>(Type::kDate);
  return store(graph::ParseTemporal(graph::kTemporalKinds[kind], text, defaults.zone),
               value->mutable_temporal_value());
}

// Removes an exponent such as E-05.
absl::string_view Mantissa(absl::string_view text) {
  const size_t mark = text.find_first_of("eE");
  if (mark == absl::string_view::npos) return text;
  const absl::string_view digits =
      absl::StripPrefix(absl::StripPrefix(text.substr(mark + 1), "-"), "+");
  return AllDigits(digits) && digits.size() <= 2 ? text.substr(0, mark) : text;
}

// `whole` is what precedes the decimal mark, and `rest` is what follows it, as in "25E+02".
std::optional<std::string> WithoutExponent(absl::string_view whole, absl::string_view rest) {
  const size_t mark = rest.find_first_of("eE");
  size_t exponent = 0;
  if (!absl::SimpleAtoi(rest.substr(mark + 1), &exponent) || exponent >= kUnroundedDigitsMax ||
      absl::StripPrefix(whole, "-").size() != 1) {
    return std::nullopt;
  }
  std::string fraction(rest.substr(0, mark));
  if (!fraction.empty() && !AllDigits(fraction)) return std::nullopt;
  if (fraction.find_first_not_of('0', exponent) != std::string::npos) return std::nullopt;
  fraction.resize(exponent, '0');
  return absl::StrCat(whole, fraction);
}

// Replaces a typographic minus sign, and removes the spaces between groups of three digits.
std::string PlainNumber(absl::string_view text) {
  std::string plain = absl::StrReplaceAll(absl::StripAsciiWhitespace(text),
                                          {{"\u2212", "-"}, {"\u00a0", " "}, {"\u202f", " "}});
  const size_t end = std::min(plain.find_first_of(".,"), plain.size());
  for (size_t space = end; space > 4 && plain[space - 4] == ' ';) {
    space -= 4;
    if (!absl::ascii_isdigit(static_cast<unsigned char>(plain[space - 1]))) break;
    plain.erase(space, 1);
  }
  return plain;
}

absl::Status ParseNumber(absl::string_view text, Type type, const CellOptions& options,
                         v1::Value* value) {
  const auto parse = [&](absl::string_view spelling) {
    return type == Type::kInteger ? ParseInteger(spelling, value)
                                  : ParseFloat(spelling, options, value);
  };
  absl::Status status = parse(text);
  return status.ok() ? status : parse(PlainNumber(text));
}

Type NarrowestType(absl::string_view text, bool decimal_comma) {
  absl::string_view whole = absl::StripPrefix(text, "-");
  const size_t point = whole.find(decimal_comma ? ',' : '.');
  const absl::string_view fraction = point == whole.npos ? "" : Mantissa(whole.substr(point + 1));
  whole = whole.substr(0, point);
  if (!AllDigits(whole) || (whole.size() > 1 && whole[0] == '0')) {
    const bool truth =
        absl::EqualsIgnoreCase(text, "true") || absl::EqualsIgnoreCase(text, "false");
    return truth ? Type::kBoolean : Type::kString;
  }
  if (point == absl::string_view::npos) {
    int64_t number = 0;
    return text != "-0" && absl::SimpleAtoi(text, &number) ? Type::kInteger : Type::kString;
  }
  const size_t zeros =
      whole == "0" ? 1 + std::min(fraction.find_first_not_of('0'), fraction.size()) : 0;
  const bool fits = whole.size() + fraction.size() - zeros <= kFloatDigitsMax;
  return AllDigits(fraction) && fits ? Type::kFloat : Type::kString;
}

}  // namespace

std::string Excerpt(absl::string_view text) {
  size_t size = std::min(text.size(), kExcerptBytes);
  while (size > 0 && size < text.size() && (text[size] & 0xc0) == 0x80) --size;
  return absl::StrCat(text.substr(0, size), size < text.size() ? "..." : "");
}

std::optional<WholeNumber> SplitWholeNumber(absl::string_view text, char mark) {
  const size_t point = std::min({text.find(mark), text.find_first_of("eE"), text.size()});
  const absl::string_view digits = text.substr(0, point);
  const bool has_sign = absl::StartsWith(digits, "-") || absl::StartsWith(digits, "+");
  if (!AllDigits(digits.substr(has_sign ? 1 : 0))) return std::nullopt;
  if (point == text.size()) return WholeNumber{std::string(digits), 0};
  const absl::string_view rest = text.substr(text[point] == mark ? point + 1 : point);
  if (rest.find_first_of("eE") != rest.npos) {
    std::optional<std::string> expanded = WithoutExponent(digits, rest);
    if (!expanded.has_value()) return std::nullopt;
    return WholeNumber{*std::move(expanded), WholeNumber::kWithExponent};
  }
  if (rest.empty() || rest.find_first_not_of('0') != rest.npos) return std::nullopt;
  if (MayGroupThousands(text, mark)) return std::nullopt;
  return WholeNumber{std::string(digits), rest.size()};
}

const char* TypeName(Type type) {
  constexpr const char* kNames[] = {"string",   "integer",   "float", "boolean",
                                    "date",     "localtime", "time",  "localdatetime",
                                    "datetime", "duration",  "point", "list"};
  return kNames[static_cast<size_t>(type)];
}

absl::Status ParseCell(absl::string_view text, Type type, const CellOptions& options,
                       v1::Value* value) {
  if (type == Type::kInteger || type == Type::kFloat)
    return ParseNumber(text, type, options, value);
  if (type == Type::kBoolean) return ParseBoolean(text, value);
  if (type == Type::kList) {
    if (ParseJsonList(text, value->mutable_list_value())) return absl::OkStatus();
    return absl::DataLossError("expected a JSON array of strings, of numbers or of booleans");
  }
  if (type != Type::kString) return ParseTemporalOrPoint(text, type, options.defaults, value);
  if (FirstInvalidUtf8(text).has_value()) {
    return absl::DataLossError(absl::StrCat("which is not UTF-8; ", prod::kEncodingAdvice));
  }
  value->set_string_value(text.data(), text.size());
  return absl::OkStatus();
}

absl::Status ParseArrayCell(absl::string_view text, Type type, const CellOptions& options,
                            v1::Value* value) {
  v1::ListValue* const list = value->mutable_list_value();
  list->Clear();
  if (text.empty()) return absl::OkStatus();
  for (const absl::string_view item : absl::StrSplit(text, options.array_delimiter)) {
    const absl::Status status = ParseCell(item, type, options, list->add_items());
    if (status.ok()) continue;
    return absl::DataLossError(absl::StrCat("and as item ", list->items_size(), " of the array '",
                                            Excerpt(item), "', ", status.message()));
  }
  return absl::OkStatus();
}

absl::Status DecimalMarks::Add(absl::string_view text) {
  const bool comma = absl::StrContains(text, ',');
  if (comma && with_comma_.empty()) with_comma_ = Excerpt(text);
  if (grouped_.empty() && MayGroupThousands(text, '.')) grouped_ = Excerpt(text);
  if (with_comma_.empty() || grouped_.empty()) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat("but the column also has '", comma ? grouped_ : with_comma_,
                   "'; remove the thousands separators, or use one decimal mark throughout"));
}

Type TypeInference::TypeOf(absl::string_view text, const CellOptions& options) const {
  if (candidates_.lists) {
    v1::ListValue list;
    if (ParseJsonList(text, &list)) return Type::kList;
  }
  const Type type = NarrowestType(text, options.decimal_comma);
  return candidates_.numbers || type == Type::kBoolean ? type : Type::kString;
}

void TypeInference::Add(absl::string_view text, const CellOptions& options) {
  const Type type = TypeOf(text, options);
  if (type == Type::kString && first_text_.empty()) {
    first_text_ = Excerpt(text);
    has_decimal_comma_ = candidates_.numbers && NarrowestType(text, true) == Type::kFloat;
  }
  has_long_integer_ = has_long_integer_ || (type == Type::kInteger && text.size() > kExactDigits);
  const auto numeric = [](Type t) { return t == Type::kInteger || t == Type::kFloat; };
  has_number_or_list_ = has_number_or_list_ || numeric(type) || type == Type::kList;
  if (!type_.has_value() || type == *type_) {
    type_ = type;
  } else {
    type_ = numeric(type) && numeric(*type_) ? Type::kFloat : Type::kString;
  }
}

Type TypeInference::type() const {
  return type_ == Type::kFloat && has_long_integer_ ? Type::kString : type_.value_or(Type::kString);
}

std::string TypeInference::ToString() const {
  if (first_text_.empty() || !(has_number_or_list_ || has_decimal_comma_)) return TypeName(type());
  return absl::StrCat("string (because of '", first_text_, "'",
                      has_decimal_comma_ ? "; see --decimal-comma)" : ")");
}

}  // namespace graphdb::cli::csv
