// SearchMemory: what the searches of one leadership keep for the next ones. SearchLoan is the share
// of it that one read uses, possibly on a worker.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "core/shard/index/posting_cache.h"
#include "core/shard/index/search_aids.h"
#include "core/shard/stored_read.h"
#include "core/txn/leader/short_lists.h"
#include "core/txn/leader/vector_cache.h"

namespace graphdb::txn {

struct SearchMemory {
  void Clear();
  void OnBatch(const env::KvBatch& batch);
  void FollowSchema(uint64_t revision);

  VectorCache vectors;
  shard::PostingCache postings;
  ShortLists lists = {};
  std::map<std::string, shard::Superseded::Ref> superseded = {};  // by the definition of an index
};

class SearchLoan {
 public:
  SearchLoan(std::shared_ptr<SearchMemory> memory, const env::KvReader& engine, ShardId shard,
             const shard::StoredRead& read, Timestamp ts);

  shard::SearchAids* aids() { return &aids_; }
  // Notes what the search has found. Any thread.
  void Note(const absl::StatusOr<v1::ReadResponse>& answer);
  // With the snapshot that the search has read, it may go on to load further terms from it.
  void Return(const shard::StoredRead& read, std::unique_ptr<env::KvReader> snapshot = nullptr);

 private:
  void ReturnTerms(const v1::TermSearch& search, std::unique_ptr<env::KvReader> snapshot);

  std::shared_ptr<SearchMemory> memory_;
  ShardId shard_;
  Timestamp ts_;
  shard::SearchAids aids_;
  std::string name_;  // of the vectors or the superseded elements
  shard::VectorPartRef lent_vectors_;
  uint64_t terms_loan_ = 0;
  std::shared_ptr<ShortList> list_;
  std::optional<v1::SearchResult> found_;  // for the list
};

}  // namespace graphdb::txn
