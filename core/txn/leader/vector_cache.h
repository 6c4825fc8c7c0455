// VectorCache: the codes that the vector searches of one shard's leader keep. Those that exceed its
// memory lie in the files of the read cache.
//
// Invariant: no result depends on it.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/shard/index/vector_search.h"

namespace graphdb::txn {

class VectorCache {
 public:
  // `files` may be null.
  VectorCache(size_t bytes_max, env::CacheFiles* files) : bytes_max_(bytes_max), files_(files) {}

  env::CacheFiles* files() const { return files_; }
  // The memory that the other parts leave.
  size_t RoomFor(const std::string& name) const;
  // Null if it has none of that name. Damage in the files frees all parts (rule R5).
  shard::VectorPartRef Lend(const std::string& name);
  // Keeps `made` if it is not null and fits, and if no other search has replaced `lent` meanwhile.
  void TakeBack(const std::string& name, const shard::VectorPartRef& lent,
                shard::VectorPartRef made);

  std::vector<std::pair<std::string, shard::VectorPartRef>> Parts() const;

  void Clear() { entries_.clear(); }
  // A change of the schema may have dropped an index, so it frees everything.
  void FollowSchema(uint64_t revision);

 private:
  struct Entry {
    shard::VectorPartRef part;
    size_t bytes = 0;
    uint64_t used = 0;  // as of uses_
  };

  const size_t bytes_max_;
  env::CacheFiles* const files_;
  std::map<std::string, Entry> entries_;
  uint64_t uses_ = 0;
  uint64_t schema_revision_ = 0;
  uint64_t damages_ = 0;  // of the files, as of the last call of Lend
};

}  // namespace graphdb::txn
