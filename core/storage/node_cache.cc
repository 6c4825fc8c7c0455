#include "core/storage/node_cache.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/storage/element_keys.h"
#include "core/storage/keys.h"
#include "core/storage/slots.h"

namespace graphdb::storage {
namespace {

constexpr Threshold kPartitionBytes{"node-partition-bytes", 1u << 20};
constexpr size_t kEntryBytes = 160;  // the slot in a table that is half empty, and the allocation
constexpr size_t kLentBytesPerKey = 512;
constexpr size_t kSlotPrefixBytes = kKeyHeadBytes + sizeof(uint16_t);
constexpr size_t kNodeKeyBytes = kSlotPrefixBytes + sizeof(uint64_t);
constexpr size_t kUniqueKeyBytes = kSlotPrefixBytes + 3 * sizeof(uint64_t);

size_t PartitionsFor(size_t bytes) {
  return std::clamp<size_t>(bytes / kPartitionBytes(), 1, kSlotCount);
}

size_t BytesOf(const Versioned& version) { return kEntryBytes + version.value.size(); }

bool Touches(Tag tag, absl::string_view begin, absl::string_view end) {
  const KeyRange all = LogicalRange(tag, {Slot(0), Slot(kSlotCount - 1)});
  return begin < all.end && end > all.begin;
}

}  // namespace

ElementId NodeOfKey(absl::string_view node_key) {
  return ElementId(LoadBig64(node_key.data() + kNodeKeyBytes - 8));
}

NodeCache::NodeCache(size_t bytes_max)
    : NodeCache(PartitionsFor(bytes_max), bytes_max / PartitionsFor(bytes_max) / 2) {}

bool NodeCache::Keeps(absl::string_view key) {
  return (key.size() == kNodeKeyBytes && TagOfKey(key) == Tag::kNode) ||
         (key.size() == kUniqueKeyBytes && IsUniqueKey(key));
}

NodeCache::Key NodeCache::KeyOf(absl::string_view key) const {
  GRAPHDB_CHECK_SIM(Keeps(key)) << DescribeKey(key);
  Key out;
  out.slot = static_cast<uint16_t>(SlotOfKey(key).value() % kSlotCount);
  out.unique = key.size() == kUniqueKeyBytes;
  if (out.unique) out.epoch = unique_epoch_;
  for (size_t i = 0; i < (out.unique ? out.words.size() : 1); ++i) {
    out.words[i] = LoadBig64(key.data() + kSlotPrefixBytes + i * sizeof(uint64_t));
  }
  return out;
}

const Versioned* NodeCache::Find(const Key& key) {
  Partition& partition = partitions_[PartitionOf(key)];
  if (const Versioned* found = partition.recent.Find(key)) return found;
  Versioned* const old = partition.older.Find(key);
  if (old == nullptr) return nullptr;
  Versioned version = std::move(*old);
  partition.older.Erase(key);
  partition.older_bytes -= BytesOf(version);
  return Add(partition, key, std::move(version));
}

const Versioned* NodeCache::Peek(absl::string_view key) const {
  const Key parsed = KeyOf(key);
  const Partition& partition = partitions_[PartitionOf(parsed)];
  const Versioned* const recent = partition.recent.Find(parsed);
  return recent != nullptr ? recent : partition.older.Find(parsed);
}

// The loop with the lookups is short, so that the processor waits for several of them at once.
size_t NodeCache::Prefetch(const std::vector<std::string>& keys) const {
  std::vector<std::pair<Key, const Partition*>> places;
  places.reserve(keys.size());
  for (const std::string& key : keys) {
    if (!Keeps(key)) continue;
    const Key parsed = KeyOf(key);
    places.emplace_back(parsed, &partitions_[PartitionOf(parsed)]);
  }
  std::vector<const Versioned*> found(places.size());
  for (size_t i = 0; i < places.size(); ++i) {
    found[i] = places[i].second->recent.Find(places[i].first);
  }
  size_t cached = 0;
  for (size_t i = 0; i < places.size(); ++i) {
    const Versioned* const version =
        found[i] != nullptr ? found[i] : places[i].second->older.Find(places[i].first);
    if (version == nullptr) continue;
    __builtin_prefetch(version->value.data());
    __builtin_prefetch(version->value.data() + version->value.size() / 2);
    __builtin_prefetch(version->value.data() + version->value.size());
    ++cached;
  }
  return cached;
}

const Versioned* NodeCache::Add(Partition& partition, const Key& key, Versioned newest) {
  const size_t bytes = BytesOf(newest);
  if (bytes > generation_bytes_) return nullptr;
  if (partition.recent_bytes + bytes > generation_bytes_) {
    GRAPHDB_COVER("storage.nodes_evicted");
    partition.older = std::exchange(partition.recent, {});
    partition.older_bytes = std::exchange(partition.recent_bytes, 0);
  }
  partition.recent_bytes += bytes;
  return &(partition.recent[key] = std::move(newest));
}

void NodeCache::Erase(Partition& partition, const Key& key) {
  if (const Versioned* found = partition.recent.Find(key)) {
    partition.recent_bytes -= BytesOf(*found);
    partition.recent.Erase(key);
  } else if (const Versioned* old = partition.older.Find(key)) {
    partition.older_bytes -= BytesOf(*old);
    partition.older.Erase(key);
  }
}

void NodeCache::Insert(const Key& key, Versioned newest) {
  Partition& partition = partitions_[PartitionOf(key)];
  Erase(partition, key);
  if (Add(partition, key, std::move(newest)) != nullptr && lent_) inserted_.push_back(key);
}

// A key that is not cached stays so, because a copied version need not be the newest.
void NodeCache::OnVersion(const env::KvBatch::Op& op) {
  absl::string_view logical;
  Timestamp ts;
  if (!SplitVersionedKey(op.key, &logical, &ts) || !Keeps(logical)) return;
  const Key key = KeyOf(logical);
  Partition& partition = partitions_[PartitionOf(key)];
  partition.last_change = ++changes_;
  const Versioned* const cached = Find(key);
  if (cached == nullptr || ts < cached->ts) return;
  if (op.kind == env::KvBatch::Kind::kDelete) {
    if (!GRAPHDB_MUTANT("storage.removed-node-is-cached")) Erase(partition, key);
    return;
  }
  if (key.unique ? GRAPHDB_MUTANT("storage.stale-unique-key")
                 : GRAPHDB_MUTANT("storage.stale-node")) {
    return;
  }
  const absl::StatusOr<bool> tombstone = IsTombstone(op.key, op.value);
  if (!tombstone.ok()) return Erase(partition, key);
  Insert(key, {ts, *tombstone, op.value.substr(1)});
}

void NodeCache::OnBatch(const env::KvBatch& batch) {
  for (const env::KvBatch::Op& op : batch.ops()) {
    if (op.kind != env::KvBatch::Kind::kDeleteRange) {
      OnVersion(op);
    } else if (Touches(Tag::kNode, op.key, op.value) ||
               Touches(Tag::kUniqueKey, op.key, op.value)) {
      Clear();
    }
  }
}

void NodeCache::Clear() {
  ++changes_;
  for (Partition& partition : partitions_) {
    partition = Partition();
    partition.last_change = changes_;
  }
}

// The copies are bounded by the size of the loan, so that large records do not hold up the loop.
std::unique_ptr<NodeCache> NodeCache::Lend(const std::vector<std::string>& keys) {
  const size_t bytes = std::clamp(keys.size() * kLentBytesPerKey, generation_bytes_,
                                  generation_bytes_ * partitions_.size());
  std::unique_ptr<NodeCache> lent(new NodeCache(1, bytes));
  lent->unique_epoch_ = unique_epoch_;
  Partition& copies = lent->partitions_.front();
  for (const std::string& key : keys) {
    const Versioned* const version = Keeps(key) ? Find(key) : nullptr;
    if (version == nullptr) continue;
    if (copies.recent_bytes + BytesOf(*version) > bytes) break;
    lent->Insert(key, *version);
  }
  lent->changes_ = changes_;
  lent->lent_ = true;
  return lent;
}

void NodeCache::TakeBack(NodeCache& lent) {
  for (const Key& key : lent.inserted_) {
    if (partitions_[PartitionOf(key)].last_change > lent.changes_ &&
        !GRAPHDB_MUTANT("storage.lent-node-is-current")) {
      GRAPHDB_COVER("storage.lent_node_outdated");
    } else if (const Versioned* const version = lent.Find(key)) {
      Insert(key, *version);
    }
  }
}

size_t NodeCache::bytes() const {
  size_t sum = 0;
  for (const Partition& partition : partitions_) {
    sum += partition.recent_bytes + partition.older_bytes;
  }
  return sum;
}

absl::Status NodeReader::Load(absl::string_view key, Timestamp ts) {
  GRAPHDB_ASSIGN_OR_RETURN(std::optional<Versioned> version, ReadAt(reader_, key, ts));
  loaded_ = std::move(version).value_or(Versioned{Timestamp(), true, {}});
  return absl::OkStatus();
}

absl::StatusOr<const Versioned*> NodeReader::At(absl::string_view key, Timestamp ts) {
  if (cache_ != nullptr && NodeCache::Keeps(key)) {
    const Versioned* newest = cache_->Find(key);
    if (newest == nullptr) {
      GRAPHDB_RETURN_IF_ERROR(Load(key, kMaxTimestamp));
      cache_->Insert(key, loaded_);
      newest = &loaded_;
    }
    if (newest->ts <= ts) return newest;
  }
  GRAPHDB_RETURN_IF_ERROR(Load(key, ts));
  return &loaded_;
}

}  // namespace graphdb::storage
