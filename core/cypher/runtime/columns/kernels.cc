#include "core/cypher/runtime/columns/kernels.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <utility>

#include "absl/strings/match.h"
#include "core/base/mutant.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/expression/text_search.h"
#include "core/cypher/value/compare.h"

namespace graphdb::cypher::kernels {
namespace {

using Type = Column::Type;

bool IsNumeric(const Column& column) {
  return column.type == Type::kInteger || column.type == Type::kFloat;
}

bool IsTruth(const Column& column) {
  return column.type == Type::kBoolean || column.type == Type::kNull;
}

// Applies `f` to the rows in which neither operand is null. The others are null.
template <typename F>
Column Map(Type type, const Column& left, const Column& right, size_t rows, F f) {
  Column out = Column::Of(type, rows);
  uint64_t* const words = out.words.data();
  if (left.nulls.empty() && right.nulls.empty()) {
    for (size_t row = 0; row < rows; ++row) words[row] = f(row);
    return out;
  }
  out.nulls = left.nulls.empty() ? right.nulls : left.nulls;
  for (size_t row = 0; row < right.nulls.size(); ++row) out.nulls[row] |= right.nulls[row];
  for (size_t row = 0; row < rows; ++row) {
    if (out.nulls[row] == 0) words[row] = f(row);
  }
  return out;
}

template <typename Get>
Column CompareBy(Op op, const Column& left, const Column& right, size_t rows, Get get) {
  const auto by = [&](auto holds) {
    return Map(Type::kBoolean, left, right, rows,
               [&](size_t row) -> uint64_t { return holds(get(left, row), get(right, row)); });
  };
  switch (op) {
    case Op::kEqual:
      return by(std::equal_to<>());
    case Op::kNotEqual:
      return by(std::not_equal_to<>());
    case Op::kLess:
      return by(std::less<>());
    case Op::kLessEqual:
      return by(std::less_equal<>());
    case Op::kGreater:
      return by(std::greater<>());
    default:
      return by(std::greater_equal<>());
  }
}

// Lists and maps are left to Evaluate, which counts the work.
Result CompareDatums(Op op, const Column& left, const Column& right, size_t rows) {
  Column out = Column::Of(Type::kBoolean, rows);
  Datum made[2];
  const auto at = [](const Column& column, size_t row, Datum& room) -> const Datum& {
    return column.type == Type::kDatum ? column.datums[row] : room = column.At(row);
  };
  for (size_t row = 0; row < rows; ++row) {
    const Datum& a = at(left, row, made[0]);
    const Datum& b = at(right, row, made[1]);
    if (a.depth() > 0 || b.depth() > 0 || a.MemoryBytes() > image::kValueBytesMax) return {};
    const Ternary truth = CompareWith(op, a, b);
    if (truth == Ternary::kUnknown) out.SetNull(row);
    out.words[row] = truth == Ternary::kTrue;
  }
  return out;
}

// Many processors divide floats several times as fast. Below 2^52, the rounded quotient does not
// reach the next integer.
int64_t Quotient(int64_t a, int64_t b) {
  if (static_cast<uint64_t>(a | b) >> 52 != 0 && !GRAPHDB_MUTANT("query.large-quotient"))
    return a / b;
  return static_cast<int64_t>(static_cast<double>(a) / static_cast<double>(b));
}

Result IntegerArithmetic(Op op, const Column& left, const Column& right, size_t rows) {
  bool fails = false;
  const auto by = [&](auto overflows) {
    Column out = Map(Type::kInteger, left, right, rows, [&](size_t row) {
      int64_t value = 0;
      fails |= overflows(left.Integer(row), right.Integer(row), &value);
      return static_cast<uint64_t>(value);
    });
    return fails ? Result() : Result(std::move(out));
  };
  switch (op) {
    case Op::kAdd:
      return by([](int64_t a, int64_t b, int64_t* c) { return __builtin_add_overflow(a, b, c); });
    case Op::kSubtract:
      return by([](int64_t a, int64_t b, int64_t* c) { return __builtin_sub_overflow(a, b, c); });
    case Op::kMultiply:
      return by([](int64_t a, int64_t b, int64_t* c) { return __builtin_mul_overflow(a, b, c); });
    default:
      return by([op](int64_t a, int64_t b, int64_t* c) {
        if (b == 0 || b == -1) return true;
        const int64_t quotient = Quotient(a, b);
        *c = op == Op::kDivide ? quotient : a - quotient * b;
        return false;
      });
  }
}

Column FloatArithmetic(Op op, const Column& left, const Column& right, size_t rows) {
  const auto number = [](const Column& column, size_t row) {
    return column.type == Type::kFloat ? column.Float(row)
                                       : static_cast<double>(column.Integer(row));
  };
  const auto by = [&](auto f) {
    return Map(Type::kFloat, left, right, rows, [&](size_t row) {
      return std::bit_cast<uint64_t>(f(number(left, row), number(right, row)));
    });
  };
  switch (op) {
    case Op::kAdd:
      return by(std::plus<>());
    case Op::kSubtract:
      return by(std::minus<>());
    case Op::kMultiply:
      return by(std::multiplies<>());
    case Op::kDivide:
      return by(std::divides<>());
    case Op::kModulo:
      return by([](double a, double b) { return std::fmod(a, b); });
    default:
      return by([](double a, double b) { return Power(a, b); });
  }
}

// Unset for a value that is no text.
inline std::optional<absl::string_view> TextAt(const Column& column, size_t row) {
  if (column.type == Type::kDatum && column.datums[row].is_string()) {
    return column.datums[row].string();
  }
  if (column.type != Type::kText || column.IsNull(row)) return std::nullopt;
  return column.Text(row);
}

}  // namespace

Column Repeat(const Datum& value, bool outlives_rows, size_t rows, const image::GraphImage* image) {
  Column column = Column::Of(Type::kDatum, 1);
  if (outlives_rows && value.is_string() && value.string().size() <= image::kValueBytesMax) {
    column = Column::Of(Type::kText, 1);
    column.words[0] = TextWord(value.string().data(), value.string().size());
  } else {
    column.datums[0] = value;
    column.Pack(image);
  }
  if (column.type == Type::kDatum) column.datums.assign(rows, value);
  if (column.has_words()) column.words.assign(rows, uint64_t{column.words[0]});
  return column;
}

Result Compare(Op op, const Column& left, const Column& right, size_t rows) {
  if (left.type == Type::kNull || right.type == Type::kNull) return Column();
  const Type type = left.type == right.type ? left.type : Type::kDatum;
  const bool by_identity = (op == Op::kEqual || op == Op::kNotEqual) &&
                           (type == Type::kNode || type == Type::kRelationship);
  if (type == Type::kInteger || type == Type::kBoolean || by_identity) {
    return CompareBy(op, left, right, rows, [](const Column& c, size_t i) { return c.Integer(i); });
  }
  if (type == Type::kFloat) {
    return CompareBy(op, left, right, rows, [](const Column& c, size_t i) { return c.Float(i); });
  }
  if (type == Type::kText) {
    return CompareBy(op, left, right, rows, [](const Column& c, size_t i) { return c.Text(i); });
  }
  if (!IsNumeric(left) || !IsNumeric(right)) return CompareDatums(op, left, right, rows);
  // Every integer and every float is a long double.
  return CompareBy(op, left, right, rows, [](const Column& c, size_t i) {
    return c.type == Type::kFloat ? static_cast<long double>(c.Float(i))
                                  : static_cast<long double>(c.Integer(i));
  });
}

Result Arithmetic(Op op, const Column& left, const Column& right, size_t rows) {
  if (left.type == Type::kNull || right.type == Type::kNull) return Column();
  if (!IsNumeric(left) || !IsNumeric(right)) return {};
  if (left.type == Type::kInteger && right.type == Type::kInteger && op != Op::kPower) {
    return IntegerArithmetic(op, left, right, rows);
  }
  for (size_t row = 0; op == Op::kDivide && right.type == Type::kInteger && row < rows; ++row) {
    if (!right.IsNull(row) && right.Integer(row) == 0) return {};  // Evaluate warns of it
  }
  return FloatArithmetic(op, left, right, rows);
}

Result Connect(ExprKind kind, const Column& left, const Column& right, size_t rows) {
  if (!IsTruth(left) || !IsTruth(right)) return {};
  const auto has_nulls = [](const Column& c) { return c.type == Type::kNull || !c.nulls.empty(); };
  const auto connect = [kind](uint64_t a, uint64_t b) {
    return kind == ExprKind::kAnd ? a & b : kind == ExprKind::kOr ? a | b : a ^ b;
  };
  if (!has_nulls(left) && !has_nulls(right)) {
    return Map(Type::kBoolean, left, right, rows,
               [&](size_t row) { return connect(left.words[row], right.words[row]); });
  }
  Column out = Column::Of(Type::kBoolean, rows);
  const uint64_t decisive = kind == ExprKind::kOr ? 1 : 0;
  for (size_t row = 0; row < rows; ++row) {
    const bool left_known = !left.IsNull(row);
    const bool right_known = !right.IsNull(row);
    if (left_known && right_known) {
      out.words[row] = connect(left.words[row], right.words[row]);
    } else if (kind != ExprKind::kXor && ((left_known && left.words[row] == decisive) ||
                                          (right_known && right.words[row] == decisive))) {
      out.words[row] = decisive;
    } else {
      out.SetNull(row);
    }
  }
  return out;
}

Result Not(const Column& value, size_t rows) {
  if (value.type == Type::kNull) return Column();
  if (value.type != Type::kBoolean) return {};
  return Map(Type::kBoolean, value, value, rows, [&](size_t row) { return value.words[row] ^ 1; });
}

Column IsNull(const Column& value, bool negated, size_t rows) {
  Column out = Column::Of(Type::kBoolean, rows);
  for (size_t row = 0; row < rows; ++row) out.words[row] = value.IsNull(row) != negated;
  return out;
}

Result MatchText(ExprKind kind, const Column& text, const Column& part, size_t rows) {
  Column out = Column::Of(Type::kBoolean, rows);
  for (size_t row = 0; row < rows; ++row) {
    const std::optional<absl::string_view> whole = TextAt(text, row);
    const std::optional<absl::string_view> wanted = TextAt(part, row);
    if (!whole.has_value() || !wanted.has_value()) {
      out.SetNull(row);
    } else if (whole->size() > image::kValueBytesMax) {
      return {};
    } else if (kind == ExprKind::kContains) {
      out.words[row] = FindText(*whole, *wanted) != absl::string_view::npos;
    } else {
      out.words[row] = kind == ExprKind::kStartsWith ? absl::StartsWith(*whole, *wanted)
                                                     : absl::EndsWith(*whole, *wanted);
    }
  }
  return out;
}

Result Choose(KeyColumns conditions, KeyColumns values, size_t rows) {
  Picks chosen(rows, static_cast<uint32_t>(conditions.size()));
  for (auto i = static_cast<uint32_t>(conditions.size()); i-- > 0;) {
    const Column& condition = *conditions[i];
    if (!IsTruth(condition)) return {};
    for (size_t row = 0; row < condition.words.size(); ++row) {
      const bool holds = condition.words[row] != 0 && !condition.IsNull(row);
      chosen[row] = holds ? i : chosen[row];
    }
  }
  Type type = Type::kNull;
  const image::GraphImage* image = nullptr;
  for (const Column* value : values) {
    if (value->type == Type::kNull) continue;
    type = type == Type::kNull || type == value->type ? value->type : Type::kDatum;
    image = value->image;
  }
  Column out = Column::Of(type, rows, image);
  for (size_t row = 0; row < rows && type != Type::kNull; ++row) {
    const Column& value = *values[chosen[row]];
    if (type == Type::kDatum) {
      out.datums[row] = value.At(row);
    } else if (value.IsNull(row)) {
      out.SetNull(row);
    } else {
      out.words[row] = value.words[row];
    }
  }
  return out;
}

}  // namespace graphdb::cypher::kernels
