// Finds nodes by their unique keys, where a search is for values of a constraint (rule X7).
//
// Errors are those of GraphTransaction. Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/txn/client/element_searcher.h"
#include "core/txn/client/unique_keys.h"

namespace graphdb::txn {

struct KeyLookup {
  // The generation of the set that can answer the search.
  AsyncOr<std::optional<uint64_t>> KeySetFor(const ElementSearch& search) const;
  static bool IsCursor(const std::string& cursor);
  // A page has the next values. If their keys cannot tell, it searches for all of them at once.
  AsyncOr<ElementPage> Find(std::optional<uint64_t> generation, ElementSearch search,
                            std::optional<std::string> cursor) const;

  TransactionView& view;
  UniqueKeys& keys;
  ElementSearcher& searcher;
};

}  // namespace graphdb::txn
