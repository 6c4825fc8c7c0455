// Functions of lists, and those that convert between kinds.
#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/iso_text.h"
#include "core/cypher/library/function_tables.h"
#include "core/cypher/value/compare.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

using Result = absl::StatusOr<Datum>;

int64_t CodePoints(const std::string& text) {
  int64_t count = 0;
  for (const char c : text) count += (static_cast<unsigned char>(c) & 0xc0) != 0x80;
  return count;
}

Result Size(EvalContext&, const Datum* args, size_t) {
  if (args[0].is_list()) return Datum::Integer(static_cast<int64_t>(args[0].list_size()));
  if (args[0].is_string()) return Datum::Integer(CodePoints(args[0].string()));
  if (args[0].is_bytes()) return Datum::Integer(std::ssize(args[0].bytes()));
  return BadArgument("size()", args[0]);
}

Result CharLength(EvalContext& context, const Datum* args, size_t count) {
  return args[0].is_string() ? Size(context, args, count) : BadArgument("char_length()", args[0]);
}

Result IsEmpty(EvalContext&, const Datum* args, size_t) {
  if (args[0].is_list()) return Datum::Boolean(args[0].list().empty());
  if (args[0].is_map()) return Datum::Boolean(args[0].map().empty());
  if (args[0].is_string()) return Datum::Boolean(args[0].string().empty());
  if (args[0].is_bytes()) return Datum::Boolean(args[0].bytes().empty());
  return BadArgument("isEmpty()", args[0]);
}

Result Head(EvalContext&, const Datum* args, size_t) {
  if (!args[0].is_list()) return BadArgument("head()", args[0]);
  return args[0].list().empty() ? Datum() : args[0].list().front();
}

Result Last(EvalContext&, const Datum* args, size_t) {
  if (!args[0].is_list()) return BadArgument("last()", args[0]);
  return args[0].list().empty() ? Datum() : args[0].list().back();
}

Result Tail(EvalContext&, const Datum* args, size_t) {
  if (!args[0].is_list()) return Datum::List({});  // it counts as a list of one item
  const DatumList& list = args[0].list();
  if (list.empty()) return args[0];
  return Datum::List(DatumList(list.begin() + 1, list.end()));
}

Result Reverse(EvalContext&, const Datum* args, size_t) {
  if (args[0].is_list()) {
    return Datum::List(DatumList(args[0].list().rbegin(), args[0].list().rend()));
  }
  if (!args[0].is_string()) return BadArgument("reverse()", args[0]);
  const std::string& text = args[0].string();
  std::string out;
  out.reserve(text.size());
  for (size_t end = text.size(); end > 0;) {
    size_t begin = end - 1;
    while (begin > 0 && (static_cast<unsigned char>(text[begin]) & 0xc0) == 0x80) --begin;
    out.append(text, begin, end - begin);
    end = begin;
  }
  return Datum::String(std::move(out));
}

absl::Status NotAnInteger(const Datum& value) {
  return RuntimeError("ArgumentError", "InvalidArgumentType",
                      absl::StrCat("range() takes integers, not ", WithArticle(value.kind())));
}

Result Range(EvalContext& context, const Datum* args, size_t count) {
  std::array<int64_t, 3> numbers = {0, 0, 1};
  for (size_t i = 0; i < count; ++i) {
    const std::optional<int64_t> number = IntegerArgument(args[i]);
    if (!number.has_value()) return NotAnInteger(args[i]);
    numbers.at(i) = *number;
  }
  const auto [start, end, step] = numbers;
  if (step == 0) {
    return RuntimeError("ArgumentError", "NumberOutOfRange", "the step of range() can't be 0");
  }
  DatumList items;
  if (step > 0 ? start <= end : start >= end) {
    const uint64_t span = step > 0 ? static_cast<uint64_t>(end) - static_cast<uint64_t>(start)
                                   : static_cast<uint64_t>(start) - static_cast<uint64_t>(end);
    const uint64_t stride =
        step > 0 ? static_cast<uint64_t>(step) : 0 - static_cast<uint64_t>(step);
    const uint64_t steps = span / stride;
    if (steps >= context.limits->list_items_max) {
      return LimitError("list_items_max", absl::StrCat("range() would make more items than "
                                                       "list_items_max = ",
                                                       context.limits->list_items_max));
    }
    GRAPHDB_RETURN_IF_ERROR(Reserve(context, (steps + 1) * sizeof(Datum)));
    items.reserve(steps + 1);
    for (uint64_t i = 0; i <= steps; ++i) {
      items.push_back(Datum::Integer(
          static_cast<int64_t>(static_cast<uint64_t>(start) + static_cast<uint64_t>(step) * i)));
    }
  }
  return Datum::List(std::move(items));
}

// Stands for a call of range() in which a float is written out. openCypher requires an error at run
// time for that.
Result RangeOfIntegers(EvalContext& context, const Datum* args, size_t count) {
  const Datum* const wrong = std::find_if_not(args, args + count, std::mem_fn(&Datum::is_integer));
  return wrong == args + count ? Range(context, args, count) : NotAnInteger(*wrong);
}

