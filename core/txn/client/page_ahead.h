// PageAhead: asks the shards for the next page of a long search while the caller works on the last
// one, so that a worker reads while the statement runs.
//
// Invariants:
//   1. It gives a page only for the very request that it has sent, apart from the limit on bytes.
//      That includes the timestamp, so the page is what the shards would answer again.
//   2. It has at most one request. A page that nobody takes is never waited for.
//
// Deterministic thread only.
#pragma once

#include <optional>
#include <string>

#include "core/txn/client/search_pages.h"

namespace graphdb::txn {

class PageAhead {
 public:
  // Has no effect while an earlier page has not been taken, because two searches that alternate
  // would discard each other's pages.
  void Request(ShardClient& client, const v1::ReadRequest& read, const PartCursors& cursors);
  // As AskParts. If the request ahead has failed, it is sent again.
  AsyncOr<PartResults> Ask(ShardClient& client, const v1::ReadRequest& read, PartCursors cursors);

 private:
  struct Sent {
    std::string read;
    PartCursors cursors;
    Completion<absl::StatusOr<PartResults>> results = {};
  };

  std::optional<Sent> sent_;
};

}  // namespace graphdb::txn
