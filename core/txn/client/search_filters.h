// SearchFilters: what a transaction has searched for, as the shards validate it (rule X3).
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "absl/container/btree_set.h"
#include "core/txn/client/graph_transaction.h"
#include "core/txn/client/own_elements.h"

namespace graphdb::txn {

v1::NodeFilter FilterOf(const ElementSearch& search);

class SearchFilters {
 public:
  // `hashes_max` is that of one filter. With 0, values are remembered as ranges.
  void Start(size_t hashes_max);
  bool started() const { return started_; }

  void Remember(const ElementSearch& search);
  // Very many ranges are widened, but values never are.
  std::vector<v1::NodeFilter> All() const;
  // Searches are *recent* until KeepRecent, so that those of one statement can be taken back.
  std::vector<v1::NodeFilter> Recent() const { return FiltersOf(recent_); }
  void KeepRecent();
  void ForgetRecent();
  bool empty() const { return kept_.empty() && recent_.empty(); }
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

  bool started_ = false;
  size_t hashes_max_ = 0;
  Searches kept_;
  Searches recent_;
  size_t hashes_ = 0;  // in both
};

}  // namespace graphdb::txn