// Of coalesce() where no argument has a value.
Result Null(EvalContext&, const Datum*, size_t) { return Datum(); }

Result NullIf(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_RETURN_IF_ERROR(CountComparison(context, args[0], 1, args[1]));
  return Equals(args[0], args[1]) == Ternary::kTrue ? Datum() : args[0];
}

Result ToBoolean(EvalContext&, const Datum* args, size_t) {
  if (args[0].is_boolean()) return args[0];
  if (args[0].is_integer()) return Datum::Boolean(args[0].integer() != 0);
  if (!args[0].is_string()) return BadArgument("toBoolean()", args[0]);
  const std::string text = absl::AsciiStrToLower(absl::StripAsciiWhitespace(args[0].string()));
  if (text == "true") return Datum::Boolean(true);
  if (text == "false") return Datum::Boolean(false);
  return Datum();
}

// The whole text as a decimal number, or null.
Datum ParseDecimal(absl::string_view text) {
  double value = 0;
  const bool decimal = text.find_first_not_of("0123456789+-.eE") == text.npos;
  return decimal && absl::SimpleAtod(text, &value) ? Datum::Float(value) : Datum();
}

// As Java reads a double: with white space around it, and perhaps with the suffix of a literal.
Datum ParseFloat(absl::string_view text) {
  text = absl::StripAsciiWhitespace(text);
  const bool has_sign = absl::StartsWith(text, "-") || absl::StartsWith(text, "+");
  const absl::string_view word = text.substr(has_sign ? 1 : 0);
  double value = 0;
  if ((word == "NaN" || word == "Infinity") && absl::SimpleAtod(text, &value)) {
    return Datum::Float(value);
  }
  if (!text.empty() && absl::StrContains("fFdD", text.back())) text.remove_suffix(1);
  const bool hexadecimal = absl::StartsWithIgnoreCase(word, "0x") &&
                           text.find_first_of("pP") != text.npos && absl::SimpleAtod(text, &value);
  return hexadecimal ? Datum::Float(value) : ParseDecimal(text);
}

constexpr double kTwo63 = 9223372036854775808.0;

Datum FloatToInteger(double value) {
  if (std::isnan(value) || value >= kTwo63 || value < -kTwo63) return Datum();
  return Datum::Integer(static_cast<int64_t>(value));
}

Result ToInteger(EvalContext&, const Datum* args, size_t) {
  if (args[0].is_integer()) return args[0];
  if (args[0].is_boolean()) return Datum::Integer(args[0].boolean() ? 1 : 0);
  if (args[0].is_float()) return FloatToInteger(args[0].float_value());
  if (!args[0].is_string()) return BadArgument("toInteger()", args[0]);
  const Datum as_float = ParseDecimal(args[0].string());
  if (int64_t value = 0; !as_float.is_null() && absl::SimpleAtoi(args[0].string(), &value)) {
    return Datum::Integer(value);
  }
  return as_float.is_null() ? as_float : FloatToInteger(as_float.float_value());
}

Result ToFloat(EvalContext&, const Datum* args, size_t) {
  if (args[0].is_float()) return args[0];
  if (args[0].is_integer()) return Datum::Float(static_cast<double>(args[0].integer()));
  if (!args[0].is_string()) return BadArgument("toFloat()", args[0]);
  return ParseFloat(args[0].string());
}

Result ToString(EvalContext&, const Datum* args, size_t) {
  switch (args[0].kind()) {
    case Datum::Kind::kString:
      return args[0];
    case Datum::Kind::kBoolean:
    case Datum::Kind::kInteger:
    case Datum::Kind::kFloat:
      return Datum::String(args[0].ToString());
    case Datum::Kind::kPoint: {
      const graph::Point& point = args[0].point();
      return Datum::String(absl::StrCat("point({x: ", FloatText(point.x),
                                        ", y: ", FloatText(point.y),
                                        point.is_3d() ? ", z: " + FloatText(point.z) : "",
                                        ", crs: '", graph::CrsName(point), "'})"));
    }
    case Datum::Kind::kTemporal:
      return Datum::String(IsoText(args[0].temporal()));
    default:
      return BadArgument("toString()", args[0]);
  }
}

// to...OrNull(): what can't be converted is null.
template <FunctionBody kConvert>
Result OrNull(EvalContext& context, const Datum* args, size_t count) {
  Result converted = kConvert(context, args, count);
  return converted.ok() ? std::move(converted) : Result(Datum());
}

// to...List(): the same for each item.
template <FunctionBody kConvert>
Result EachOrNull(EvalContext& context, const Datum* args, size_t) {
  if (!args[0].is_list()) return BadArgument("a conversion of lists", args[0]);
  GRAPHDB_RETURN_IF_ERROR(Reserve(context, args[0].list().size() * sizeof(Datum)));
  DatumList items;
  items.reserve(args[0].list().size());
  for (const Datum& item : args[0].list()) {
    GRAPHDB_ASSIGN_OR_RETURN(Datum converted, OrNull<kConvert>(context, &item, 1));
    if (!item.is_string()) GRAPHDB_RETURN_IF_ERROR(Reserve(context, converted.MemoryBytes()));
    items.push_back(std::move(converted));
  }
  return Datum::List(std::move(items));
}

