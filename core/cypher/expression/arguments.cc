#include "core/cypher/expression/arguments.h"

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/value/compare.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

Datum DefaultOf(absl::string_view literal) {
  if (literal == "[]") return Datum::List({});
  if (literal == "{}") return Datum::Map({});
  if (literal == "true" || literal == "false") return Datum::Boolean(literal == "true");
  if (literal[0] == '"') return Datum::String(std::string(literal.substr(1, literal.size() - 2)));
  if (int64_t integer = 0; absl::SimpleAtoi(literal, &integer)) return Datum::Integer(integer);
  double number = 0;
  return absl::SimpleAtod(literal, &number) ? Datum::Float(number) : Datum();
}

absl::Status WrongKind(const Signature& signature, const Field& field, absl::string_view got) {
  return RuntimeError("TypeError", "InvalidArgumentType",
                      absl::StrCat("the argument '", field.name, "' of ", signature.name,
                                   "() must be of the type ", field.type, ", but is ", got));
}

absl::Status CheckItems(const Signature& signature, const Field& field, const Datum& list) {
  const KindMask accepted = field.kinds.element;
  if (accepted == kAnyBits ||
      (list.is_packed_list() && (accepted & Bit(Datum::Kind::kFloat)) != 0)) {
    return absl::OkStatus();
  }
  for (const Datum& item : list.list()) {
    if ((Bit(item.kind()) & accepted) != 0) continue;
    return WrongKind(signature, field, absl::StrCat("a list with ", WithArticle(item.kind())));
  }
  return absl::OkStatus();
}

void ConvertFloat(KindMask wanted, Datum& value) {
  if (!value.is_float() || (wanted & kNumberBits) != kIntegerBit) return;
  if (const std::optional<int64_t> integer = IntegerArgument(value)) {
    value = Datum::Integer(*integer);
  }
}

// Replaces floats where the field takes only integers, or a list of them.
void ConvertFloats(const Field& field, Datum& value) {
  ConvertFloat(field.kinds.mask, value);
  if (!value.is_list() || (field.kinds.element & kNumberBits) != kIntegerBit ||
      std::ranges::none_of(value.list(), &Datum::is_float)) {
    return;
  }
  DatumList items = value.list();
  for (Datum& item : items) ConvertFloat(field.kinds.element, item);
  value = Datum::List(std::move(items));
}

}  // namespace

std::optional<int64_t> IntegerArgument(const Datum& value) {
  constexpr double kBeyondIntegers = 0x1p63;
  if (value.is_integer()) return value.integer();
  if (!value.is_float() || !std::isfinite(value.float_value())) return std::nullopt;
  if (value.float_value() >= kBeyondIntegers) return INT64_MAX;
  return static_cast<int64_t>(std::max(value.float_value(), -kBeyondIntegers));
}

Datum CoerceToList(Datum value) {
  if (value.is_list() || value.is_null()) return value;
  if (value.is_bytes()) return Datum::List(ListOfBytes(value.bytes()));
  return Datum::List({std::move(value)});
}

absl::StatusOr<bool> BindArguments(const Signature& signature, EvalContext& context,
                                   Datum* values) {
  bool complete = true;
  for (size_t i = 0; i < signature.count; ++i) {
    const Field& field = signature.arguments[i];
    Datum& value = values[i];
    if (value.is_null()) {
      if (!field.default_value.empty()) value = DefaultOf(field.default_value);
      complete = complete && (field.optional || (field.kinds.mask & kNullBit) != 0);
      continue;
    }
    ConvertFloats(field, value);
    if ((Bit(value.kind()) & AcceptedKinds(field)) == 0) {
      return WrongKind(signature, field, WithArticle(value.kind()));
    }
    if ((Bit(value.kind()) & field.kinds.mask) == 0) {
      GRAPHDB_ASSIGN_OR_RETURN(value, AllProperties(context, value));
    }
    if (value.is_list()) GRAPHDB_RETURN_IF_ERROR(CheckItems(signature, field, value));
  }
  return complete;
}

absl::Status InvalidArgument(absl::string_view call, absl::string_view why) {
  return RuntimeError("ArgumentError", "InvalidArgumentValue", absl::StrCat(call, "(): ", why));
}

}  // namespace graphdb::cypher
