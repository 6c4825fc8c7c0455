// How the rows of NaiveFunctions() are written, in whichever file they stand.
//
//   Row("($0 + $1)", kI, {kI, kI}, Arithmetic<'+'>)
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>

#include "sim/model/naive_expression.h"

namespace graphdb::sim::naive_table {

using V = NaiveValue;
using C = NaiveContext;
using T = NaiveType;

inline constexpr T kB = T::kBoolean, kI = T::kInteger, kF = T::kFloat, kS = T::kText,
                   kL = T::kIntegers, kW = T::kTexts, kX = T::kAny;

inline int64_t Int(const V& v) { return *v.As<int64_t>(); }
inline double Flt(const V& v) { return v.number(); }
inline const std::string& Txt(const V& v) { return *v.As<std::string>(); }
inline const NaiveList& Lst(const V& v) { return *v.As<NaiveList>(); }
inline Truth Tru(const V& v) { return v.is_null() ? Truth() : Truth(*v.As<bool>()); }
inline V From(Truth truth) { return truth ? V::Boolean(*truth) : V(); }

constexpr NaiveFunction Row(absl::string_view text, T result, std::initializer_list<T> args,
                            V (*body)(C&, const V*)) {
  NaiveFunction row;
  row.text = text;
  row.result = result;
  for (const T arg : args) row.args[row.arg_count++] = arg;
  row.body = body;
  return row;
}

constexpr NaiveFunction Nullable(absl::string_view text, T result, std::initializer_list<T> args,
                                 V (*body)(C&, const V*)) {
  NaiveFunction row = Row(text, result, args, body);
  row.takes_null = true;
  return row;
}

// naive_functions_parts.cc
absl::Span<const NaiveFunction> TextsAndLists();
absl::Span<const NaiveFunction> OfAnything();

}  // namespace graphdb::sim::naive_table
