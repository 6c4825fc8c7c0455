// ElementSearcher: a transaction's searches for nodes and relationships. It asks all shards at
// once, lays the transaction's own writes over their pages, and remembers the filters for
// validation (rule X3).
//
// Errors are those of GraphTransaction. Deterministic thread only; one call at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/txn/client/own_elements.h"
#include "core/txn/client/page_ahead.h"
#include "core/txn/client/search_pages.h"
#include "core/txn/client/transaction_view.h"

namespace graphdb::txn {

class ElementSearcher {
 public:
  explicit ElementSearcher(TransactionView& view) : view_(view), client_(view.client()) {}

  AsyncOr<ElementPage> Find(ElementSearch search, std::optional<std::string> cursor);
  // Appends the nodes that the transaction has written and that match. It asks no shard.
  Task<absl::Status> FindOwn(const ElementSearch& search, ElementPage* page);
  AsyncOr<ReducedPage> Reduce(ElementSearch search, std::string program,
                              std::optional<std::string> cursor);
  AsyncOr<std::optional<uint64_t>> Count(CountSpec spec);
  // Notes a search for validation. The calls above do so themselves.
  void Remember(const ElementSearch& search);

 private:
  void Start();
  const std::string* OwnRecord(const std::string& key) const;
  Task<absl::Status> IndexOwn(const v1::NodeFilter& filter);
  v1::ReadRequest Begin(const ElementSearch& search, bool first_page);
  absl::StatusOr<PartCursors> CursorsOf(const std::optional<std::string>& cursor) const;
  absl::Status AddStored(const PartResults& results, ElementPage* page);
  absl::Status AddOwn(const v1::NodeFilter& filter, OwnElements::Wanted wanted, ElementPage* page);
  AsyncOr<ElementPage> FindInOrder(v1::ReadRequest read, std::string from);

  TransactionView& view_;
  ShardClient& client_;
  OwnElements own_;
  PageAhead ahead_;
};

}  // namespace graphdb::txn
