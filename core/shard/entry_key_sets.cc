#include "core/shard/entry_key_sets.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/cluster_version.h"
#include "core/shard/unique_keys.h"
#include "core/storage/element_keys.h"

namespace graphdb::shard {

absl::StatusOr<const StoredKeySets*> EntryKeySets::Get() {
  if (!sets_.has_value()) {
    GRAPHDB_ASSIGN_OR_RETURN(sets_, StoredKeySets::Load(reader_, shard_, state_));
  }
  return &*sets_;
}

bool EntryKeySets::IsObsolete(absl::string_view key) const {
  return storage::IsUniqueKey(key) && !VouchesFor(state_.indexes(), GenerationOfKey(key));
}

absl::StatusOr<bool> EntryKeySets::TouchesDroppedKey(const Touched& touched) {
  if (!DropsKeys(state_) || GRAPHDB_MUTANT("rule-X15.refuses-dropped-keys")) return false;
  // Unique keys sort last.
  std::vector<absl::string_view> obsolete;
  for (size_t i = touched.reads.size(); i-- > 0 && storage::IsUniqueKey(touched.reads[i]);) {
    if (IsObsolete(touched.reads[i])) obsolete.emplace_back(touched.reads[i]);
  }
  for (size_t i = touched.writes.size();
       i-- > 0 && storage::IsUniqueKey(touched.writes[i]->key());) {
    if (IsObsolete(touched.writes[i]->key())) obsolete.emplace_back(touched.writes[i]->key());
  }
  if (obsolete.empty()) return false;
  GRAPHDB_ASSIGN_OR_RETURN(const StoredKeySets* const sets, Get());
  return absl::c_any_of(obsolete, [sets](absl::string_view key) { return sets->IsDropped(key); });
}

// A build adds its version of a key at any time, above or below those of clients. Their items are
// therefore put off until the set is complete, and then also pay for that version.
absl::Status EntryKeySets::SortOutItems(Timestamp floor, std::vector<storage::GarbageItem>* items,
                                        std::vector<storage::GarbageItem>* later) {
  const auto is_of_key = [](const auto& item) { return storage::IsUniqueKey(item.key); };
  if (!FeaturesOf(state_).whole_builds || absl::c_none_of(*items, is_of_key))
    return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(const StoredKeySets* const sets, Get());
  std::vector<storage::GarbageItem> due;
  for (storage::GarbageItem& item : *items) {
    if (sets->IsDropped(item.key) && !GRAPHDB_MUTANT("rule-X15.skips-dropped-items")) continue;
    if (is_of_key(item) && !IsObsolete(item.key)) {
      const uint64_t set = GenerationOfKey(item.key);
      item.ts = std::max(item.ts, sets->CompleteFrom(set));
      if (sets->CompleteFrom(set) == Timestamp() &&
          !GRAPHDB_MUTANT("rule-X7.items-wait-for-build")) {
        GRAPHDB_COVER("shard.item_waits_for_build");
        item.ts = std::max(floor.Next(), Timestamp(state_.start_ts_floor()));
      }
    }
    (item.ts > floor ? *later : due).push_back(std::move(item));
  }
  *items = std::move(due);
  return absl::OkStatus();
}

absl::StatusOr<bool> EntryKeySets::HoldsWalkBack() {
  if (!FeaturesOf(state_).whole_builds) return false;
  GRAPHDB_ASSIGN_OR_RETURN(const StoredKeySets* const sets, Get());
  return sets->AnyIsBeingBuilt();
}

}  // namespace graphdb::shard
