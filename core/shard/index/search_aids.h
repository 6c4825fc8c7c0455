// SearchAids: what a leader lends to one search from its memory. No result depends on them.
//
// Plain values.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "core/env/cache_files.h"
#include "core/shard/index/cached_term.h"
#include "core/shard/index/superseded.h"
#include "core/shard/index/vector_search.h"

namespace graphdb::shard {

struct SearchAids {
  // These two may be null, and the search may replace them.
  VectorPartRef vectors;
  Superseded::Ref superseded;
  std::optional<LentTerms> terms;  // the search may improve them

  size_t vector_bytes_max = 0;       // further vectors go to the files
  env::CacheFiles* files = nullptr;  // may be null
  // Sorted and disjoint. If set, they have all elements that a search without properties finds.
  std::optional<std::vector<storage::KeyRange>> positions;
};

}  // namespace graphdb::shard
