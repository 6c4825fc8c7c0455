// ListSets: hash sets of the lists that IN has been applied to most recently, so that a list that
// many rows share is not searched item by item.
//
// One thread at a time.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>

#include "core/cypher/runtime/columns/columns.h"
#include "core/cypher/runtime/columns/group_table.h"
#include "core/cypher/runtime/execution.h"

namespace graphdb::cypher {

class ListSets {
 public:
  explicit ListSets(ExecutionContext& context) : context_(context) {}

  // `items` IN `lists`, as a kernel (kernels.h).
  std::optional<Column> In(const Column& items, const Column& lists, size_t rows);
  std::optional<Column> In(const Column& items, const Datum& list, size_t rows);

 private:
  struct Set {
    Set(ExecutionContext& context, Datum of)
        : list(std::move(of)), items(1, context.image()), charge(context) {}

    Datum list;
    GroupTable items;
    bool has_null = false;
    MemoryCharge charge;
  };

  // Null if the set would be too large.
  const Set* SetOf(const Datum& list);

  ExecutionContext& context_;
  std::deque<Set> sets_;  // the newest last
};

}  // namespace graphdb::cypher
