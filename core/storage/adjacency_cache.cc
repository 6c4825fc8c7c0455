#include "core/storage/adjacency_cache.h"

#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/storage/packed_versions.h"

namespace graphdb::storage {
namespace {

constexpr Threshold kCachedListBytes{"cached-list-bytes", AdjacencyCache::kListBytesMax};
constexpr size_t kListOverheadBytes = 320;  // its entries in the index and in the queue

bool IsEdgeKey(absl::string_view key) {
  return key.size() >= kKeyHeadBytes && key[kKeyHeadBytes - 1] == static_cast<char>(Tag::kEdge);
}

bool TouchesEdges(absl::string_view begin, absl::string_view end) {
  const KeyRange edges = LogicalRange(Tag::kEdge, {Slot(0), Slot(kSlotCount - 1)});
  return begin < edges.end && end > edges.begin;
}

// As ScanAt pages a range.
absl::StatusOr<PackedPage> PageOf(const AdjacencyList& list, const ScanOptions& options) {
  const PackedPage& whole = list.page;
  if (whole.entries <= options.entries_max && whole.packed.size() <= options.bytes_max)
    return whole;
  PackedPage page;
  const absl::Status status = ForEachVersion(whole.packed, [&](const VersionView& version) {
    if (page.entries >= options.entries_max || page.packed.size() >= options.bytes_max) {
      page.next = std::string(version.key);
      return absl::CancelledError("");
    }
    PackVersion(version, &page.packed);
    ++page.entries;
    return absl::OkStatus();
  });
  if (!page.next.has_value()) GRAPHDB_RETURN_IF_ERROR(status);
  return page;
}

}  // namespace

PackedPage Pack(ScanPage page) {
  constexpr size_t kFramingBytes = 10;
  PackedPage out{{}, static_cast<uint32_t>(page.entries.size()), std::move(page.next)};
  size_t bytes = 0;
  for (const ScanEntry& entry : page.entries) {
    bytes += entry.logical_key.size() + entry.value.size() + kFramingBytes;
  }
  out.packed.reserve(bytes);
  for (const ScanEntry& entry : page.entries) {
    PackVersion({entry.logical_key, entry.ts, false, entry.value}, &out.packed);
  }
  return out;
}

std::optional<size_t> AdjacencyCache::BytesOf(absl::string_view prefix, Timestamp ts) const {
  const Lru::iterator* found = index_.Find(prefix);
  if (found == nullptr || (*found)->list->valid_from > ts) return std::nullopt;
  return (*found)->bytes;
}

AdjacencyRef AdjacencyCache::Find(absl::string_view prefix, Timestamp ts) {
  const Lru::iterator* found = index_.Find(prefix);
  if (found == nullptr || (*found)->list->valid_from > ts ||
      GRAPHDB_BUGGIFY("storage.adjacency_forgotten")) {
    ++misses_;
    return nullptr;
  }
  ++hits_;
  lru_.splice(lru_.begin(), lru_, *found);
  return lru_.front().list;
}

void AdjacencyCache::Insert(absl::string_view prefix, AdjacencyRef list) {
  Erase(prefix);
  const size_t bytes = kListOverheadBytes + list->page.packed.size();
  if (lists_max_ == 0 || list->page.entries > list_edges_max_ || bytes > kCachedListBytes()) return;
  while (lru_.size() >= lists_max_ || bytes_ + bytes > kBytesMax) {
    GRAPHDB_COVER("storage.adjacency_evicted");
    const std::string oldest = lru_.back().prefix;
    Erase(oldest);
  }
  lru_.push_front({std::string(prefix), std::move(list), bytes});
  bytes_ += bytes;
  index_.Insert(lru_.front().prefix, lru_.begin());
}

void AdjacencyCache::OnWrite(absl::string_view logical_key) {
  if (!IsEdgeKey(logical_key)) return;
  ++generation_;
  if (lru_.empty()) return;
  const absl::StatusOr<EdgeLists> lists = EdgeListsOf(logical_key);
  GRAPHDB_CHECK(lists.ok()) << lists.status().ToString();
  if (GRAPHDB_MUTANT("storage.stale-adjacency")) return;
  Erase(lists->all_types);
  Erase(lists->one_type);
}

void AdjacencyCache::OnBatch(const env::KvBatch& batch) {
  for (const env::KvBatch::Op& op : batch.ops()) {
    if (op.kind == env::KvBatch::Kind::kDeleteRange) {
      // No command of a serving shard deletes a range of edges.
      if (TouchesEdges(op.key, op.value)) Clear();
      continue;
    }
    absl::string_view logical_key;
    Timestamp ts;
    if (IsEdgeKey(op.key) && SplitVersionedKey(op.key, &logical_key, &ts)) OnWrite(logical_key);
  }
}

void AdjacencyCache::Clear() {
  ++generation_;
  index_.Clear();
  lru_.clear();
  bytes_ = 0;
}

std::unique_ptr<AdjacencyCache> AdjacencyCache::Lend(const std::vector<KeyRange>& ranges,
                                                     Timestamp ts) {
  if (GRAPHDB_BUGGIFY("storage.adjacency_cleared")) Clear();
  auto lent = std::make_unique<AdjacencyCache>(lists_max_, list_edges_max_);
  lent->generation_ = generation_;
  for (const KeyRange& range : ranges) {
    const Lru::iterator* found = index_.Find(range.begin);
    if (found == nullptr || (*found)->list->valid_from > ts) continue;
    lru_.splice(lru_.begin(), lru_, *found);
    if (lent->index_.Find(range.begin) != nullptr) continue;
    lent->lru_.push_front({range.begin, lru_.front().list, lru_.front().bytes, /*borrowed=*/true});
    lent->bytes_ += lru_.front().bytes;
    lent->index_.Insert(range.begin, lent->lru_.begin());
  }
  return lent;
}

void AdjacencyCache::TakeBack(const AdjacencyCache& lent) {
  hits_ += lent.hits_;
  misses_ += lent.misses_;
  if (lent.generation_ != generation_ && !GRAPHDB_MUTANT("storage.lent-adjacency-is-current")) {
    GRAPHDB_COVER("storage.lent_adjacency_outdated");
    return;
  }
  for (const Kept& kept : lent.lru_) {
    if (!kept.borrowed) Insert(kept.prefix, kept.list);
  }
}

void AdjacencyCache::Erase(absl::string_view prefix) {
  const Lru::iterator* found = index_.Find(prefix);
  if (found == nullptr) return;
  const Lru::iterator at = *found;
  index_.Erase(prefix);
  bytes_ -= at->bytes;
  lru_.erase(at);
}

absl::StatusOr<PackedPage> ScanThrough(const env::KvReader& engine, AdjacencyCache* cache,
                                       const KeyRange& range, const ScanOptions& options) {
  const bool is_list = IsEdgeList(range);
  if (const AdjacencyRef list = is_list ? cache->Find(range.begin, options.ts) : nullptr) {
    return PageOf(*list, options);
  }
  GRAPHDB_ASSIGN_OR_RETURN(ScanPage scanned, ScanAt(engine, range, options));
  const Timestamp newest = scanned.newest;
  PackedPage page = Pack(std::move(scanned));
  // A page is not the list, and a change newer than `ts` is not in it: the list
  // would be stale at once.
  if (!is_list || page.next.has_value() || newest > options.ts) return page;
  cache->Insert(range.begin, std::make_shared<AdjacencyList>(newest, page));
  return page;
}

}  // namespace graphdb::storage
