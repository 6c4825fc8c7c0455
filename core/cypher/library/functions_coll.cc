// coll.*: the functions of lists in Cypher 25. Unlike those of APOC, they give null for a null
// argument, and refuse a position outside the list.
#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/cypher/library/function_tables.h"
#include "core/cypher/library/lists.h"
#include "core/cypher/library/values.h"
#include "core/cypher/value/compare.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace library {
namespace {

absl::Status OutsideList(absl::string_view function, const Datum* args) {
  return RuntimeError("ArgumentError", "NumberOutOfRange",
                      absl::StrCat(function, "(): the index ", args[1].integer(),
                                   " is out of range for a list of size ", args[0].list().size()));
}

Result CollDistinct(EvalContext& context, const Datum* args, size_t) {
  return Distinct(context, args[0].list());
}

Result CollSort(EvalContext& context, const Datum* args, size_t) {
  return Sorted(context, args[0].list());
}

Result CollFlatten(EvalContext&, const Datum* args, size_t count) {
  if (count > 1 && args[1].is_null()) return Datum();
  const int64_t depth = count > 1 ? args[1].integer() : 1;
  if (depth < 0) {
    return RuntimeError("ArgumentError", "NumberOutOfRange",
                        "coll.flatten(): the depth cannot be negative");
  }
  DatumList flat;
  AppendFlat(args[0].list(), static_cast<uint32_t>(std::min<int64_t>(depth, UINT32_MAX)), flat);
  return Datum::List(std::move(flat));
}

Result CollIndexOf(EvalContext&, const Datum* args, size_t) {
  if (args[1].is_null()) return Datum();
  const DatumList& items = args[0].list();
  const auto found = std::ranges::find_if(
      items, [args](const Datum& item) { return Equals(item, args[1]) == Ternary::kTrue; });
  return Datum::Integer(found == items.end() ? -1 : found - items.begin());
}

template <int kSign>
Result CollExtreme(EvalContext&, const Datum* args, size_t) {
  const DatumList& items = args[0].list();
  const auto best = std::ranges::max_element(
      items, [](const Datum& a, const Datum& b) { return kSign * OrderCompare(a, b) < 0; });
  return best == items.end() ? Datum() : *best;
}

Result CollInsert(EvalContext&, const Datum* args, size_t) {
  DatumList items = args[0].list();
  const int64_t at = args[1].integer();
  if (at < 0 || at > std::ssize(items)) return OutsideList("coll.insert", args);
  items.insert(items.begin() + at, args[2]);
  return Datum::List(std::move(items));
}

Result CollRemove(EvalContext&, const Datum* args, size_t) {
  DatumList items = args[0].list();
  const int64_t at = args[1].integer();
  if (at < 0 || at >= std::ssize(items)) return OutsideList("coll.remove", args);
  items.erase(items.begin() + at);
  return Datum::List(std::move(items));
}

constexpr FunctionSpec kCollFunctions[] = {
    Bound("List", "coll.distinct(list :: LIST<ANY>) :: LIST<ANY>",
          "The first occurrence of each item.", CollDistinct),
    Bound("List", "coll.flatten(list :: LIST<ANY>, [depth :: INTEGER]) :: LIST<ANY>",
          "Replaces inner lists by their items, by default for one level.", CollFlatten),
    Bound("List", "coll.indexOf(list :: LIST<ANY>, value :: ANY) :: INTEGER",
          "The position of the first item that equals the value, or -1.", CollIndexOf),
    Bound("List", "coll.insert(list :: LIST<ANY>, index :: INTEGER, value :: ANY) :: LIST<ANY>",
          "The list with a value, which may be null, inserted at a position.", CollInsert),
    Bound("List", "coll.max(list :: LIST<ANY>) :: ANY",
          "The last item in the order of ORDER BY, which is null if any item is.", CollExtreme<1>),
    Bound("List", "coll.min(list :: LIST<ANY>) :: ANY", "The first item in the order of ORDER BY.",
          CollExtreme<-1>),
    Bound("List", "coll.remove(list :: LIST<ANY>, index :: INTEGER) :: LIST<ANY>",
          "The list without the item at a position.", CollRemove),
    Bound("List", "coll.sort(list :: LIST<ANY>) :: LIST<ANY>",
          "The items in the order of ORDER BY.", CollSort),
};

}  // namespace
}  // namespace library

absl::Span<const FunctionSpec> CollFunctions() { return library::kCollFunctions; }

}  // namespace graphdb::cypher
