#include "core/migrate/restore_derived.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/migrate/restore_entries.h"
#include "core/shard/imported_keys.h"
#include "core/shard/index/elements.h"
#include "core/shard/unique_keys.h"
#include "core/storage/element_keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::migrate {
namespace {

std::vector<storage::KeyRange> IndexedRanges() {
  return {shard::AllKeysOf(storage::Tag::kNode), shard::AllKeysOf(storage::Tag::kEdge)};
}

}  // namespace

Derivation::Derivation(const storage::RestoreMarker& marker, env::BulkLoad& load)
    : load_(load), result_(shard::PlanRestoredData(marker)) {}

Derivation::Derivation(const env::KvReader& graph, const storage::RestoreMarker& marker,
                       env::BulkLoad& load)
    : versions_(&graph),
      load_(load),
      result_(shard::PlanRestoredData(marker)),
      unread_(IndexedRanges()) {}

Derivation::Derivation(const env::KvReader& delta, const env::KvReader& base,
                       shard::RestoredData before, const storage::RestoreMarker& marker,
                       env::BulkLoad& load)
    : versions_(&delta),
      base_(&base),
      base_through_(before.to_seq),
      load_(load),
      result_(std::move(before)),
      unread_(IndexedRanges()) {
  result_.snapshot_id = marker.snapshot_id;
  result_.to_seq = marker.to_seq;
  for (v1::KeySet& set : *result_.schema.mutable_key_sets()) {
    set.set_complete_from(marker.to_seq.Next().value());
  }
}

absl::Status Derivation::Add(const storage::VersionView& version) {
  GRAPHDB_CHECK(versions_ == nullptr && sealed_ == nullptr && !version.tombstone);
  GRAPHDB_RETURN_IF_ERROR(EnterSlotOf(version.key));
  if (!shard::IsEdgeKey(version.key) || shard::HasRelationshipIndex(result_.indexes)) {
    version_.Assign(version);
    GRAPHDB_RETURN_IF_ERROR(AddEntries(version_.key(), version_.value()));
  }
  return AddElement(version.key, version.value, nullptr);
}

absl::Status Derivation::EnterSlotOf(absl::string_view key) {
  if (storage::SlotOfKey(key) != slot_) GRAPHDB_RETURN_IF_ERROR(EndSlot());
  slot_ = storage::SlotOfKey(key);
  return absl::OkStatus();
}

absl::Status Derivation::Step(size_t entries_max) {
  if (!unread_.empty()) return DeriveStep(entries_max);
  if (sealed_ != nullptr) return CheckKeysStep(entries_max);
  GRAPHDB_RETURN_IF_ERROR(EndSlot());
  GRAPHDB_ASSIGN_OR_RETURN(sealed_, load_.Seal());
  unchecked_keys_.push_back(shard::AllKeysOf(storage::Tag::kUniqueKey));
  return absl::OkStatus();
}

absl::Status Derivation::DeriveStep(size_t entries_max) {
  storage::KeyRange& range = unread_.back();
  const storage::Tag tag = storage::TagOfKey(range.begin);
  const bool has_entries =
      tag == storage::Tag::kNode || shard::HasRelationshipIndex(result_.indexes);
  std::optional<shard::VersionReader> base;
  if (base_ != nullptr) base.emplace(*base_, tag);
  const std::unique_ptr<env::KvIterator> it = versions_->Iterate(range.begin, range.end);
  std::string last;
  for (size_t read = 0; it->Valid(); it->Next(), ++read) {
    absl::string_view key;
    Timestamp ts;
    if (!storage::SplitVersionedKey(it->key(), &key, &ts)) {
      return absl::DataLossError("a key among the versions has no timestamp");
    }
    const bool newest = key != last;
    if (newest && read > entries_max) {
      range.begin = std::string(key);
      return absl::OkStatus();
    }
    last.assign(key.data(), key.size());
    GRAPHDB_ASSIGN_OR_RETURN(const bool tombstone, storage::IsTombstone(it->key(), it->value()));
    if (tombstone || !newest) result_.has_garbage = true;
    if (!storage::IsElementKey(key)) continue;
    GRAPHDB_RETURN_IF_ERROR(EnterSlotOf(key));
    if (has_entries && (newest || !GRAPHDB_MUTANT("rule-M8.entries-of-old-versions"))) {
      GRAPHDB_RETURN_IF_ERROR(AddEntries(it->key(), it->value()));
    }
    if (!newest) continue;
    const auto record = tombstone ? std::nullopt : std::optional(it->value().substr(1));
    GRAPHDB_RETURN_IF_ERROR(AddElement(key, record, base.has_value() ? &*base : nullptr));
  }
  GRAPHDB_RETURN_IF_ERROR(it->status());
  unread_.pop_back();
  return absl::OkStatus();
}

