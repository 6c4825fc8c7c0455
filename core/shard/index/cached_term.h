// CachedTerm: the postings of one term as one timestamp sees them, which a leader keeps between
// searches (rule X9). LentTerms are those of one search, which moves them to its own timestamp.
//
// Plain values; a reader must not change during a call.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/graph/text/packed_list.h"
#include "core/shard/index/element_scan.h"
#include "core/shard/index/recent_commits.h"

namespace graphdb::shard {

// Invariant: the list has exactly the postings below `rest` that are live at `as_of`.
struct CachedTerm {
  bool complete() const { return list != nullptr && rest.empty(); }

  text::PackedList::Ref list;  // null if nothing is known
  std::string rest;            // the position in the index at which loading continues; empty: none
  Timestamp as_of;
  uint32_t index_number = 0;
};

using CachedTerms = std::map<std::string, CachedTerm>;  // by term key

// The term key with which a position in a full-text index begins; kDataLoss if it has none.
absl::StatusOr<absl::string_view> TermKeyAt(absl::string_view position);

struct LentTerms {
  bool complete() const;
  size_t postings() const;

  CachedTerms terms;  // one for each term key of the search
  // All between the timestamp of the search and those of the terms, and possibly others.
  RecentCommits::Commits commits;

  // The search sets these two if it reads postings from the index.
  size_t missed_postings = 0;
  uint32_t index_number = 0;
};

// Moves terms to the timestamp of a search, by looking up the elements that were written between.
class TermUpdater {
 public:
  TermUpdater(const SearchContext& context, const v1::ShardIndex& index,
              const RecentCommits::Commits& commits);

  // Requires a term with a list, and changes it only on success. Returns the number of lookups.
  absl::StatusOr<size_t> Update(const std::string& term_key, CachedTerm* term);

 private:
  // Unset if the element does not exist at the timestamp of the search.
  absl::StatusOr<std::optional<Timestamp>> VersionOf(absl::string_view key);

  const SearchContext& context_;
  const std::string prefix_;
  const RecentCommits::Commits& commits_;
  VersionReader versions_;
  std::map<absl::string_view, std::optional<Timestamp>> known_versions_;
};

}  // namespace graphdb::shard
