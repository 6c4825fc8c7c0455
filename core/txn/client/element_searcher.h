// ElementSearcher: a transaction's searches for nodes and relationships. It asks all shards at
// once, lays the transaction's own writes over their pages, and remembers the filters for
// validation (rule X3).
//
// Errors are those of GraphTransaction. Deterministic thread only; one call at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "core/txn/client/graph_transaction.h"
#include "core/txn/client/own_elements.h"
#include "core/txn/client/search_pages.h"
#include "core/txn/client/shard_client.h"

namespace graphdb::txn {

v1::NodeFilter FilterOf(const ElementSearch& search);

class ElementSearcher {
 public:
  // What the transaction's buffer has for a key: nothing, a deletion (null) or a record.
  using Buffer = std::function<std::optional<const std::string*>(const std::string&)>;
  // Receives the key and record of each element that a shard has returned.
  using Seen = std::function<void(const std::string&, const std::string&)>;

  struct Options {
    v1::ReadRequest read;  // the fields that every request has
    uint32_t page_nodes_max = 0;
    bool remembers = false;  // the transaction may write
    // Of one filter; 0 below cluster version 7, where values are remembered as ranges.
    size_t hashes_max = 0;
    Buffer buffer;
    Seen seen;
  };

  ElementSearcher(ShardClient& client, Options options)
      : client_(client), options_(std::move(options)) {}

  OwnElements& own() { return own_; }

  AsyncOr<ElementPage> Find(ElementSearch search, std::optional<std::string> cursor);
  // Appends the nodes that the transaction has written and that match. It asks no shard.
  AsyncOr<bool> FindOwn(const ElementSearch& search, ElementPage* page);
  AsyncOr<ReducedPage> Reduce(ElementSearch search, std::string program,
                              std::optional<std::string> cursor);
  AsyncOr<std::optional<uint64_t>> Count(CountSpec spec);

  // Notes a search for validation. The calls above do so themselves.
  void Remember(const ElementSearch& search);
  // What has been searched. Very many ranges are widened, but values never are.
  std::vector<v1::NodeFilter> Filters() const;
  // Searches are *recent* until KeepRecent, so that those of one statement can be taken back.
  std::vector<v1::NodeFilter> RecentFilters() const { return FiltersOf(recent_); }
  void KeepRecent();
  void ForgetRecent();
  void SetReadTimestamp(Timestamp ts) { options_.read.set_read_ts(ts.value()); }
  bool has_filters() const { return !kept_.empty() || !recent_.empty(); }
  size_t hash_bytes() const { return hashes_ * sizeof(uint64_t); }

 private:
  struct Searched {
    std::vector<graph::IndexRange> ranges;
    size_t normalized = 0;  // the size of `ranges` when they were last joined
    absl::btree_set<uint64_t> hashes;
  };

  using Searches = std::map<SearchSubject, Searched>;

  static void AddRanges(const std::vector<graph::IndexRange>& ranges, Searched* searched);
  std::vector<v1::NodeFilter> FiltersOf(const Searches& searches) const;
  AsyncOr<bool> IndexOwn(const v1::NodeFilter& filter);
  v1::ReadRequest Begin(const ElementSearch& search, bool first_page);
  absl::StatusOr<PartCursors> CursorsOf(const std::optional<std::string>& cursor) const;
  absl::Status AddStored(const PartResults& results, ElementPage* page);
  absl::Status AddOwn(const v1::NodeFilter& filter, OwnElements::Wanted wanted, ElementPage* page);
  AsyncOr<ElementPage> FindInOrder(v1::ReadRequest read, std::string from);

  ShardClient& client_;
  Options options_;
  OwnElements own_;
  Searches kept_;
  Searches recent_;
  size_t hashes_ = 0;  // in both
};

}  // namespace graphdb::txn
