// SearchVectors: the elements of some slots whose vectors may be the most similar to a query, each
// with an upper bound of its similarity (rule X10). The gateway reads them and computes the scores.
//
// A VectorPart keeps the codes of those slots for the next search. Its rows are versions, and a row
// of an old version only adds a candidate. So it is enough that no visible version is missing.
//
// The search is exact, and takes time in proportion to the number of vectors. The index stores no
// floats: they would double the data, and a search would read four times as many bytes as with the
// codes.
//
// Pure function of the reader; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/graph/vector_codes.h"
#include "core/shard/index/element_scan.h"
#include "proto/shard.pb.h"

namespace graphdb::shard {

struct VectorChunk {
  graph::VectorCodes codes;
  env::PagedArray<std::pair<uint64_t, uint64_t>> versions;  // the id and timestamp of each row
  env::Mapping mapping = {};

  size_t heap_bytes() const { return codes.heap_bytes() + versions.heap_bytes(); }
};

// Invariant: it has every version that `as_of` sees at a position below `loaded_to`.
struct VectorPart {
  std::string lineage;  // as in ImagePage
  Timestamp as_of;
  std::string loaded_to;
  bool has_later_rows = false;  // from `loaded_to` on, which were loaded for an older timestamp
  std::vector<std::shared_ptr<const VectorChunk>> chunks;
  size_t loaded = 0;   // vectors that have been found by walking to `loaded_to`
  size_t changes = 0;  // elements that have been written since

  size_t rows() const;
  size_t heap_bytes() const;
};

using VectorPartRef = std::shared_ptr<const VectorPart>;

// Searches with equal names may share a part.
std::string VectorPartName(const v1::SearchNodes& search);

// Requires a search with vectors that CheckSearch accepts. `*part` may be null, and is replaced if
// the search has made a better one.
absl::StatusOr<v1::SearchResult> SearchVectors(const SearchContext& context,
                                               const v1::SearchNodes& search, VectorPartRef* part);

// Moves chunks to the files until `*part` fits into `heap_bytes_max`. It sets `*part` to null if
// that fails.
void PageOutVectors(size_t heap_bytes_max, env::CacheFiles& files, VectorPartRef* part);

}  // namespace graphdb::shard
