// TermLoader: reads the terms of a full-text index in one sequential pass, so that a leader has
// them in its PostingCache before a search asks for them. It leaves out short lists, which take
// little time to read but much memory for their size.
//
// Invariant: each term that it returns is complete, and has exactly the postings that its timestamp
// sees (rule X9).
//
// Not synchronized; it may run on a worker.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/lookup_map.h"
#include "core/shard/index/cached_term.h"
#include "core/shard/index/superseded.h"

namespace graphdb::shard {

class TermLoader {
 public:
  // These are taken from a search that has read cached terms from the index.
  struct Source {
    ShardId shard;
    Timestamp ts;
    uint32_t index_number = 0;
    bool relationships = false;
    Superseded::Ref superseded;  // may be null or incomplete
  };

  explicit TermLoader(Source source) : source_(std::move(source)) {}

  // Reads a bounded number of entries, and returns the terms that end among them. `snapshot` is
  // that of the search. Requires that the loader is not done and has not failed.
  absl::StatusOr<CachedTerms> LoadSome(const env::KvReader& snapshot);

  bool done() const { return done_; }
  size_t entries_read() const { return entries_read_; }

 private:
  absl::StatusOr<bool> IsLive(const VisibleEntry& entry, VersionReader& reader);
  absl::Status EndTerm(CachedTerms* terms);

  const Source source_;
  std::string next_;  // the position at which the pass continues
  bool done_ = false;
  size_t entries_read_ = 0;
  size_t steps_ = 0;  // of this call of LoadSome
  std::string term_key_;
  std::vector<text::Frequency> postings_;  // of that term so far
  // An element has many terms, and is looked up only for the first. By position; unset if deleted.
  LookupMap<std::string, std::optional<Timestamp>> versions_;
};

}  // namespace graphdb::shard
