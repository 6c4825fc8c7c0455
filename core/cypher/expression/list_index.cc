#include "core/cypher/expression/list_index.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/base/hash128.h"
#include "core/base/status_macros.h"

namespace graphdb::cypher {
namespace {

constexpr size_t kIndexedItemsMin = 32;
constexpr uint32_t kScansBeforeIndex = 8;  // which together cost about as much as the index
constexpr size_t kIndexedListsMax = 16;
constexpr size_t kHashedBytesMax = 64u << 10;
constexpr uint64_t kWorkPerHashedItem = 4;

// Adds the comparison with one more candidate to `found`, which is not true yet.
Ternary AlsoTry(Ternary found, const Datum& item, const Datum& candidate) {
  const Ternary one = Equals(item, candidate);
  return one == Ternary::kFalse ? found : one;
}

absl::StatusOr<Ternary> ScanList(const Datum& list, const Datum& item, EvalContext& context) {
  GRAPHDB_RETURN_IF_ERROR(CountWork(context, list.list().size()));
  GRAPHDB_RETURN_IF_ERROR(CountComparison(context, item, list.list().size(), list));
  Ternary found = Ternary::kFalse;
  for (const Datum& candidate : list.list()) {
    found = AlsoTry(found, item, candidate);
    if (found == Ternary::kTrue) break;
  }
  return found;
}

// Two such values are either equal or unequal, and equal ones have the same group key. A value that
// holds null or NaN does not equal itself.
bool IsHashable(const Datum& value) {
  if (value.is_string()) return value.string().size() <= kHashedBytesMax;
  return (value.depth() == 0 || value.MemoryBytes() <= kHashedBytesMax) &&
         Equals(value, value) == Ternary::kTrue;
}

class ItemIndex {
 public:
  // The memory of the index of a list of so many items.
  static size_t BytesFor(size_t items) {
    return (SlotsFor(items) + std::bit_ceil(items)) * sizeof(uint32_t);
  }

  // Adds the items that have been appended since the last call. It can go on after an error.
  absl::Status CatchUp(const DatumList& items, EvalContext& context) {
    if (slots_.size() < SlotsFor(items.size())) {
      slots_.assign(SlotsFor(items.size()), kEmpty);
      unhashed_.clear();
      indexed_ = 0;
    }
    for (; indexed_ < items.size(); ++indexed_) {
      const Datum& item = items[indexed_];
      GRAPHDB_RETURN_IF_ERROR(CountHash(item, context));
      if (item.is_null()) {
        has_null_ = true;
      } else if (IsHashable(item)) {
        SlotFor(items, item) = indexed_;
      } else if (!item.is_float()) {
        unhashed_.push_back(indexed_);
      }
    }
    return absl::OkStatus();
  }

  // Requires IsHashable(item).
  absl::StatusOr<Ternary> Find(const DatumList& items, const Datum& item, EvalContext& context) {
    GRAPHDB_RETURN_IF_ERROR(CountHash(item, context));
    if (SlotFor(items, item) != kEmpty) return Ternary::kTrue;
    Ternary found = has_null_ ? Ternary::kUnknown : Ternary::kFalse;
    for (size_t i = 0; i < unhashed_.size() && found != Ternary::kTrue; ++i) {
      GRAPHDB_RETURN_IF_ERROR(CountHash(item, context));
      found = AlsoTry(found, item, items[unhashed_[i]]);
    }
    return found;
  }

 private:
  static constexpr uint32_t kEmpty = UINT32_MAX;

  static size_t SlotsFor(size_t items) { return std::bit_ceil(2 * items); }
  static absl::Status CountHash(const Datum& item, EvalContext& context) {
    const size_t bytes = item.address() != nullptr ? item.MemoryBytes() : 0;
    return CountWork(context, kWorkPerHashedItem + bytes / sizeof(Datum));
  }

  // The slot of an equal item, or the empty one where it belongs.
  uint32_t& SlotFor(const DatumList& items, const Datum& item) {
    key_.clear();
    AppendGroupKey(item, key_);
    const size_t mask = slots_.size() - 1;
    size_t slot = KeyedHash128(Hash128(), key_).low & mask;
    while (slots_[slot] != kEmpty && Equals(items[slots_[slot]], item) != Ternary::kTrue) {
      slot = (slot + 1) & mask;
    }
    return slots_[slot];
  }

  std::vector<uint32_t> slots_;     // positions in the list; at most half are used
  std::vector<uint32_t> unhashed_;  // the positions of the other items, except null and NaN
  uint32_t indexed_ = 0;
  bool has_null_ = false;
  std::string key_;
};

}  // namespace

// The lists that have been searched most recently. It does not keep them alive.
class ListIndexes {
 public:
  // Null if the list is to be scanned.
  ItemIndex* IndexFor(const Datum& list, EvalContext& context) {
    Entry& entry = EntryFor(list, context);
    entry.last_use = ++uses_;
    if (++entry.searches <= kScansBeforeIndex) return nullptr;
    const auto bytes = static_cast<int64_t>(ItemIndex::BytesFor(list.list().size()));
    if (bytes > entry.bytes && !context.resize_caches(context.owner, bytes - entry.bytes)) {
      return nullptr;
    }
    entry.bytes = bytes;
    return &entry.index;
  }

 private:
  struct Entry {
    const void* address = nullptr;
    std::weak_ptr<const void> pin;
    uint64_t last_use = 0;
    uint64_t searches = 0;
    int64_t bytes = 0;
    ItemIndex index;
  };

  Entry& EntryFor(const Datum& list, EvalContext& context) {
    const void* const address = list.address();
    for (Entry& entry : entries_) {
      if (entry.address == address) return entry;
    }
    // A list that is gone makes room first.
    auto place = std::ranges::find_if(entries_, [](const Entry& one) { return one.pin.expired(); });
    if (place == entries_.end()) {
      place = entries_.size() < kIndexedListsMax
                  ? entries_.emplace(entries_.end())
                  : std::ranges::min_element(entries_, {}, &Entry::last_use);
    }
    (void)context.resize_caches(context.owner, -place->bytes);
    *place = Entry();
    place->address = address;
    place->pin = list.PinAddress();
    return *place;
  }

  std::vector<Entry> entries_;
  uint64_t uses_ = 0;
};

absl::StatusOr<Ternary> ListContains(const Datum& list, const Datum& item, EvalContext& context) {
  const DatumList& items = list.list();
  if (item.is_null()) return items.empty() ? Ternary::kFalse : Ternary::kUnknown;
  if (items.size() < kIndexedItemsMin || context.resize_caches == nullptr || !IsHashable(item)) {
    return ScanList(list, item, context);
  }
  if (context.list_indexes == nullptr) context.list_indexes = std::make_shared<ListIndexes>();
  ItemIndex* const index = context.list_indexes->IndexFor(list, context);
  if (index == nullptr) return ScanList(list, item, context);
  GRAPHDB_RETURN_IF_ERROR(index->CatchUp(items, context));
  return index->Find(items, item, context);
}

}  // namespace graphdb::cypher
