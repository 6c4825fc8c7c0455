// Arithmetic, concatenation and access to parts of values.
#include <cmath>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/expression/iso_text.h"
#include "core/cypher/expression/temporal_fields.h"
#include "core/cypher/expression/value_size.h"
#include "core/cypher/value/error.h"
#include "core/graph/codec.h"
#include "core/graph/duration.h"
#include "core/graph/temporal_math.h"
#include "core/storage/image/graph_image.h"

namespace graphdb::cypher {
namespace {

using Result = absl::StatusOr<Datum>;

absl::string_view OpText(Op op) {
  static constexpr absl::string_view kTexts[] = {
      "=", "<>", "<", "<=", ">", ">=", "+", "-", "*", "/", "%", "^"};
  return kTexts[static_cast<size_t>(op)];
}

absl::Status Overflow(Op op) {
  return RuntimeError("ArithmeticError", "IntegerOverflow",
                      absl::StrCat("the result of ", OpText(op), " needs more than 64 bits"));
}

Result IntegerArithmetic(Op op, int64_t a, int64_t b) {
  int64_t out = 0;
  switch (op) {
    case Op::kAdd:
      if (__builtin_add_overflow(a, b, &out)) return Overflow(op);
      return Datum::Integer(out);
    case Op::kSubtract:
      if (__builtin_sub_overflow(a, b, &out)) return Overflow(op);
      return Datum::Integer(out);
    case Op::kMultiply:
      if (__builtin_mul_overflow(a, b, &out)) return Overflow(op);
      return Datum::Integer(out);
    case Op::kDivide:
    case Op::kModulo:
      if (b == 0) return RuntimeError("ArithmeticError", "DivisionByZero", "division by zero");
      if (b == -1) {
        if (op == Op::kModulo) return Datum::Integer(0);
        if (a == INT64_MIN) return Overflow(op);
      }
      return Datum::Integer(op == Op::kDivide ? a / b : a % b);
    default:
      return Datum::Float(std::pow(static_cast<double>(a), static_cast<double>(b)));
  }
}

Datum FloatArithmetic(Op op, double a, double b) {
  switch (op) {
    case Op::kAdd:
      return Datum::Float(a + b);
    case Op::kSubtract:
      return Datum::Float(a - b);
    case Op::kMultiply:
      return Datum::Float(a * b);
    case Op::kDivide:
      return Datum::Float(a / b);
    case Op::kModulo:
      return Datum::Float(std::fmod(a, b));
    default:
      return Datum::Float(Power(a, b));
  }
}

Result Concatenate(const Datum& left, const Datum& right, EvalContext& context) {
  const size_t left_size = left.is_list() ? left.list().size() : 1;
  const size_t right_size = right.is_list() ? right.list().size() : 1;
  if (left_size + right_size > context.limits->list_items_max) return TooLongAList();
  GRAPHDB_RETURN_IF_ERROR(CountWork(context, left_size + right_size));
  GRAPHDB_RETURN_IF_ERROR(Reserve(context, (left_size + right_size) * sizeof(Datum)));
  DatumList items;
  items.reserve(left_size + right_size);
  for (const Datum* side : {&left, &right}) {
    if (side->is_list()) {
      items.insert(items.end(), side->list().begin(), side->list().end());
    } else {
      items.push_back(*side);
    }
  }
  Datum list = Datum::List(std::move(items));
  GRAPHDB_RETURN_IF_ERROR(CheckValue(list, context));
  return list;
}

// Whether '+' may join it to a string.
bool HasText(const Datum& value) {
  return value.is_string() || value.is_number() || value.is_boolean() || value.is_temporal() ||
         value.is_point();
}

// At least one of the two is a string.
Result ConcatenateText(const Datum& left, const Datum& right, EvalContext& context) {
  const Datum& other = left.is_string() ? right : left;
  std::string converted;
  if (!other.is_string()) {
    converted = other.is_temporal() ? IsoText(other.temporal()) : other.ToString();
  }
  const std::string& head = left.is_string() ? left.string() : converted;
  const std::string& tail = right.is_string() ? right.string() : converted;
  if (head.size() + tail.size() > context.limits->string_bytes_max) {
    return LimitError("string_bytes_max", "'+' makes a string of more bytes than string_bytes_max");
  }
  GRAPHDB_RETURN_IF_ERROR(Reserve(context, kValueOverheadBytes + head.size() + tail.size()));
  Datum joined = Datum::String(absl::StrCat(head, tail));
  GRAPHDB_RETURN_IF_ERROR(CountCopy(context, joined));
  return joined;
}

absl::StatusOr<graph::Temporal> AddOrSubtract(Op op, const graph::Temporal& left,
                                              graph::Temporal duration) {
  if (op == Op::kSubtract) {
    GRAPHDB_ASSIGN_OR_RETURN(duration, graph::NegateDuration(duration));
  }
  return left.is_duration() ? graph::AddDurations(left, duration)
                            : graph::AddDuration(left, duration);
}

// Unset if the operator does not take these operands.
std::optional<absl::StatusOr<graph::Temporal>> TemporalArithmetic(Op op, const Datum& left,
                                                                  const Datum& right) {
  if ((op == Op::kAdd || op == Op::kSubtract) && left.is_temporal() && right.is_duration()) {
    return AddOrSubtract(op, left.temporal(), right.temporal());
  }
  if (op == Op::kAdd && left.is_duration() && right.is_temporal()) {
    return graph::AddDuration(right.temporal(), left.temporal());
  }
  if (op == Op::kMultiply && left.is_number() && right.is_duration()) {
    return graph::MultiplyDuration(right.temporal(), left.exact_number());
  }
  if (!left.is_duration() || !right.is_number()) return std::nullopt;
  if (op == Op::kMultiply) return graph::MultiplyDuration(left.temporal(), right.exact_number());
  if (op == Op::kDivide) return graph::DivideDuration(left.temporal(), right.exact_number());
  return std::nullopt;
}

}  // namespace

Result Arithmetic(Op op, const Datum& left, const Datum& right, EvalContext& context) {
  if (left.is_null() || right.is_null()) return Datum();
  if (op == Op::kAdd && (left.is_list() || right.is_list())) {
    return Concatenate(left, right, context);
  }
  if (left.is_integer() && right.is_integer()) {
    return IntegerArithmetic(op, left.integer(), right.integer());
  }
  if (left.is_number() && right.is_number()) {
    return FloatArithmetic(op, left.number(), right.number());
  }
  const bool text = (left.is_string() && HasText(right)) || (right.is_string() && HasText(left));
  if (op == Op::kAdd && text) return ConcatenateText(left, right, context);
  if (auto value = TemporalArithmetic(op, left, right)) {
    GRAPHDB_RETURN_IF_ERROR(Reserve(context, kValueOverheadBytes + sizeof(graph::Temporal)));
    Result result = TemporalResult(*std::move(value));
    if (result.ok()) return result;
    return WithNeo4jCode(result.status(), "ClientError.Statement.ArithmeticError");
  }
  return RuntimeError("TypeError", "InvalidArgumentType",
                      absl::StrCat("'", OpText(op), "' can't join ", WithArticle(left.kind()),
                                   " and ", WithArticle(right.kind())));
}

absl::StatusOr<const graph::Value*> StoredProperty(const Datum& element, absl::string_view key,
                                                   EvalContext& context) {
  const bool is_node = element.is_node();
  if (is_node && element.node()->deleted) return DeletedError("node");
  if (is_node && !element.node()->fetched) return NeedsFetch(context, element.node());
  if (!is_node && element.relationship()->deleted) return DeletedError("relationship");
  const graph::PropertyMap& properties =
      is_node ? element.node()->node.properties : element.relationship()->relationship.properties;
  const auto it = properties.find(key);
  return it == properties.end() ? nullptr : &it->second;
}

Result PropertyOf(const Datum& base, absl::string_view key, EvalContext& context) {
  if (base.is_null()) return Datum();
  if (base.is_map()) {
    const auto it = base.map().find(key);
    return it == base.map().end() ? Datum() : it->second;
  }
  if (!base.is_node() && !base.is_relationship()) {
    if (base.is_temporal() || base.is_point()) return ComponentOf(base, key);
    return RuntimeError("TypeError", "InvalidArgumentType",
                        absl::StrCat("", WithArticle(base.kind()), " has no property '", key, "'"));
  }
  if (base.is_node() && !base.node()->fetched && !base.node()->deleted) {
    if (const std::optional<uint32_t> number = NumberInImage(context, *base.node())) {
      const image::Properties& properties = context.image->node_properties;
      if (const image::PropertyColumn* const column = properties.Find(key)) {
        return CopyOf(context, image::ValueOf(properties.At(*column, *number)));
      }
    }
    if (base.node()->stored.empty()) return NeedsRecord(context, base.node());
    // The fetch below reports a damaged record.
    const absl::StatusOr<graph::Value> value = graph::DecodeNodeProperty(base.node()->stored, key);
    if (value.ok()) return CopyOf(context, *value);
  }
  GRAPHDB_ASSIGN_OR_RETURN(const graph::Value* stored, StoredProperty(base, key, context));
  return stored == nullptr ? Datum() : CopyOf(context, *stored);
}

double Power(double base, double exponent) {
  return std::abs(base) == 1 && !std::isfinite(exponent) ? std::nan("") : std::pow(base, exponent);
}

}  // namespace graphdb::cypher
