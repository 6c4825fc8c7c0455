// SpanSet: disjoint key ranges in order, for DeadSpans.
//
// Invariant: a copy shares its chunks with the original, and a shared chunk is never changed. So a
// worker may read a copy while the original changes, provided that the thread of the original makes
// and destroys the copy.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/ids.h"

namespace graphdb::storage {

// A range of engine keys of which no read at or above `dead_from` sees an entry.
struct DeadSpan {
  std::string begin;
  std::string end;
  Timestamp dead_from;  // 0 if the range has no entry at all
  uint64_t steps = 0;   // an estimate of the iterator's steps that skipping it saves
  // Whether a read has found the bound. The others were made by writes.
  bool read_begin = true;
  bool read_end = true;
};

class SpanSet {
 public:
  // These two return null if there is none. The result is valid until the next change.
  const DeadSpan* FirstEndingAfter(absl::string_view key) const;
  const DeadSpan* FirstReaching(absl::string_view key) const;  // it may also end at `key`
  // Requires one of their results.
  DeadSpan Extract(const DeadSpan& member);
  // Requires that the span overlaps no other.
  void Insert(DeadSpan span);

  template <typename F>
  void ForEach(F visit) const {
    for (const std::shared_ptr<Chunk>& chunk : chunks_) {
      for (const DeadSpan& span : *chunk) visit(span);
    }
  }
  bool empty() const { return chunks_.empty(); }
  size_t bytes() const { return bytes_; }

 private:
  using Chunk = std::vector<DeadSpan>;

  size_t ChunkEndingAfter(absl::string_view key) const;
  Chunk& Unshared(size_t index);

  std::vector<std::shared_ptr<Chunk>> chunks_;  // none is empty
  size_t bytes_ = 0;
};

}  // namespace graphdb::storage
