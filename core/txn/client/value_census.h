// ValueCensus: answers a writing transaction's repeated searches for values that no index has, as
// those of a MERGE in a subquery. Each would scan the label. After some of them, it reads the label
// once and keeps a hash of each node's values.
//
// Invariants:
//   1. A census describes the snapshot at one timestamp, and is not used at another.
//   2. Taking one notes no read. Each search that it answers is validated like any other (rule X3).
//
// Errors are those of GraphTransaction. Deterministic thread only; one call at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "absl/container/btree_set.h"
#include "core/txn/client/element_searcher.h"

namespace graphdb::txn {

class ValueCensus {
 public:
  ValueCensus(TransactionView& view, ElementSearcher& searcher)
      : view_(view), searcher_(searcher) {}

  // Counts a search that begins, and returns whether Find should be tried. The first few cost
  // nothing more.
  bool Considers(const ElementSearch& search);
  // The whole result, or unset if the shards have to be asked.
  AsyncOr<std::optional<ElementPage>> Find(const ElementSearch& search, const v1::Schema& schema);
  size_t MemoryBytes() const;

 private:
  using Holders = absl::btree_set<std::pair<uint64_t, ElementId>>;  // by the hash of the values
  struct Subject {
    size_t searches = 0;
    std::optional<Holders> holders;  // unset before the census, and if none is taken
  };

  AsyncOr<std::optional<Holders>> Take(const ElementSearch& search);

  TransactionView& view_;
  ElementSearcher& searcher_;
  size_t searches_ = 0;
  Timestamp ts_;
  std::map<SearchSubject, Subject> subjects_;
  size_t holders_ = 0;  // of all subjects
};

}  // namespace graphdb::txn
