// Walks over index entries and elements as of a timestamp, for all kinds of searches.
//
// A walk asks `may_visit` before each position, and returns the position that it was refused, or
// an empty string at the end. The first call must allow the visit, so that a search makes progress.
// Dead entries (core/storage/dead_spans.h) are skipped or, up to a limit, passed without asking.
//
// Not synchronized; the reader must not change meanwhile.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "core/env/kv_engine.h"
#include "core/shard/index/version_reader.h"
#include "core/storage/skipping_iterator.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

// The first byte of a cursor, which a position follows.
inline constexpr char kByIndex = 'i';
inline constexpr char kByElement = 'n';
// By the index in descending order, below the position if there is one. Since cluster version 10.
inline constexpr char kDownByIndex = 'd';
inline constexpr absl::string_view kEndOfPositions = "\xff";

struct SearchLimits {
  size_t elements_max = 0;
  size_t bytes_max = 0;
};

// What every search on a shard depends on.
struct SearchContext {
  const env::KvReader& reader;
  ShardId shard;
  const v1::ShardStateRecord& state;
  Timestamp ts;
  SearchLimits limits;
};

inline absl::string_view PositionOfCursor(absl::string_view cursor) {
  return cursor.substr(cursor.empty() ? 0 : 1);
}
inline std::string CursorAt(char mode, const std::string& position) {
  return position.empty() ? position : mode + position;
}

// The newest one of its position at or below the timestamp.
struct VisibleEntry {
  absl::string_view position;
  Timestamp ts;
  absl::string_view value;
  // RecordOf and RecordOfEntry tell the walk here if the entry is dead, and from when at the
  // latest.
  std::optional<Timestamp>* dead_from = nullptr;
  Timestamp horizon;  // a later death is not remembered
};

using MayVisit = absl::FunctionRef<bool()>;
using TakeVisible = absl::FunctionRef<absl::Status(const VisibleEntry&)>;

// Moves forward over keys that are a prefix, a position and a timestamp.
class EntryWalker {
 public:
  // No walk goes beyond the position `end`.
  EntryWalker(const SearchContext& context, std::string prefix,
              absl::string_view end = kEndOfPositions);

  // The first position at or after `from`, whatever its timestamps; empty if there is none.
  absl::StatusOr<std::string> Seek(absl::string_view from);
  // Like Seek, for callers that do not read most of their elements. It gives a sample of the
  // entries before `end` to `check`, and passes those that turn out to be dead.
  absl::StatusOr<std::string> SeekLive(absl::string_view from, absl::string_view end,
                                       TakeVisible check);
  // Puts the next call of SeekLive into that sample.
  void CheckNext() { checked_until_ = std::max(checked_until_, seeks_ + 1); }
  absl::StatusOr<std::string> Walk(absl::string_view begin, absl::string_view end,
                                   MayVisit may_visit, TakeVisible take);

 private:
  void MoveTo(absl::string_view position);
  bool IsBefore(absl::string_view end) const;
  absl::StatusOr<VisibleEntry> Current() const;
  // Gives the entry to `take`, and passes it if it is dead. Returns whether it was.
  absl::StatusOr<bool> PassIfDead(VisibleEntry entry, TakeVisible take);

  const SearchContext& context_;
  const std::string prefix_;
  const std::string end_;
  std::optional<storage::SkippingIterator> it_;
  size_t free_visits_ = storage::DeadKeysPerPage();
  size_t seeks_ = 0;          // calls of SeekLive
  size_t checked_until_ = 0;  // the calls before this one check their entries
};

// Visits the entries of an index, or the elements of a label, and reads their elements.
class ElementScan {
 public:
  // Without an index it uses that of the label, or else visits all elements. So may an empty label.
  ElementScan(const SearchContext& context, bool relationships, const std::string& label,
              const v1::ShardIndex* index = nullptr);

  // `ranges` are of positions, sorted and disjoint.
  absl::StatusOr<std::string> Walk(const std::vector<storage::KeyRange>& ranges,
                                   absl::string_view from, MayVisit may_visit, TakeVisible take);

  // The position at which about the last `entries` entries of the index in `range` begin, or
  // `range.begin` if it has no more. Some of them may be dead.
  absl::StatusOr<std::string> TailOf(const storage::KeyRange& range, size_t entries) const;

  std::string KeyOf(const VisibleEntry& entry) const;
  // Unset if the entry does not belong to the version that the timestamp sees. The element may lack
  // the label if no index was used.
  absl::StatusOr<std::optional<absl::string_view>> RecordOf(const VisibleEntry& entry,
                                                            const std::string& key);

 private:
  const SearchContext& context_;
  const bool relationships_;
  const size_t position_bytes_;
  std::string prefix_;  // empty: it visits the versions themselves
  VersionReader versions_;
};

// The record of the version that an index entry belongs to, if the context's timestamp sees it.
absl::StatusOr<std::optional<absl::string_view>> RecordOfEntry(const SearchContext& context,
                                                               VersionReader& versions,
                                                               const VisibleEntry& entry,
                                                               const std::string& key);

}  // namespace graphdb::shard
