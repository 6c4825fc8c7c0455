#include "core/storage/node_cache.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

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
constexpr size_t kEntryBytes = 128;  // the slot in a table that is half empty, and the allocation
constexpr size_t kNodeKeyBytes = kKeyHeadBytes + 2 + 8;

size_t PartitionsFor(size_t bytes) {
  return std::clamp<size_t>(bytes / kPartitionBytes(), 1, kSlotCount);
}

size_t BytesOf(const Versioned& version) { return kEntryBytes + version.value.size(); }

bool TouchesNodes(absl::string_view begin, absl::string_view end) {
  const KeyRange nodes = NodeRange({Slot(0), Slot(kSlotCount - 1)});
  return begin < nodes.end && end > nodes.begin;
}

}  // namespace

ElementId NodeOfKey(absl::string_view node_key) {
  return ElementId(LoadBig64(node_key.data() + kNodeKeyBytes - 8));
}

NodeCache::NodeCache(size_t bytes_max)
    : NodeCache(PartitionsFor(bytes_max), bytes_max / PartitionsFor(bytes_max) / 2) {}

size_t NodeCache::PartitionOf(ElementId id) const {
  return SlotOf(id).value() * partitions_.size() / kSlotCount;
}

const Versioned* NodeCache::Find(ElementId id) {
  Partition& partition = partitions_[PartitionOf(id)];
  if (const Versioned* found = partition.recent.Find(id)) return found;
  Versioned* const old = partition.older.Find(id);
  if (old == nullptr) return nullptr;
  Versioned version = std::move(*old);
  partition.older.Erase(id);
  partition.older_bytes -= BytesOf(version);
  return Add(partition, id, std::move(version));
}

const Versioned* NodeCache::Peek(ElementId id) const {
  const Partition& partition = partitions_[PartitionOf(id)];
  const Versioned* const recent = partition.recent.Find(id);
  return recent != nullptr ? recent : partition.older.Find(id);
}

// The loop with the lookups is short, so that the processor waits for several of them at once.
size_t NodeCache::Prefetch(const std::vector<ElementId>& ids) const {
  std::vector<const Partition*> partitions(ids.size());
  for (size_t i = 0; i < ids.size(); ++i) partitions[i] = &partitions_[PartitionOf(ids[i])];
  std::vector<const Versioned*> found(ids.size());
  for (size_t i = 0; i < ids.size(); ++i) found[i] = partitions[i]->recent.Find(ids[i]);
  size_t cached = 0;
  for (size_t i = 0; i < ids.size(); ++i) {
    const Versioned* const version =
        found[i] != nullptr ? found[i] : partitions[i]->older.Find(ids[i]);
    if (version == nullptr) continue;
    __builtin_prefetch(version->value.data());
    __builtin_prefetch(version->value.data() + version->value.size() / 2);
    __builtin_prefetch(version->value.data() + version->value.size());
    ++cached;
  }
  return cached;
}

const Versioned* NodeCache::Add(Partition& partition, ElementId id, Versioned newest) {
  const size_t bytes = BytesOf(newest);
  if (bytes > generation_bytes_) return nullptr;
  if (partition.recent_bytes + bytes > generation_bytes_) {
    GRAPHDB_COVER("storage.nodes_evicted");
    partition.older = std::exchange(partition.recent, {});
    partition.older_bytes = std::exchange(partition.recent_bytes, 0);
  }
  partition.recent_bytes += bytes;
  return &(partition.recent[id] = std::move(newest));
}

void NodeCache::Erase(Partition& partition, ElementId id) {
  if (const Versioned* found = partition.recent.Find(id)) {
    partition.recent_bytes -= BytesOf(*found);
    partition.recent.Erase(id);
  } else if (const Versioned* old = partition.older.Find(id)) {
    partition.older_bytes -= BytesOf(*old);
    partition.older.Erase(id);
  }
}

void NodeCache::Insert(ElementId id, Versioned newest) {
  Partition& partition = partitions_[PartitionOf(id)];
  Erase(partition, id);
  if (Add(partition, id, std::move(newest)) != nullptr && lent_) inserted_.push_back(id);
}

// A node that is not cached stays so, because a copied version need not be the newest.
void NodeCache::OnVersion(const env::KvBatch::Op& op) {
  absl::string_view key;
  Timestamp ts;
  if (!SplitVersionedKey(op.key, &key, &ts) || key.size() != kNodeKeyBytes) return;
  const ElementId id = NodeOfKey(key);
  Partition& partition = partitions_[PartitionOf(id)];
  partition.last_change = ++changes_;
  const Versioned* const cached = Find(id);
  if (cached == nullptr || ts < cached->ts) return;
  if (op.kind == env::KvBatch::Kind::kDelete) {
    if (!GRAPHDB_MUTANT("storage.removed-node-is-cached")) Erase(partition, id);
    return;
  }
  if (GRAPHDB_MUTANT("storage.stale-node")) return;
  const absl::StatusOr<bool> tombstone = IsTombstone(op.key, op.value);
  if (!tombstone.ok()) return Erase(partition, id);
  Insert(id, {ts, *tombstone, op.value.substr(1)});
}

void NodeCache::OnBatch(const env::KvBatch& batch) {
  for (const env::KvBatch::Op& op : batch.ops()) {
    if (op.kind == env::KvBatch::Kind::kDeleteRange) {
      if (TouchesNodes(op.key, op.value)) Clear();
    } else if (op.key.size() > kKeyHeadBytes && TagOfKey(op.key) == Tag::kNode) {
      OnVersion(op);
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

std::unique_ptr<NodeCache> NodeCache::Lend() const {
  std::unique_ptr<NodeCache> lent(new NodeCache(1, generation_bytes_));
  lent->changes_ = changes_;
  lent->lent_ = true;
  return lent;
}

void NodeCache::TakeBack(NodeCache& lent) {
  for (const ElementId id : lent.inserted_) {
    if (partitions_[PartitionOf(id)].last_change > lent.changes_ &&
        !GRAPHDB_MUTANT("storage.lent-node-is-current")) {
      GRAPHDB_COVER("storage.lent_node_outdated");
    } else if (const Versioned* const version = lent.Find(id)) {
      Insert(id, *version);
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

absl::Status NodeReader::Load(absl::string_view node_key, Timestamp ts) {
  GRAPHDB_ASSIGN_OR_RETURN(std::optional<Versioned> version, ReadAt(reader_, node_key, ts));
  loaded_ = std::move(version).value_or(Versioned{Timestamp(), true, {}});
  return absl::OkStatus();
}

absl::StatusOr<const Versioned*> NodeReader::At(absl::string_view node_key, Timestamp ts) {
  if (cache_ != nullptr) {
    const Versioned* newest = cache_->Find(NodeOfKey(node_key));
    if (newest == nullptr) {
      GRAPHDB_RETURN_IF_ERROR(Load(node_key, kMaxTimestamp));
      cache_->Insert(NodeOfKey(node_key), loaded_);
      newest = &loaded_;
    }
    if (newest->ts <= ts) return newest;
  }
  GRAPHDB_RETURN_IF_ERROR(Load(node_key, ts));
  return &loaded_;
}

}  // namespace graphdb::storage