absl::Status Derivation::AddEntries(absl::string_view engine_key, absl::string_view value) {
  absl::Status added;
  const auto add = [&](absl::string_view entry, absl::string_view content) {
    shard::MakeRowOfEntry(slot_, entry, content, &row_);
    if (added.ok()) added = load_.Add(row_.first, row_.second);
  };
  GRAPHDB_RETURN_IF_ERROR(deriver_.ForEachEntry(result_.indexes.indexes(), engine_key, value, add));
  return added;
}

absl::Status Derivation::AddElement(absl::string_view key, std::optional<absl::string_view> record,
                                    shard::VersionReader* base) {
  shard::NodeChange change{key, std::nullopt, record};
  if (base != nullptr) {
    GRAPHDB_ASSIGN_OR_RETURN(const auto before, base->At(key, base_through_));
    if (before.has_value()) change.before = before->record;
  }
  if (change.before.has_value()) {
    result_.has_garbage = true;
    if (!GRAPHDB_MUTANT("rule-M8.subtracts-superseded")) {
      GRAPHDB_RETURN_IF_ERROR(counts_.Add(result_.indexes, key, *change.before, -1));
    }
  }
  if (record.has_value()) {
    GRAPHDB_RETURN_IF_ERROR(counts_.Add(result_.indexes, key, *record, 1));
  }
  const bool is_edge = shard::IsEdgeKey(key);
  (is_edge ? relationships_ : nodes_) += int{record.has_value()} - int{change.before.has_value()};
  if (is_edge || result_.schema.key_sets().empty()) return absl::OkStatus();
  // If one node gives a value up and another takes it, the load keeps the greater: the holder.
  absl::Status added;
  GRAPHDB_RETURN_IF_ERROR(shard::ForEachKeyChange(
      result_.schema.key_sets(), change, [&](const std::string& unique, bool taken) {
        nodes_without_key_[shard::GenerationOfKey(unique)] += taken ? 1 : -1;
        version_.Assign({unique, result_.to_seq, !taken, shard::EncodeHolder(shard::IdAt(key))});
        if (added.ok()) added = load_.Add(version_.key(), version_.value());
      }));
  return added;
}

absl::Status Derivation::EndSlot() {
  GRAPHDB_ASSIGN_OR_RETURN(const shard::CountMap counts, counts_.Take());
  for (const shard::CountMap::value_type& count : counts) {
    if (count.second == 0) continue;
    const shard::RestoredRow row = shard::RowOfCount(slot_, count, result_.to_seq, count_rows_++);
    GRAPHDB_RETURN_IF_ERROR(load_.Add(row.first, row.second));
  }
  return absl::OkStatus();
}

absl::Status Derivation::CheckKeysStep(size_t entries_max) {
  std::optional<shard::VersionReader> base;
  if (base_ != nullptr) base.emplace(*base_, storage::Tag::kUniqueKey);
  VersionCursor keys(*sealed_, unchecked_keys_.back(), kMaxTimestamp);
  for (size_t read = 0; keys.Valid() && read <= entries_max; keys.Next(), ++read) {
    const VersionView& key = keys.version();
    int64_t& missing = nodes_without_key_[shard::GenerationOfKey(key.key)];
    if (!key.deleted) --missing;
    if (!base.has_value()) continue;
    GRAPHDB_ASSIGN_OR_RETURN(const auto before, base->At(key.key, base_through_));
    if (before.has_value()) ++missing;
  }
  GRAPHDB_RETURN_IF_ERROR(keys.status());
  if (keys.Valid()) {
    unchecked_keys_.back().begin = std::string(keys.version().key);
    return absl::OkStatus();
  }
  unchecked_keys_.clear();
  auto& sets = *result_.schema.mutable_key_sets();
  const auto violated = std::remove_if(sets.begin(), sets.end(), [this](const v1::KeySet& set) {
    return nodes_without_key_[set.generation()] != 0;
  });
  if (violated != sets.end()) result_.has_garbage = true;
  sets.erase(violated, sets.end());
  return absl::OkStatus();
}

}  // namespace graphdb::migrate
