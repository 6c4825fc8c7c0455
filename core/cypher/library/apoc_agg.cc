// apoc.agg: aggregates, each of which is a function of what collect() gives.
#include <algorithm>
#include <utility>

#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/library/function_tables.h"
#include "core/cypher/library/values.h"
#include "core/cypher/value/compare.h"

namespace graphdb::cypher {
namespace library {
namespace {

// In what follows, `rows` has the list of the aggregate's arguments for each row.

// An optional argument, as the first row has it.
absl::StatusOr<int64_t> IntegerAt(absl::string_view call, const DatumList& rows, size_t at,
                                  int64_t otherwise) {
  if (rows.empty() || at >= rows[0].list().size()) return otherwise;
  const Datum& value = rows[0].list()[at];
  if (value.is_integer()) return value.integer();
  return InvalidArgument(call, "positions and limits must be integers");
}

DatumList ValuesOf(const DatumList& rows) {
  DatumList values;
  for (const Datum& row : rows) {
    if (!row.list()[0].is_null()) values.push_back(row.list()[0]);
  }
  return values;
}

template <bool kGreatest>
Result ExtremeItems(EvalContext&, const Datum* args, size_t) {
  const DatumList& rows = args[0].list();
  GRAPHDB_ASSIGN_OR_RETURN(
      const int64_t limit,
      IntegerAt(kGreatest ? "apoc.agg.maxItems" : "apoc.agg.minItems", rows, 2, -1));
  Datum best;
  DatumList items;
  for (const Datum& row : rows) {
    const Datum& value = row.list()[1];
    if (value.is_null() || row.list()[0].is_null()) continue;
    const int order = best.is_null() ? 1 : OrderCompare(value, best) * (kGreatest ? 1 : -1);
    if (order > 0) {
      best = value;
      items.clear();
    }
    if (order > 0 || (order == 0 && (limit < 0 || std::ssize(items) < limit)))
      items.push_back(row.list()[0]);
  }
  return Datum::Map({{"items", Datum::List(std::move(items))}, {"value", best}});
}

Result Nth(EvalContext&, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(int64_t at, IntegerAt("apoc.agg.nth", args[0].list(), 1, 0));
  const DatumList values = ValuesOf(args[0].list());
  if (at < 0) at += std::ssize(values);
  return at >= 0 && at < std::ssize(values) ? values[static_cast<size_t>(at)] : Datum();
}

Result Slice(EvalContext&, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const int64_t from, IntegerAt("apoc.agg.slice", args[0].list(), 1, 0));
  GRAPHDB_ASSIGN_OR_RETURN(const int64_t most, IntegerAt("apoc.agg.slice", args[0].list(), 2, -1));
  DatumList values = ValuesOf(args[0].list());
  values.erase(values.begin(), values.begin() + std::clamp<int64_t>(from, 0, std::ssize(values)));
  if (most >= 0 && most < std::ssize(values)) values.resize(static_cast<size_t>(most));
  return Datum::List(std::move(values));
}

// These two take the values themselves.
Result Median(EvalContext&, const Datum* args, size_t) {
  DatumList numbers = args[0].list();
  std::erase_if(numbers, [](const Datum& value) { return !value.is_number(); });
  if (numbers.empty()) return Datum();
  std::sort(numbers.begin(), numbers.end(),
            [](const Datum& a, const Datum& b) { return OrderCompare(a, b) < 0; });
  const double middle = numbers[numbers.size() / 2].number();
  if (numbers.size() % 2 == 1) return Datum::Float(middle);
  return Datum::Float((numbers[numbers.size() / 2 - 1].number() + middle) / 2);
}

// As in APOC, integers and floats are multiplied apart, and a part that is 1 is left out.
Result Product(EvalContext& context, const Datum* args, size_t) {
  if (args[0].list().empty()) return Datum::Float(0);
  Datum integers = Datum::Integer(1);
  Datum floats = Datum::Float(1);
  for (const Datum& factor : args[0].list()) {
    Datum& part = factor.is_integer() ? integers : floats;
    GRAPHDB_ASSIGN_OR_RETURN(part, Arithmetic(Op::kMultiply, part, factor, context));
  }
  if (integers.integer() != 1 && floats.is_float() && floats.number() == 1) return integers;
  return Arithmetic(Op::kMultiply, floats, integers, context);
}

// Anyone can call the unlisted functions, so they check the shape of their rows.
template <FunctionBody kBody, size_t kWidth>
Result OfRows(EvalContext& context, const Datum* args, size_t count) {
  const auto fits = [](const Datum& row) { return row.is_list() && row.list().size() >= kWidth; };
  if (std::all_of(args[0].list().begin(), args[0].list().end(), fits))
    return kBody(context, args, count);
  return InvalidArgument("apoc.agg", "an argument is missing");
}

constexpr FunctionSpec kApocAggFunctions[] = {
    Expanded("apoc.agg.first(value :: ANY) :: ANY",
             "Aggregates to the first value that is not null.", "head(collect($0[0]))"),
    Expanded("apoc.agg.last(value :: ANY) :: ANY", "Aggregates to the last value that is not null.",
             "last(collect($0[0]))"),
    Expanded("apoc.agg.maxItems(items :: ANY, value :: ANY, groupLimit = -1 :: INTEGER) :: MAP",
             "Aggregates to the greatest value and the items that have it.",
             "graphdb.maxItems(collect($0))"),
    Expanded("apoc.agg.median(value :: ANY) :: FLOAT", "Aggregates to the median of the numbers.",
             "graphdb.median(collect($0[0]))"),
    Expanded("apoc.agg.minItems(items :: ANY, value :: ANY, groupLimit = -1 :: INTEGER) :: MAP",
             "Aggregates to the least value and the items that have it.",
             "graphdb.minItems(collect($0))"),
    Expanded("apoc.agg.nth(value :: ANY, offset :: INTEGER) :: ANY",
             "Aggregates to the value at a position; -1 is the last.", "graphdb.nth(collect($0))"),
    Expanded("apoc.agg.product(value :: INTEGER | FLOAT) :: INTEGER | FLOAT",
             "Aggregates to the product, or to 0.0 if there is no number.",
             "graphdb.product(collect($0[0]))"),
    Expanded("apoc.agg.slice(value :: ANY, from = 0 :: INTEGER, to = -1 :: INTEGER) :: LIST<ANY>",
             "Aggregates to at most `to` values, beginning at a position.",
             "graphdb.slice(collect($0))"),
    Apoc("graphdb.maxItems(rows :: LIST<ANY>) :: MAP", "", OfRows<ExtremeItems<true>, 2>,
         kUnlisted),
    Apoc("graphdb.median(values :: LIST<ANY>) :: FLOAT", "", Median, kUnlisted),
    Apoc("graphdb.minItems(rows :: LIST<ANY>) :: MAP", "", OfRows<ExtremeItems<false>, 2>,
         kUnlisted),
    Apoc("graphdb.nth(rows :: LIST<ANY>) :: ANY", "", OfRows<Nth, 2>, kUnlisted),
    Apoc("graphdb.product(values :: LIST<ANY>) :: ANY", "", Product, kUnlisted),
    Apoc("graphdb.slice(rows :: LIST<ANY>) :: LIST<ANY>", "", OfRows<Slice, 1>, kUnlisted),
};

}  // namespace
}  // namespace library

absl::Span<const FunctionSpec> ApocAggFunctions() { return library::kApocAggFunctions; }

}  // namespace graphdb::cypher
