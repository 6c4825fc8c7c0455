// The part of collect.h that works on single keys: finding items, and removing their garbage.
#include <algorithm>
#include <iterator>
#include <memory>
#include <tuple>
#include <utility>

#include "absl/strings/match.h"
#include "absl/types/span.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/storage/collect.h"
#include "core/storage/element_keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::storage {
namespace {

std::string EndOfVersions(absl::string_view key) { return VersionedKey(key, Timestamp()) + '\0'; }

struct ItemStep {
  CollectStep result;
  size_t spare = 0;  // further versions that it may remove beneath tombstones
  decltype(CollectOptions::is_obsolete) is_obsolete;
};

// Removes the garbage of `count` items of one key, the newest of which is `item`.
absl::Status CollectKey(const env::KvReader& reader, const GarbageItem& item, size_t count,
                        ItemStep* step, env::KvBatch* batch) {
  const bool obsolete = step->is_obsolete != nullptr && step->is_obsolete(item.key);
  const std::unique_ptr<env::KvIterator> it =
      reader.Iterate(VersionedKey(item.key, item.ts), EndOfVersions(item.key));
  if (!it->Valid()) return it->status();
  std::string top(it->key());
  GRAPHDB_ASSIGN_OR_RETURN(const bool deleted, IsTombstone(it->key(), it->value()));
  const bool removes_top = obsolete || deleted || GRAPHDB_MUTANT("rule-L5.collect-newest");
  // A live key is left as soon as its items are used up. To look further would pass the engine's
  // tombstones of all its earlier versions, each time.
  while (removes_top || count > 0) {
    it->Next();
    if (!it->Valid()) break;
    if (count == 0 && step->spare == 0) {
      if (GRAPHDB_MUTANT("rule-L5.tombstone-last")) break;
      step->result.left.push_back(item);
      return absl::OkStatus();
    }
    // The item of a tombstone stands for itself and for the version that it hides.
    GRAPHDB_ASSIGN_OR_RETURN(const bool tombstone, IsTombstone(it->key(), it->value()));
    if (count == 0) {
      --step->spare;
    } else if (!tombstone) {
      --count;
    }
    batch->Delete(std::string(it->key()));
    ++step->result.collected;
  }
  GRAPHDB_RETURN_IF_ERROR(it->status());
  if (removes_top) {
    batch->Delete(std::move(top));
    ++step->result.collected;
  }
  return absl::OkStatus();
}

struct AddedVersion {
  absl::string_view key;
  Timestamp ts;
  bool tombstone = false;
};

// `added` are the new versions of one key, oldest first. `stored` only ever moves forward.
absl::Status FindItemsOfKey(absl::Span<const AddedVersion> added, env::KvIterator& stored,
                            std::vector<GarbageItem>* items) {
  const absl::string_view key = added.front().key;
  if (stored.Valid() && stored.key() < key) stored.Seek(key);
  bool alone = added.size() == 1 && !added.front().tombstone;
  for (; stored.Valid() && absl::StartsWith(stored.key(), key); stored.Next()) {
    absl::string_view logical;
    Timestamp ts;
    if (!SplitVersionedKey(stored.key(), &logical, &ts)) {
      return absl::DataLossError("a key among the versions has no timestamp");
    }
    if (ts == added.front().ts) continue;
    alone = false;
    if (ts < added.front().ts) break;
    items->push_back({std::string(key), ts});
  }
  if (alone) return stored.status();
  for (const AddedVersion& version : added) items->push_back({std::string(key), version.ts});
  return stored.status();
}

absl::StatusOr<std::vector<AddedVersion>> SortedVersionsOf(const env::KvBatch& batch) {
  std::vector<AddedVersion> added;
  for (const env::KvBatch::Op& op : batch.ops()) {
    const Tag tag = TagOfKey(op.key);
    const bool versioned = tag == Tag::kEdge || tag == Tag::kNode || tag == Tag::kRelationship ||
                           tag == Tag::kUniqueKey;
    if (op.kind != env::KvBatch::Kind::kPut || !versioned) continue;
    AddedVersion& version = added.emplace_back();
    if (!SplitVersionedKey(op.key, &version.key, &version.ts)) {
      return absl::DataLossError("a key among the versions has no timestamp");
    }
    GRAPHDB_ASSIGN_OR_RETURN(version.tombstone, IsTombstone(op.key, op.value));
  }
  std::stable_sort(added.begin(), added.end(), [](const auto& a, const auto& b) {
    return std::tie(a.key, a.ts) < std::tie(b.key, b.ts);
  });
  return added;
}

}  // namespace

absl::StatusOr<CollectStep> CollectItems(const env::KvReader& reader,
                                         std::vector<GarbageItem> items,
                                         const CollectOptions& options, env::KvBatch* batch) {
  std::sort(items.begin(), items.end(), [](const GarbageItem& a, const GarbageItem& b) {
    return std::tie(a.key, a.ts) < std::tie(b.key, b.ts);
  });
  ItemStep step{{}, options.entries_max, options.is_obsolete};
  size_t count = 0;
  for (size_t i = 0; i < items.size(); ++i) {
    ++count;
    if (i + 1 < items.size() && items[i + 1].key == items[i].key) continue;
    GRAPHDB_RETURN_IF_ERROR(CollectKey(reader, items[i], std::exchange(count, 0), &step, batch));
  }
  return std::move(step.result);
}

absl::StatusOr<std::vector<GarbageItem>> FindGarbageItems(const env::KvReader& reader,
                                                          const env::KvBatch& batch) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<AddedVersion> added, SortedVersionsOf(batch));
  std::vector<GarbageItem> items;
  for (auto next = added.begin(); next != added.end();) {
    const Tag tag = TagOfKey(next->key);
    const auto end = std::find_if(next, added.end(),
                                  [tag](const auto& one) { return TagOfKey(one.key) != tag; });
    // Keys that fall into an empty range cost no seek.
    const std::unique_ptr<env::KvIterator> stored =
        reader.Iterate(next->key, EndOfVersions(std::prev(end)->key));
    while (next != end) {
      const auto first = next;
      next = std::find_if(first, end, [first](const auto& one) { return one.key != first->key; });
      GRAPHDB_RETURN_IF_ERROR(
          FindItemsOfKey({&*first, static_cast<size_t>(next - first)}, *stored, &items));
    }
  }
  return items;
}

}  // namespace graphdb::storage
