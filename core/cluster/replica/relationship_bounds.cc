#include "core/cluster/replica/relationship_bounds.h"

#include <algorithm>
#include <memory>
#include <string>

#include "core/base/coding.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/storage/element_keys.h"
#include "core/storage/slots.h"

namespace graphdb::cluster {
namespace {

constexpr Threshold kBoundScanKeys{"bound-scan-keys", RelationshipBounds::kScannedMax};
constexpr size_t kSlotPrefixBytes = storage::kKeyHeadBytes + 2;
constexpr size_t kKeyBytes = kSlotPrefixBytes + 8;
constexpr uint64_t kNoBound = UINT64_MAX;

bool IsOfRelationship(absl::string_view key) {
  return key.size() >= kKeyBytes && storage::TagOfKey(key) == storage::Tag::kRelationship;
}

uint64_t CounterOfKey(absl::string_view key) {
  return storage::CounterOf(LoadBig64(key.data() + kSlotPrefixBytes));
}

uint64_t ScanSlot(const env::KvReader& engine, absl::string_view key) {
  const storage::KeyRange slot = storage::PrefixRange(std::string(key.substr(0, kSlotPrefixBytes)));
  const std::unique_ptr<env::KvIterator> it = engine.Iterate(slot.begin, slot.end);
  uint64_t bound = 0;
  for (size_t seen = 0; it->Valid(); it->Next(), ++seen) {
    if (seen == kBoundScanKeys() || !IsOfRelationship(it->key())) return kNoBound;
    bound = std::max(bound, CounterOfKey(it->key()) + 1);
  }
  return it->status().ok() ? bound : kNoBound;
}

}  // namespace

bool RelationshipBounds::IsAbsent(const env::KvReader& engine, absl::string_view lower,
                                  absl::string_view upper) {
  if (!IsOfRelationship(lower) || lower.substr(0, kKeyBytes) != upper.substr(0, kKeyBytes)) {
    return false;
  }
  const uint16_t slot = storage::SlotOfKey(lower).value();
  const uint64_t* const known = absent_from_.Find(slot);
  const uint64_t bound = known != nullptr ? *known : ScanSlot(engine, lower);
  if (known == nullptr) absent_from_.Insert(slot, bound);
  if (CounterOfKey(lower) < bound) return false;
  GRAPHDB_COVER("storage.relationship_above_bound");
  return true;
}

void RelationshipBounds::NotePut(absl::string_view key) {
  if (!IsOfRelationship(key) || GRAPHDB_MUTANT("storage.relationship-bound-follows")) return;
  if (uint64_t* const bound = absent_from_.Find(storage::SlotOfKey(key).value())) {
    *bound = std::max(*bound, CounterOfKey(key) + 1);
  }
}

}  // namespace graphdb::cluster
