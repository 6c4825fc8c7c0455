#include "core/shard/stored_read.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/image_read.h"
#include "core/shard/import_target.h"
#include "core/shard/index/constraint_search.h"
#include "core/shard/index/counts.h"
#include "core/shard/index/filter_intents.h"
#include "core/shard/index/label_records.h"
#include "core/shard/index/page_relationships.h"
#include "core/shard/index/search.h"
#include "core/shard/index/search_aids.h"
#include "core/shard/index/term_search.h"
#include "core/shard/intents.h"
#include "core/shard/records.h"
#include "core/shard/unique_keys.h"
#include "core/shard/validation.h"
#include "core/storage/element_keys.h"
#include "core/storage/mvcc.h"
#include "core/storage/packed_versions.h"
#include "core/storage/plain_scan.h"

namespace graphdb::shard {
namespace {

constexpr size_t kTypicalEntryBytes = 160;
constexpr Threshold kKeysWithHoldersMax{"holder-keys", 16};
constexpr Threshold kHolderBytesMax{"holder-bytes", 64u << 10};

bool IsVoid(const StoredRead& read, absl::string_view key) {
  return storage::IsUniqueKey(key) && absl::c_linear_search(read.void_sets, GenerationOfKey(key));
}

absl::StatusOr<storage::PackedPage> ScanRange(const env::KvReader& reader, const StoredRead& read,
                                              size_t i, const storage::ScanOptions& scan,
                                              const ReadOptions& options) {
  if (options.cache != nullptr && !read.plain_scan) {
    return storage::ScanThrough(reader, options.cache, read.ranges[i], scan);
  }
  const auto scanner = read.plain_scan ? storage::ScanPlainly : storage::ScanAt;
  GRAPHDB_ASSIGN_OR_RETURN(storage::ScanPage page, scanner(reader, read.ranges[i], scan));
  return storage::Pack(std::move(page));
}

// A page has ascending keys of its range, up to where the next one begins, as they are at `ts`.
bool IsPageOf(const storage::KeyRange& range, Timestamp ts, const storage::PackedPage& page) {
  const std::string& end = page.next.has_value() ? *page.next : range.end;
  bool sound = range.begin <= end && end <= range.end;
  absl::string_view last;
  size_t entries = 0;
  const absl::Status visited =
      storage::ForEachVersion(page.packed, [&](const storage::VersionView& version) {
        sound = sound && version.key > last && version.key >= range.begin && version.key < end &&
                version.ts <= ts && !version.tombstone;
        last = version.key;
        ++entries;
        return absl::OkStatus();
      });
  return visited.ok() && sound && entries == page.entries;
}

void SetEntry(const storage::VersionView& version, v1::ReadEntry* entry) {
  entry->set_key(version.key.data(), version.key.size());
  entry->set_value(version.value.data(), version.value.size());
  entry->set_version(version.ts.value());
}

// Returns the bytes that it has added. It reads at least one key, so that the caller makes
// progress.
absl::StatusOr<size_t> AddKeys(const env::KvReader& reader, const StoredRead& read, Timestamp ts,
                               const ReadOptions& options, v1::ReadResponse* out) {
  storage::NodeReader nodes(reader, options.nodes);
  const storage::Versioned blank{ts, false, {}};
  size_t bytes = 0;
  if (read.packed_found && read.keys.size() > 1) {
    out->mutable_packed_found()->reserve(read.keys.size() * kTypicalEntryBytes);
  }
  for (const std::string& key : read.keys) {
    if (bytes >= options.bytes_max || (options.shortest && out->keys_read() > 0)) break;
    const Timestamp at = storage::IsUniqueKey(key) ? read.unique_keys_ts.value_or(ts) : ts;
    GRAPHDB_ASSIGN_OR_RETURN(const storage::Versioned* version, nodes.At(key, at));
    if (IsVoid(read, key)) version = &blank;
    GRAPHDB_CHECK_SIM(version->ts <= at || version == &blank);
    out->set_keys_read(out->keys_read() + 1);
    if (version->tombstone) continue;
    bytes += key.size() + version->value.size();
    const storage::VersionView found{key, version->ts, false, version->value};
    if (read.packed_found) {
      storage::PackVersion(found, out->mutable_packed_found());
    } else {
      SetEntry(found, out->add_found());
    }
  }
  for (const std::string& key : read.holders) {
    GRAPHDB_ASSIGN_OR_RETURN(const storage::Versioned* const node, nodes.At(key, ts));
    if (node->tombstone || node->value.size() > kHolderBytesMax()) continue;
    storage::PackVersion({key, node->ts, false, node->value}, out->mutable_packed_holders());
  }
  return bytes;
}

size_t EntriesMax(uint32_t limit, const ReadOptions& options) {
  if (options.shortest) return 1;
  return limit == 0 ? options.entries_max : std::min(limit, options.entries_max);
}

absl::StatusOr<v1::SearchResult> SearchAny(const SearchContext& context,
                                           const v1::SearchNodes& search,
                                           const ReadOptions& options) {
  if (search.has_constraint()) return SearchForConstraint(context, search);
  SearchAids unkept;
  SearchAids& aids = options.aids != nullptr ? *options.aids : unkept;
  if (search.has_terms()) return SearchTerms(context, search, &aids);
  if (!search.has_vectors()) return Search(context, search, aids.positions);
  absl::StatusOr<v1::SearchResult> result = SearchVectors(context, search, &aids.vectors);
  if (aids.files != nullptr) PageOutVectors(aids.vector_bytes_max, *aids.files, &aids.vectors);
  return result;
}

absl::Status AddDerived(const env::KvReader& reader, const StoredRead& read, Timestamp ts,
                        const ReadOptions& options, v1::ReadResponse* out) {
  GRAPHDB_ASSIGN_OR_RETURN(
      auto state, GetRecord<v1::ShardStateRecord>(reader, "shard state", StateKey(options.shard)));
  if (!state.has_value()) return absl::DataLossError("the shard has no state record");
  if (read.image.has_value()) {
    const ImageLimits limits{EntriesMax(0, options), options.bytes_max};
    GRAPHDB_ASSIGN_OR_RETURN(*out->mutable_image(),
                             ReadImagePage(reader, options.shard, *state, *read.image, ts, limits));
  }
  if (read.search.has_value() && state->indexes().by_label()) {
    LoadedIndexes loaded(reader, options.shard, state->indexes());
    GRAPHDB_RETURN_IF_ERROR(loaded.LoadForFilters(FiltersOf(*read.search)));
    *state->mutable_indexes() = loaded.state();
  }
  if (read.search.has_value()) {
    SearchLimits limits{EntriesMax(read.search->limit(), options), options.bytes_max};
    if (read.search->bytes_max() > 0) {
      limits.bytes_max = std::min<size_t>(limits.bytes_max, read.search->bytes_max());
    }
    const SearchContext context{reader, options.shard, *state, ts, limits};
    GRAPHDB_ASSIGN_OR_RETURN(*out->mutable_search(), SearchAny(context, *read.search, options));
    if (!read.search->program().empty()) {
      GRAPHDB_RETURN_IF_ERROR(Reduce(options.run_program, context, *read.search,
                                     read.search->expands() ? RelationshipsAt(reader, ts) : nullptr,
                                     out->mutable_search()));
    }
  }
  // The journal lacks the versions that this side received as the follower of a migration.
  if (read.counts.empty() || ts.value() < state->live().serves_from()) return absl::OkStatus();
  if (ReceivesCopies(*state)) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<uint64_t> counts,
                           CountsAt(reader, options.shard, state->indexes(), read.counts, ts));
  for (const uint64_t count : counts) out->add_counts(count);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<v1::ReadResponse> ReadStored(const env::KvReader& reader, const StoredRead& read,
                                            Timestamp ts, const ReadOptions& options) {
  v1::ReadResponse out;
  GRAPHDB_ASSIGN_OR_RETURN(size_t bytes, AddKeys(reader, read, ts, options, &out));
  for (size_t i = 0; i < read.ranges.size(); ++i) {
    v1::ReadRangeResult* result = out.add_ranges();
    if (bytes >= options.bytes_max) {
      result->set_resume(read.ranges[i].begin);
      continue;
    }
    storage::ScanOptions scan;
    scan.ts = ts;
    scan.skips_dead = !options.shortest;
    scan.entries_max = EntriesMax(read.limits[i], options);
    scan.bytes_max = options.bytes_max - bytes;
    GRAPHDB_ASSIGN_OR_RETURN(storage::PackedPage page, ScanRange(reader, read, i, scan, options));
    GRAPHDB_CHECK_SIM(IsPageOf(read.ranges[i], ts, page));
    bytes += page.packed.size();
    if (page.next.has_value()) result->set_resume(*std::move(page.next));
    if (read.packed) {
      result->set_packed_entries(page.entries);
      result->set_packed(std::move(page.packed));
      continue;
    }
    GRAPHDB_RETURN_IF_ERROR(
        storage::ForEachVersion(page.packed, [result](const storage::VersionView& version) {
          SetEntry(version, result->add_entries());
          return absl::OkStatus();
        }));
  }
  if (read.search.has_value() || !read.counts.empty() || read.image.has_value()) {
    GRAPHDB_RETURN_IF_ERROR(AddDerived(reader, read, ts, options, &out));
  }
  return out;
}

absl::StatusOr<std::vector<std::string>> LocalHolders(storage::NodeReader keys,
                                                      const storage::SlotSet& slots,
                                                      const StoredRead& read, Timestamp ts) {
  std::vector<std::string> holders;
  if (read.keys.size() > kKeysWithHoldersMax()) return holders;
  for (const std::string& key : read.keys) {
    if (!storage::IsUniqueKey(key) || IsVoid(read, key)) continue;
    GRAPHDB_ASSIGN_OR_RETURN(const storage::Versioned* const version, keys.At(key, ts));
    const std::optional<ElementId> node = DecodeHolder(version->value);
    if (version->tombstone || !node.has_value() || !slots.Contains(storage::SlotOf(*node)))
      continue;
    holders.push_back(storage::NodeKey(*node));
  }
  return holders;
}

absl::StatusOr<std::set<Timestamp>> BlockersOf(const IntentFinder& intents, const StoredRead& read,
                                               Timestamp ts) {
  GRAPHDB_ASSIGN_OR_RETURN(std::set<Timestamp> blockers,
                           intents.Before(ts, read.keys, read.ranges));
  if (!read.holders.empty() && !GRAPHDB_MUTANT("rule-X7.holder-waits")) {
    GRAPHDB_ASSIGN_OR_RETURN(std::set<Timestamp> more, intents.Before(ts, read.holders, {}));
    blockers.merge(more);
  }
  const auto earlier = [ts](const v1::PreparedRecord& record) { return ConcernsRead(record, ts); };
  if (read.search.has_value() && !GRAPHDB_MUTANT("rule-X2.search-waits")) {
    GRAPHDB_RETURN_IF_ERROR(
        AddMatchingWriter(intents, FiltersOf(*read.search), earlier, &blockers));
  }
  if (read.search.has_value() && read.search->expands() && !GRAPHDB_MUTANT("rule-X2.hop-waits")) {
    GRAPHDB_RETURN_IF_ERROR(AddAnyWriter(intents, storage::Tag::kEdge, earlier, &blockers));
  }
  if (read.image.has_value() && !GRAPHDB_MUTANT("rule-R1.waits-for-writers")) {
    GRAPHDB_RETURN_IF_ERROR(AddAnyWriter(intents, storage::Tag::kNode, earlier, &blockers));
    GRAPHDB_RETURN_IF_ERROR(AddAnyWriter(intents, storage::Tag::kEdge, earlier, &blockers));
  }
  for (const v1::CountElements& count : read.counts) {
    if (GRAPHDB_MUTANT("rule-X4.count-waits")) break;
    const storage::Tag tag = count.relationships() ? storage::Tag::kEdge : storage::Tag::kNode;
    GRAPHDB_RETURN_IF_ERROR(AddAnyWriter(intents, tag, earlier, &blockers));
  }
  return blockers;
}

}  // namespace graphdb::shard
