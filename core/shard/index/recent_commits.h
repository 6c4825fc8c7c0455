// RecentCommits: the elements of one full-text index that the latest commits of a shard have
// written. It is an excerpt of the journal that is limited by size instead of age, so cached
// postings stay usable however long nobody searches.
//
// Invariant: it has every commit above complete_above() that has written such an element, provided
// that OnBatch gets every batch and that the lineage of the shard does not change (rule X9).
//
// Deterministic thread only, but any thread may read a Commit.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/shard/index/element_scan.h"

namespace graphdb::shard {

class RecentCommits {
 public:
  struct Commit {
    Timestamp ts;
    std::vector<std::string> keys;
  };
  using Commits = std::vector<std::shared_ptr<const Commit>>;

  // Begins at the timestamp of the context, which must show the engine's present state. Unset if
  // the journal does not reach back to it, or only with much work.
  static std::optional<RecentCommits> Begin(const SearchContext& context,
                                            const v1::IndexDefinition& index);

  void OnBatch(const env::KvBatch& batch);

  Timestamp complete_above() const { return complete_above_; }
  // Commits are not applied in the order of their timestamps, so these may include earlier ones.
  Commits Above(Timestamp ts) const;
  size_t KeysAbove(Timestamp ts) const;

 private:
  struct Item {
    std::shared_ptr<const Commit> commit;
    Timestamp newest;    // of this commit and those before it
    size_t keys_before;  // since the beginning
  };

  RecentCommits(const v1::IndexDefinition& index, Timestamp ts);
  void AddRecord(absl::string_view key, absl::string_view value);
  std::deque<Item>::const_iterator FirstAbove(Timestamp ts) const;

  bool relationships_;
  std::vector<std::string> labels_;
  Timestamp complete_above_;
  std::deque<Item> items_;
  size_t keys_ = 0;  // since the beginning
};

}  // namespace graphdb::shard
