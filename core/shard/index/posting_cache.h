// PostingCache: the terms that the ranked full-text searches of one shard's leader have read, and
// those that a *pass* of a TermLoader has read ahead of them. The least recently used ones leave
// first, and a term that was loaded ahead and not used since leaves before all others.
//
// Stored counts and blocks would serve the first search too, but every write would update a shared
// record for each of its terms. A cache that only searches fill would stay cold for long, because
// word frequencies have a long tail. Lists have no positions, so phrases read the index.
//
// Invariants:
//   1. No result depends on it.
//   2. The owner calls OnBatch for every batch of the shard, or else Clear before the next Lend.
//   3. The terms take at most `bytes_max`.
//   4. An index has at most one pass at a time.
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

#include "core/env/workers.h"
#include "core/shard/index/cached_term.h"
#include "proto/shard.pb.h"

namespace graphdb::shard {

class PostingCache {
 public:
  // `workers` may be null. Otherwise they free the terms when the cache is cleared.
  explicit PostingCache(size_t bytes_max, env::Workers* workers = nullptr)
      : bytes_max_(bytes_max), workers_(workers) {}

  // `engine` is in its present state, and the search at `ts` has waited for its writers. Unset if
  // the cache cannot serve the search. `*loan` identifies what is lent.
  std::optional<LentTerms> Lend(const env::KvReader& engine, ShardId shard,
                                const v1::TermSearch& search, Timestamp ts, uint64_t* loan);
  // Keeps the terms that are better than its own.
  void TakeBack(uint64_t loan, LentTerms lent);

  // Returns true if searches have missed enough postings of the loan's index to justify a pass. The
  // caller must then make it, at the timestamp of that loan, and call EndPass.
  bool BeginPass(uint64_t loan);
  // Displaces no other term. Returns false if the rest of the pass would be of no use.
  bool AddAhead(uint64_t loan, CachedTerms terms);
  void EndPass(uint64_t loan, size_t entries_read);

  void OnBatch(const env::KvBatch& batch);
  void Clear();
  // A change of the schema may have dropped an index, so it frees everything.
  void FollowSchema(uint64_t revision);

  size_t bytes() const { return bytes_; }
  env::Workers* workers() const { return workers_; }

 private:
  struct Index {
    uint64_t serial;  // never used again
    RecentCommits commits;
    bool in_pass = false;
    size_t missed_postings = 0;  // since the last pass
    size_t last_pass_entries = 0;
  };
  using Name = std::pair<uint64_t, std::string>;  // the serial of an index, and a term key
  using Uses = std::list<const Name*>;
  struct Entry {
    CachedTerm term;
    size_t bytes = 0;
    Uses::iterator use;
  };
  using Entries = std::map<Name, Entry>;

  // Null if the commits since the timestamp are unknown.
  const Index* FindOrBegin(const SearchContext& context, const v1::IndexDefinition& definition);
  // Null if the cache has been cleared since the loan.
  Index* IndexOf(uint64_t loan);
  CachedTerm LendTerm(const Index& index, const std::string& key, Timestamp ts);
  // A new term is put before `use` in the order of uses.
  void Keep(Name name, CachedTerm term, Uses::iterator use);
  void Erase(Entries::iterator entry);

  const size_t bytes_max_;
  env::Workers* const workers_;
  std::string lineage_;  // as in ImagePage
  uint64_t schema_revision_ = 0;
  std::map<std::string, Index> indexes_;  // by definition
  uint64_t serials_ = 0;
  Entries entries_;
  Uses uses_;  // the least recent one first
  size_t bytes_ = 0;
};

}  // namespace graphdb::shard
