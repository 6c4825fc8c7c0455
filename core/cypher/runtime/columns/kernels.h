// Operations on whole columns of `rows` values.
//
// A kernel raises no error. It returns nothing for types that it does not handle and wherever
// Evaluate would fail on some row, and the caller then evaluates row by row. Any result that it
// does return is that of Evaluate.
//
// Pure functions; thread-safe.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/cypher/parser/ast.h"
#include "core/cypher/runtime/columns/columns.h"
#include "core/cypher/runtime/columns/group_table.h"

namespace graphdb::cypher::kernels {

using Result = std::optional<Column>;

// A text is referred to if `outlives_rows`, and copied otherwise.
Column Repeat(const Datum& value, bool outlives_rows, size_t rows, const image::GraphImage* image);

Result Compare(Op op, const Column& left, const Column& right, size_t rows);
Result Arithmetic(Op op, const Column& left, const Column& right, size_t rows);
// `kind` is kAnd, kOr or kXor.
Result Connect(ExprKind kind, const Column& left, const Column& right, size_t rows);
Result Not(const Column& value, size_t rows);
Column IsNull(const Column& value, bool negated, size_t rows);
// `kind` is kStartsWith, kEndsWith or kContains.
Result MatchText(ExprKind kind, const Column& text, const Column& part, size_t rows);
// The value of the first condition that is true, and otherwise the one further value.
Result Choose(KeyColumns conditions, KeyColumns values, size_t rows);

// On the elements of an image (element_kernels.cc).
Result Property(const Column& elements, absl::string_view key, size_t rows);
Result HasLabels(const Expr& test, const Column& nodes, size_t rows);
// Of id(), type(), startNode() and endNode().
Result OfElement(absl::string_view function, const Column& elements, size_t rows);

}  // namespace graphdb::cypher::kernels