Result ToFloatList(EvalContext& context, const Datum* args, size_t count) {
  if (!args[0].is_packed_list()) return EachOrNull<ToFloat>(context, args, count);
  GRAPHDB_RETURN_IF_ERROR(Reserve(context, args[0].list_size() * sizeof(Datum)));
  return Datum::PackedList(args[0].packed_list());
}

constexpr FunctionSpec kSpecs[] = {
    {"Scalar", "size(input :: STRING | LIST<ANY>) :: INTEGER",
     "The number of items of a list, or of characters of a string.", Size, kOnShards},
    {"Scalar", "char_length(input :: STRING) :: INTEGER", "The number of characters of a string.",
     CharLength, kOnShards},
    {"Scalar", "character_length(input :: STRING) :: INTEGER",
     "The number of characters of a string.", CharLength, kOnShards},
    {"Predicate", "isEmpty(input :: STRING | MAP | LIST<ANY>) :: BOOLEAN",
     "Whether a list, map or string is empty.", IsEmpty, kOnShards},
    {"Scalar", "head(list :: LIST<ANY>) :: ANY", "The first item of a list.", Head,
     kOnShards | kShares},
    {"Scalar", "last(list :: LIST<ANY>) :: ANY", "The last item of a list.", Last,
     kOnShards | kShares},
    {"List", "tail(input :: LIST<ANY>) :: LIST<ANY>", "A list without its first item.", Tail,
     kOnShards},
    {"List", "reverse(input :: STRING | LIST<ANY>) :: ANY", "A list or string in reverse order.",
     Reverse, kOnShards},
    {"List", "range(start :: INTEGER, end :: INTEGER, [step :: INTEGER]) :: LIST<INTEGER>",
     "The integers from start to end, inclusive.", Range, kOnShards | kLateTypes},
    {"", "graphdb.rangeOfIntegers(start :: ANY, end :: ANY, [step :: ANY]) :: LIST<INTEGER>", "",
     RangeOfIntegers, kUnlisted},
    {"Scalar", "toBoolean(input :: ANY) :: BOOLEAN",
     "Converts a value to a boolean. Text that cannot be parsed gives null.", ToBoolean, kOnShards},
    {"Scalar", "toBooleanOrNull(input :: ANY) :: BOOLEAN",
     "Converts a value to a boolean, or to null if its type is unsuitable.", OrNull<ToBoolean>,
     kOnShards},
    {"List", "toBooleanList(input :: LIST<ANY>) :: LIST<BOOLEAN | NULL>",
     "Converts each item to a boolean or null.", EachOrNull<ToBoolean>, kOnShards},
    {"Scalar", "toInteger(input :: ANY) :: INTEGER",
     "Converts a value to an integer. Text that cannot be parsed gives null.", ToInteger,
     kOnShards},
    {"Scalar", "toIntegerOrNull(input :: ANY) :: INTEGER",
     "Converts a value to an integer, or to null if its type is unsuitable.", OrNull<ToInteger>,
     kOnShards},
    {"List", "toIntegerList(input :: LIST<ANY>) :: LIST<INTEGER | NULL>",
     "Converts each item to an integer or null.", EachOrNull<ToInteger>, kOnShards},
    {"Scalar", "toFloat(input :: ANY) :: FLOAT",
     "Converts a value to a float. Text that cannot be parsed gives null.", ToFloat, kOnShards},
    {"Scalar", "toFloatOrNull(input :: ANY) :: FLOAT",
     "Converts a value to a float, or to null if its type is unsuitable.", OrNull<ToFloat>,
     kOnShards},
    {"List", "toFloatList(input :: LIST<ANY>) :: LIST<FLOAT | NULL>",
     "Converts each item to a float or null.", ToFloatList, kOnShards},
    {"String", "toString(input :: ANY) :: STRING", "Converts a value to a string.", ToString,
     kOnShards},
    {"String", "toStringOrNull(input :: ANY) :: STRING",
     "Converts a value to a string, or to null if its type is unsuitable.", OrNull<ToString>,
     kOnShards},
    {"List", "toStringList(input :: LIST<ANY>) :: LIST<STRING | NULL>",
     "Converts each item to a string or null.", EachOrNull<ToString>, kOnShards},
    {"Scalar", "nullIf(v1 :: ANY, v2 :: ANY) :: ANY",
     "Null if both values are equal, and otherwise the first.", NullIf,
     kOnShards | kShares | kTakesNull},
    {"Scalar", "coalesce(input :: ANY) :: ANY",
     "The first of any number of arguments that is not null. Later ones are not evaluated.", Null,
     kOnShards | kTakesNull | kFirstValue},
};

}  // namespace

absl::Span<const FunctionSpec> ListFunctions() { return kSpecs; }

}  // namespace graphdb::cypher
