#include "core/cypher/library/lists.h"

#include <utility>

#include "core/base/status_macros.h"
#include "core/cypher/value/compare.h"

namespace graphdb::cypher::library {

Result Distinct(EvalContext& context, const DatumList& items) {
  ValueSet seen;
  DatumList kept;
  for (const Datum& item : items) {
    GRAPHDB_RETURN_IF_ERROR(CountVisit(context, item));
    if (seen.Insert(item)) kept.push_back(item);
  }
  return Datum::List(std::move(kept));
}

Result Sorted(EvalContext& context, DatumList items) {
  const auto is_before = [](const Datum& a, const Datum& b) { return OrderCompare(a, b) < 0; };
  GRAPHDB_RETURN_IF_ERROR(SortCounted(context, items, is_before));
  return Datum::List(std::move(items));
}

// NOLINTNEXTLINE(misc-no-recursion): the depth of a value is limited.
void AppendFlat(const DatumList& items, uint32_t levels, DatumList& flat) {
  for (const Datum& item : items) {
    if (item.is_list() && levels > 0) {
      AppendFlat(item.list(), levels - 1, flat);
    } else {
      flat.push_back(item);
    }
  }
}

}  // namespace graphdb::cypher::library
