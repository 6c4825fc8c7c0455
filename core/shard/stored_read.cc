#include "core/shard/stored_read.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/index/counts.h"
#include "core/shard/index/filter_intents.h"
#include "core/shard/index/search.h"
#include "core/shard/intents.h"
#include "core/shard/packed_versions.h"
#include "core/shard/records.h"
#include "core/shard/validation.h"
#include "core/storage/mvcc.h"
#include "core/storage/plain_scan.h"

namespace graphdb::shard {
namespace {

absl::StatusOr<storage::ScanPage> ScanRange(const env::KvReader& reader, const StoredRead& read,
                                            size_t i, const storage::ScanOptions& scan,
                                            const ReadOptions& options) {
  if (read.plain_scan) return storage::ScanPlainly(reader, read.ranges[i], scan);
  if (options.cache == nullptr) return storage::ScanAt(reader, read.ranges[i], scan);
  return storage::ScanThrough(reader, options.cache, read.ranges[i], scan);
}

size_t EntriesMax(uint32_t limit, const ReadOptions& options) {
  if (options.shortest) return 1;
  return limit == 0 ? options.entries_max : std::min(limit, options.entries_max);
}

absl::Status AddDerived(const env::KvReader& reader, const StoredRead& read, Timestamp ts,
                        const ReadOptions& options, v1::ReadResponse* out) {
  GRAPHDB_ASSIGN_OR_RETURN(const auto state, GetRecord<v1::ShardStateRecord>(
                                                 reader, "shard state", StateKey(options.shard)));
  if (!state.has_value()) return absl::DataLossError("the shard has no state record");
  if (read.search.has_value()) {
    const SearchLimits limits{EntriesMax(read.search->limit(), options), options.bytes_max};
    GRAPHDB_ASSIGN_OR_RETURN(*out->mutable_search(),
                             Search(reader, options.shard, *state, *read.search, ts, limits));
    if (!read.search->program().empty()) {
      GRAPHDB_RETURN_IF_ERROR(
          Reduce(options.run_program, read.search->program(), out->mutable_search()));
    }
  }
  if (read.counts.empty()) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<uint64_t> counts,
                           CountsAt(reader, options.shard, state->indexes(), read.counts, ts));
  for (const uint64_t count : counts) out->add_counts(count);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<v1::ReadResponse> ReadStored(const env::KvReader& reader, const StoredRead& read,
                                            Timestamp ts, const ReadOptions& options) {
  v1::ReadResponse out;
  size_t bytes = 0;
  // At least one key, or one entry of a range, is always read, so that the caller makes progress.
  for (const std::string& key : read.keys) {
    if (bytes >= options.bytes_max || (options.shortest && out.keys_read() > 0)) break;
    GRAPHDB_ASSIGN_OR_RETURN(auto version, storage::ReadAt(reader, key, ts));
    out.set_keys_read(out.keys_read() + 1);
    if (!version.has_value() || version->tombstone) continue;
    bytes += key.size() + version->value.size();
    v1::ReadEntry* entry = out.add_found();
    entry->set_key(key);
    entry->set_value(std::move(version->value));
    entry->set_version(version->ts.value());
  }
  for (size_t i = 0; i < read.ranges.size(); ++i) {
    v1::ReadRangeResult* result = out.add_ranges();
    if (bytes >= options.bytes_max) {
      result->set_resume(read.ranges[i].begin);
      continue;
    }
    storage::ScanOptions scan;
    scan.ts = ts;
    scan.entries_max = EntriesMax(read.limits[i], options);
    scan.bytes_max = options.bytes_max - bytes;
    GRAPHDB_ASSIGN_OR_RETURN(storage::ScanPage page, ScanRange(reader, read, i, scan, options));
    if (read.packed) result->set_packed_entries(static_cast<uint32_t>(page.entries.size()));
    for (storage::ScanEntry& from : page.entries) {
      bytes += from.logical_key.size() + from.value.size();
      if (read.packed) {
        PackVersion({from.logical_key, from.ts, false, from.value}, result->mutable_packed());
        continue;
      }
      v1::ReadEntry* entry = result->add_entries();
      entry->set_key(std::move(from.logical_key));
      entry->set_value(std::move(from.value));
      entry->set_version(from.ts.value());
    }
    if (page.next.has_value()) result->set_resume(*page.next);
  }
  if (read.search.has_value() || !read.counts.empty()) {
    GRAPHDB_RETURN_IF_ERROR(AddDerived(reader, read, ts, options, &out));
  }
  return out;
}

absl::StatusOr<std::set<Timestamp>> BlockersOf(const IntentFinder& intents, const StoredRead& read,
                                               Timestamp ts) {
  GRAPHDB_ASSIGN_OR_RETURN(std::set<Timestamp> blockers,
                           intents.Before(ts, read.keys, read.ranges));
  const auto earlier = [ts](const v1::PreparedRecord& record) { return ConcernsRead(record, ts); };
  if (read.search.has_value() && !GRAPHDB_MUTANT("rule-X2.search-waits")) {
    NodeFilters filters;
    *filters.Add() = read.search->filter();
    GRAPHDB_RETURN_IF_ERROR(AddMatchingWriter(intents, filters, earlier, &blockers));
  }
  for (const v1::CountElements& count : read.counts) {
    if (GRAPHDB_MUTANT("rule-X4.count-waits")) break;
    const storage::Tag tag = count.relationships() ? storage::Tag::kEdge : storage::Tag::kNode;
    GRAPHDB_RETURN_IF_ERROR(AddAnyWriter(intents, tag, earlier, &blockers));
  }
  return blockers;
}

}  // namespace graphdb::shard
