// ShortLists: the positions of elements that are few but that no index lists: the relationships of
// a rare type, and the nodes of a label that lack a property (rule X13). The first search scans the
// shard, and the list then follows the writes.
//
// An index of all types would add a fourth key to every relationship, and entries for missing
// values would make each sparse index as large as its label.
//
// Invariant: a list has every element below `scanned_to` that matches at `from` or later.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "core/shard/index/element_scan.h"
#include "proto/shard.pb.h"

namespace graphdb::txn {

struct ShortList {
  // Those that a search at `ts` has to visit, among those of the shard.
  std::vector<storage::KeyRange> PositionsAt(Timestamp ts, const v1::ShardStateRecord& state) const;
  // Learns from a page of a search that was given PositionsAt(ts).
  void Extend(const v1::SearchNodes& search, Timestamp ts, const v1::SearchResult& page);

  std::string lineage;  // as in ImagePage
  Timestamp from;
  std::string scanned_to;
  // Positions or their prefixes, each with the timestamp from which it no longer matches.
  std::map<std::string, Timestamp> until;
  uint64_t used = 0;  // as of ShortLists::uses_
};

class ShortLists {
 public:
  // Whether the elements are relationships, their label, and the property that they lack.
  using Subject = std::tuple<bool, std::string, std::string>;
  using Lists = std::map<Subject, std::shared_ptr<ShortList>>;

  static bool Serve(const v1::SearchNodes& search);
  // Begins a list if there is none. Null if the search has to do without. Requires Serve(search).
  std::shared_ptr<ShortList> Find(const shard::SearchContext& context,
                                  const v1::SearchNodes& search);
  // It must see every batch that is applied to the shard.
  void OnBatch(const env::KvBatch& batch);
  void Clear() { lists_.clear(); }
  const Lists& lists() const { return lists_; }

 private:
  Lists lists_;
  uint64_t uses_ = 0;
};

}  // namespace graphdb::txn
