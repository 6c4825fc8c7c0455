#include "core/cypher/runtime/columns/list_sets.h"

#include <cmath>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/threshold.h"

namespace graphdb::cypher {
namespace {

constexpr Threshold kSetsMax{"list-sets", 4};

}  // namespace

const ListSets::Set* ListSets::SetOf(const Datum& list) {
  for (const Set& set : sets_) {
    if (&set.list.list() == &list.list()) return &set;
  }
  const auto count_work = [&] { return CountWork(context_.eval(), list.list().size()); };
  if (list.depth() > 1 || list.MemoryBytes() > context_.buffer_bytes() ||
      !context_.Postponable(count_work).ok()) {
    return nullptr;
  }
  if (sets_.size() == kSetsMax()) sets_.pop_front();
  Set& set = sets_.emplace_back(context_, list);
  Column items = Column::Of(Column::Type::kDatum, 0);
  items.datums = list.list();
  Picks groups;
  Picks first_rows;
  set.items.Insert({&items}, items.datums.size(), &groups, &first_rows);
  for (const Datum& item : items.datums) set.has_null = set.has_null || item.is_null();
  if (set.charge.Add(set.items.bytes() + list.MemoryBytes()).ok()) return &set;
  sets_.pop_back();
  return nullptr;
}

std::optional<Column> ListSets::In(const Column& items, const Datum& list, size_t rows) {
  if (!list.is_list()) return std::nullopt;
  for (const Datum& item : items.datums) {
    if (!item.is_string() && !item.is_null()) return std::nullopt;
  }
  Column out = Column::Of(Column::Type::kBoolean, rows);
  if (list.list().empty()) return out;
  const Set* const set = SetOf(list);
  if (set == nullptr) return std::nullopt;
  Picks groups;
  set->items.Find({&items}, rows, &groups);
  for (size_t row = 0; row < rows; ++row) {
    const bool is_nan = items.type == Column::Type::kFloat && std::isnan(items.Float(row)) &&
                        !GRAPHDB_MUTANT("query.nan-in-list");
    out.words[row] = groups[row] != GroupTable::kNoGroup && !is_nan;
    if (items.IsNull(row) || (out.words[row] == 0 && set->has_null)) out.SetNull(row);
  }
  return out;
}

std::optional<Column> ListSets::In(const Column& items, const Column& lists, size_t rows) {
  if (lists.type != Column::Type::kDatum) return std::nullopt;
  std::vector<size_t> begins;  // of the runs of rows with the same list
  for (size_t row = 0; row < rows; ++row) {
    if (!lists.datums[row].is_list()) return std::nullopt;
    if (row == 0 || &lists.datums[row].list() != &lists.datums[row - 1].list()) {
      if (begins.size() == kSetsMax()) return std::nullopt;
      begins.push_back(row);
    }
  }
  if (begins.size() == 1) return In(items, lists.datums[0], rows);
  begins.push_back(rows);
  Column out;
  for (size_t i = 0; i + 1 < begins.size(); ++i) {
    const size_t count = begins[i + 1] - begins[i];
    Column run;
    run.Append(0, items, RowRange(begins[i], begins[i + 1]));
    const std::optional<Column> found = In(run, lists.datums[begins[i]], count);
    if (!found.has_value()) return std::nullopt;
    out.Append(begins[i], *found, RowRange(0, count));
  }
  return out;
}

}  // namespace graphdb::cypher
