// PostingCache: the terms that the ranked full-text searches of one shard's leader have read. The
// least recently used ones leave first.
//
// Invariants:
//   1. No result depends on it.
//   2. The owner calls OnBatch for every batch of the shard, or else Clear before the next Lend.
//   3. The terms take at most `bytes_max`.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/shard/index/cached_term.h"
#include "proto/shard.pb.h"

namespace graphdb::shard {

class PostingCache {
 public:
  explicit PostingCache(size_t bytes_max) : bytes_max_(bytes_max) {}

  // `engine` is in its present state, and the search at `ts` has waited for its writers. Unset if
  // the cache cannot serve the search. `*loan` identifies what is lent.
  std::optional<LentTerms> Lend(const env::KvReader& engine, ShardId shard,
                                const v1::TermSearch& search, Timestamp ts, uint64_t* loan);
  // Keeps the terms that are better than its own.
  void TakeBack(uint64_t loan, LentTerms lent);

  void OnBatch(const env::KvBatch& batch);
  void Clear();
  // A change of the schema may have dropped an index, so it frees everything.
  void FollowSchema(uint64_t revision);

  size_t bytes() const { return bytes_; }

 private:
  struct Index {
    uint64_t serial;  // never used again
    RecentCommits commits;
  };
  using Name = std::pair<uint64_t, std::string>;  // the serial of an index, and a term key
  struct Entry {
    CachedTerm term;
    size_t bytes = 0;
    std::list<const Name*>::iterator use;
  };
  using Entries = std::map<Name, Entry>;

  // Null if the commits since the timestamp are unknown.
  const Index* FindOrBegin(const SearchContext& context, const v1::IndexDefinition& definition);
  CachedTerm LendTerm(const Index& index, const std::string& key, Timestamp ts);
  void Keep(Name name, CachedTerm term);
  void Erase(Entries::iterator entry);

  const size_t bytes_max_;
  std::string lineage_;  // as in ImagePage
  uint64_t schema_revision_ = 0;
  std::map<std::string, Index> indexes_;  // by definition
  uint64_t serials_ = 0;
  uint64_t cleared_serials_ = 0;
  Entries entries_;
  std::list<const Name*> uses_;  // the least recent one first
  size_t bytes_ = 0;
};

}  // namespace graphdb::shard
