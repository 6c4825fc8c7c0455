#include "core/shard/index/journal.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/graph/index_key.h"
#include "core/shard/cluster_version.h"
#include "core/shard/index/entries.h"
#include "core/shard/index/label_records.h"
#include "core/shard/index/version_reader.h"
#include "core/shard/index/written_values.h"
#include "core/shard/records.h"
#include "core/storage/element_keys.h"

namespace graphdb::shard {
namespace {

using storage::Tag;

std::string FirstKeyAbove(ShardId shard, Timestamp ts) {
  return JournalKey(shard, Timestamp(ts.value() + 1), {});
}

// `ranges` are sorted and disjoint.
bool Overlaps(const std::vector<graph::IndexRange>& ranges, const storage::KeyRange& keys) {
  const auto first = std::partition_point(
      ranges.begin(), ranges.end(), [&](const auto& range) { return range.end <= keys.begin; });
  return first != ranges.end() && first->begin < keys.end;
}

bool WritesInto(const v1::JournalRecord& record, const std::vector<graph::IndexRange>& ranges) {
  const auto node = [&](uint64_t id) {
    return Overlaps(ranges, storage::PrefixRange(storage::NodeKey(ElementId(id))));
  };
  const auto edges = [&](uint64_t id) {
    return Overlaps(ranges, storage::EdgeRange(ElementId(id), graph::Direction::kBoth));
  };
  return std::any_of(record.nodes().begin(), record.nodes().end(), node) ||
         std::any_of(record.edge_nodes().begin(), record.edge_nodes().end(), edges);
}

absl::StatusOr<bool> MatchesAt(VersionReader& versions, const std::string& key,
                               const std::vector<Timestamp>& times, const NodeFilters& filters) {
  for (const Timestamp ts : times) {
    GRAPHDB_ASSIGN_OR_RETURN(const auto version, versions.At(key, ts));
    if (!version.has_value()) continue;
    GRAPHDB_ASSIGN_OR_RETURN(const bool matches, RecordMatches(filters, key, version->record));
    if (matches) return true;
  }
  return false;
}

// The keys of the record's elements that may match one of `filters`. Unset if it may have written
// such a relationship without listing it, because the type had no index then.
std::optional<std::vector<std::string>> KeysToTest(const v1::JournalRecord& record,
                                                   const v1::IndexState& state,
                                                   const NodeFilters& filters) {
  std::vector<std::string> keys;
  if (!RulesOut(record.values(), record.labels(), state, filters)) {
    for (const uint64_t id : record.nodes()) keys.push_back(storage::NodeKey(ElementId(id)));
  }
  if (record.edge_nodes().empty() || !AnyIsFor(filters, /*relationships=*/true)) return keys;
  std::set<absl::string_view> types;
  for (const v1::NodeFilter& filter : filters) {
    if (!filter.relationships() || !types.insert(filter.label()).second) continue;
    const v1::ShardIndex* const index = FindIndexOfType(state, filter.label());
    if (index == nullptr || index->number() > record.values().last_number()) return std::nullopt;
  }
  if (GRAPHDB_MUTANT("rule-X8.journals-relationships")) return keys;
  for (const std::string& position : record.relationships()) {
    std::string key = KeyAt(/*relationships=*/true, position);
    if (types.contains(TypeOfEdge(key))) keys.push_back(std::move(key));
  }
  return keys;
}

}  // namespace

std::string JournalKey(ShardId shard, Timestamp commit_ts, absl::string_view first_key) {
  std::string suffix;
  PutBig64(&suffix, commit_ts.value());
  absl::StrAppend(&suffix, first_key);
  return storage::ShardKey(Tag::kJournal, shard, suffix);
}

absl::StatusOr<bool> AnyCommitAfter(
    const env::KvReader& reader, ShardId shard, Timestamp ts,
    absl::FunctionRef<absl::StatusOr<bool>(const v1::JournalRecord&)> visit) {
  if (ts == kMaxTimestamp) return false;
  const std::unique_ptr<env::KvIterator> it =
      reader.Iterate(FirstKeyAbove(shard, ts), storage::ShardKeyRange(Tag::kJournal, shard).end);
  v1::JournalRecord record;
  for (; it->Valid(); it->Next()) {
    GRAPHDB_RETURN_IF_ERROR(ParseRecord("journal record", it->value(), &record));
    GRAPHDB_ASSIGN_OR_RETURN(const bool found, visit(record));
    if (found) return true;
  }
  GRAPHDB_RETURN_IF_ERROR(it->status());
  return false;
}

absl::StatusOr<std::optional<std::vector<std::string>>> WrittenAfter(
    const env::KvReader& reader, ShardId shard, const v1::IndexState& state,
    const v1::NodeFilter& filter, Timestamp ts, absl::FunctionRef<bool(absl::string_view)> wanted,
    size_t keys_max) {
  if (!JournalCovers(state, ts)) return std::nullopt;
  NodeFilters filters;
  *filters.Add() = filter;
  std::set<std::string> keys;
  const auto gives_up = [&](const v1::JournalRecord& record) -> absl::StatusOr<bool> {
    std::optional<std::vector<std::string>> written = KeysToTest(record, state, filters);
    if (!written.has_value()) return true;
    for (std::string& key : *written) {
      if (wanted(PositionOfKey(key))) keys.insert(std::move(key));
    }
    return keys.size() > keys_max;
  };
  GRAPHDB_ASSIGN_OR_RETURN(const bool unknown, AnyCommitAfter(reader, shard, ts, gives_up));
  if (unknown) return std::nullopt;
  return std::vector<std::string>(keys.begin(), keys.end());
}

absl::StatusOr<Timestamp> TrimJournal(const env::KvReader& reader, ShardId shard,
                                      std::pair<Timestamp, Timestamp> span, uint32_t records_max,
                                      env::KvBatch* batch) {
  if (span.first > span.second) return span.first;
  const std::string begin = JournalKey(shard, span.first, {});
  const std::unique_ptr<env::KvIterator> it =
      reader.Iterate(begin, FirstKeyAbove(shard, span.second));
  for (uint32_t dropped = 0; it->Valid(); it->Next(), ++dropped) {
    if (it->key().size() < begin.size()) return absl::DataLossError("a journal key is too short");
    if (dropped == records_max) {
      return Timestamp(LoadBig64(it->key().data() + begin.size() - sizeof(uint64_t)));
    }
    batch->Delete(std::string(it->key()));
  }
  GRAPHDB_RETURN_IF_ERROR(it->status());
  return span.second.Next();
}

absl::StatusOr<bool> ChangeFinder::InRanges(const std::vector<storage::KeyRange>& ranges,
                                            const EdgeChanges& edges) const {
  const bool covered = JournalCovers(state_.indexes(), start_ts_);
  std::vector<graph::IndexRange> long_ranges;
  for (const storage::KeyRange& range : ranges) {
    if (!edges.MayInclude(range)) continue;
    if (!covered || storage::TagOfKey(range.begin) == Tag::kRelationship) {
      GRAPHDB_ASSIGN_OR_RETURN(const bool changed,
                               storage::AnyVersionAfter(reader_, range, start_ts_));
      if (changed) return true;
      continue;
    }
    storage::ScanOptions options;
    options.entries_max = options.visits_max = range_entries_;
    options.ts = kMaxTimestamp;
    GRAPHDB_ASSIGN_OR_RETURN(const storage::ScanPage page,
                             storage::ScanAt(reader_, range, options));
    if (page.newest > start_ts_) return true;
    if (page.next.has_value()) long_ranges.push_back({*page.next, range.end});
  }
  if (long_ranges.empty() || GRAPHDB_MUTANT("rule-X3.long-ranges")) return false;
  GRAPHDB_COVER("shard.range_validated_by_journal");
  long_ranges = graph::Normalize(std::move(long_ranges));
  return AnyCommitAfter(reader_, shard_, start_ts_, [&](const v1::JournalRecord& record) {
    return absl::StatusOr<bool>(WritesInto(record, long_ranges));
  });
}

absl::StatusOr<Finding> ChangeFinder::InAllElements(bool relationships) const {
  const storage::ScanOptions options{
      .ts = kMaxTimestamp, .entries_max = kValidatedNodesMax, .visits_max = kValidatedNodesMax};
  for (const v1::SlotRange& slots : state_.slots()) {
    const storage::KeyRange elements = storage::LogicalRange(
        TagOfElements(relationships),
        {Slot(static_cast<uint16_t>(slots.first())), Slot(static_cast<uint16_t>(slots.last()))});
    GRAPHDB_ASSIGN_OR_RETURN(const storage::ScanPage page,
                             storage::ScanAt(reader_, elements, options));
    if (page.newest > start_ts_) return Finding::kChanged;
    if (page.next.has_value()) return Finding::kTooManyNodes;
  }
  return Finding::kUnchanged;
}

// Whether a node of the record has a changed, or a long, list of relationships of such a type.
absl::StatusOr<bool> ChangeFinder::InLists(const v1::JournalRecord& record,
                                           const NodeFilters& types) const {
  if (GRAPHDB_MUTANT("rule-X13.validates-type")) return false;
  const storage::ScanOptions options{
      .ts = kMaxTimestamp, .entries_max = range_entries_, .visits_max = range_entries_};
  for (const v1::NodeFilter& type : types) {
    for (const uint64_t node : record.edge_nodes()) {
      const storage::KeyRange list =
          storage::EdgeRange(ElementId(node), graph::Direction::kOutgoing, type.label());
      GRAPHDB_ASSIGN_OR_RETURN(const storage::ScanPage page,
                               storage::ScanAt(reader_, list, options));
      if (page.newest > start_ts_ || page.next.has_value()) return true;
    }
  }
  return false;
}

absl::StatusOr<Finding> ChangeFinder::InFilters(const NodeFilters& filters) const {
  if (filters.empty()) return Finding::kUnchanged;
  if (!JournalCovers(state_.indexes(), start_ts_)) {
    for (const bool relationships : {false, true}) {
      if (!AnyIsFor(filters, relationships)) continue;
      GRAPHDB_ASSIGN_OR_RETURN(const Finding finding, InAllElements(relationships));
      if (finding != Finding::kUnchanged) return finding;
    }
    return Finding::kUnchanged;
  }
  // A version in between is of no concern: the transaction commits after the newest one.
  std::vector<Timestamp> images;
  if (!GRAPHDB_MUTANT("rule-X3.node-enters")) images.push_back(kMaxTimestamp);
  if (!GRAPHDB_MUTANT("rule-X3.node-leaves")) images.push_back(start_ts_);
  VersionReader nodes(reader_, Tag::kNode);
  VersionReader edges(reader_, Tag::kEdge);
  // The journal does not list the relationships of a type without an index.
  NodeFilters types;
  NodeFilters listed;
  LoadedIndexes loaded(reader_, shard_, state_.indexes());
  GRAPHDB_RETURN_IF_ERROR(loaded.LoadForFilters(filters));
  const auto is_unlisted = [&](const v1::NodeFilter& filter) {
    return filter.relationships() && FeaturesOf(state_).large_queries &&
           FindIndexOfType(loaded.state(), filter.label()) == nullptr;
  };
  if (std::any_of(filters.begin(), filters.end(), is_unlisted)) {
    for (const v1::NodeFilter& filter : filters)
      *(is_unlisted(filter) ? types : listed).Add() = filter;
  }
  size_t tested = 0;
  const auto matches = [&](const v1::JournalRecord& record) -> absl::StatusOr<bool> {
    const auto keys = KeysToTest(record, loaded.state(), types.empty() ? filters : listed);
    tested += static_cast<size_t>(types.size()) * record.edge_nodes().size();
    if (!keys.has_value() || (tested += keys->size()) > kValidatedNodesMax) return true;
    for (const std::string& key : *keys) {
      GRAPHDB_ASSIGN_OR_RETURN(const bool found,
                               MatchesAt(IsEdgeKey(key) ? edges : nodes, key, images, filters));
      if (found) return true;
    }
    return InLists(record, types);
  };
  GRAPHDB_ASSIGN_OR_RETURN(const bool found, AnyCommitAfter(reader_, shard_, start_ts_, matches));
  if (tested > kValidatedNodesMax) return Finding::kTooManyNodes;
  return found ? Finding::kChanged : Finding::kUnchanged;
}

}  // namespace graphdb::shard
