#include "core/cluster/replica/unused_ids.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>

#include "core/base/coding.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/storage/element_keys.h"

namespace graphdb::cluster {
namespace {

constexpr Threshold kBoundScanKeys{"bound-scan-keys", 8};
// The blocks of ids that the gateways use at one time lie within this distance of each other.
constexpr uint64_t kNearIds = uint64_t{1} << 26;
constexpr size_t kSlotPrefixBytes = storage::kKeyHeadBytes + sizeof(uint16_t);
constexpr size_t kIdKeyBytes = kSlotPrefixBytes + sizeof(uint64_t);

bool IsOfId(absl::string_view key) {
  return key.size() >= kIdKeyBytes && (storage::TagOfKey(key) == storage::Tag::kNode ||
                                       storage::TagOfKey(key) == storage::Tag::kRelationship);
}

uint64_t IdOfKey(absl::string_view key) { return LoadBig64(key.data() + kSlotPrefixBytes); }

uint32_t TagAndSlotOf(absl::string_view key) {
  constexpr int kBitsAfterSlot = 8 * (sizeof(uint64_t) - kSlotPrefixBytes);
  return static_cast<uint32_t>(LoadBig64(key.data()) >> kBitsAfterSlot);
}

bool IsShortlyAbove(uint64_t id, uint64_t base) { return id > base && id - base < kNearIds; }

}  // namespace

uint64_t& UnusedIds::LastWritten(absl::string_view key) {
  return storage::TagOfKey(key) == storage::Tag::kNode ? last_node_ : last_relationship_;
}

std::optional<UnusedIds::Gap> UnusedIds::FindGap(const env::KvReader& engine, absl::string_view key,
                                                 bool* found) {
  const uint64_t id = IdOfKey(key);
  const storage::KeyRange slot = storage::PrefixRange(std::string(key.substr(0, kSlotPrefixBytes)));
  const std::unique_ptr<env::KvIterator> it = engine.Iterate(key.substr(0, kIdKeyBytes), slot.end);
  Gap gap{id, UINT64_MAX};
  for (size_t seen = 0; it->Valid(); it->Next(), ++seen) {
    if (!IsOfId(it->key())) return std::nullopt;
    const uint64_t stored = IdOfKey(it->key());
    if (stored - id >= kNearIds) return Gap{gap.begin, stored};
    if (seen == kBoundScanKeys() || stored == UINT64_MAX) return std::nullopt;
    *found = *found || stored == id;
    gap.begin = stored + 1;
  }
  return it->status().ok() ? std::optional(gap) : std::nullopt;
}

bool UnusedIds::IsAbsent(const env::KvReader& engine, absl::string_view lower,
                         absl::string_view upper) {
  if (!IsOfId(lower) || lower.substr(0, kIdKeyBytes) != upper.substr(0, kIdKeyBytes)) return false;
  const uint64_t id = IdOfKey(lower);
  const Gap* const known = gaps_.Find(TagAndSlotOf(lower));
  if (known != nullptr && known->Contains(id)) {
    GRAPHDB_COVER("storage.id_in_gap");
    return true;
  }
  if (known != nullptr && IsShortlyAbove(known->begin, id)) return false;
  if (!IsShortlyAbove(id, LastWritten(lower))) return false;
  bool found = false;
  const std::optional<Gap> gap = FindGap(engine, lower, &found);
  // An empty gap keeps the ids below it from scanning again.
  const uint64_t above = id + std::min(kNearIds / 2, UINT64_MAX - id);
  gaps_[TagAndSlotOf(lower)] = gap.value_or(Gap{above, above});
  return gap.has_value() && !found;
}

bool UnusedIds::Denies(absl::string_view key) const {
  const Gap* const gap = IsOfId(key) ? gaps_.Find(TagAndSlotOf(key)) : nullptr;
  return gap != nullptr && gap->Contains(IdOfKey(key));
}

void UnusedIds::NotePut(absl::string_view key, absl::string_view value) {
  if (!IsOfId(key)) return;
  const uint64_t id = IdOfKey(key);
  uint64_t& last = LastWritten(key);
  const bool is_live = value.size() > 1;
  if (is_live && !IsShortlyAbove(last, id)) last = id;
  Gap* const gap = gaps_.Find(TagAndSlotOf(key));
  if (gap == nullptr || !gap->Contains(id)) return;
  if (id - gap->begin >= kNearIds) {
    gap->end = id;
  } else if (!GRAPHDB_MUTANT("storage.relationship-bound-follows")) {
    gap->begin = id + 1;
  }
}

}  // namespace graphdb::cluster
