#include "core/shard/import_target.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/cluster_version.h"
#include "core/shard/hold_table.h"
#include "core/shard/validation.h"
#include "core/storage/mvcc.h"

namespace graphdb::shard {

std::vector<storage::KeyRange> VersionRanges(const storage::SlotSet& slots) {
  std::vector<storage::KeyRange> ranges;
  for (const storage::Tag tag :
       {storage::Tag::kEdge, storage::Tag::kNode, storage::Tag::kRelationship}) {
    for (const storage::SlotRange& span : slots.ranges()) {
      ranges.push_back(storage::LogicalRange(tag, span));
    }
  }
  return ranges;
}

// Imported versions are not in the change log, and they appear below timestamps that were read.
absl::Status ImportTarget::ReleaseHolds() {
  GRAPHDB_ASSIGN_OR_RETURN(HoldTable holds, HoldTable::Load(shard_, reader_));
  holds.ReleaseAll(state_->mutable_changes());
  holds.Store(state_->mutable_changes(), batch_);
  return absl::OkStatus();
}

// A transaction that has read the graph as it was before must neither read on nor commit.
void ImportTarget::RaiseFloors(uint64_t floor) {
  if (GRAPHDB_MUTANT("rule-M1.import-ends-readers")) return;
  state_->set_start_ts_floor(std::max(state_->start_ts_floor(), floor));
  state_->set_read_floor(std::max(state_->read_floor(), floor));
}

absl::StatusOr<bool> ImportTarget::SetStep(const v1::SetImportStep& step) {
  v1::ShardImport* const import = state_->mutable_import();
  if (std::pair(step.token(), step.step()) <= std::pair(import->token(), import->step())) {
    return step.token() == import->token();
  }
  const bool migrates = state_->live().role().mode() != v1::LIVE_NONE;
  if (migrates && step.step() != v1::IMPORT_END) return false;
  import->set_token(step.token());
  import->set_step(step.step());
  import->set_yields(step.yields() && BlocksWrites(*import) && FeaturesOf(*state_).yielding_loads);
  if (step.step() == v1::IMPORT_COPY) {
    import->set_copying(true);
    import->set_visible_through(step.visible_through());
    import->set_unreadable(step.unreadable());
    if (step.clear()) {
      for (storage::KeyRange& range : VersionRanges(slots_)) {
        batch_->DeleteRange(std::move(range.begin), std::move(range.end));
      }
      state_->clear_written();
      RaiseFloors(step.floor());
      GRAPHDB_RETURN_IF_ERROR(ReleaseHolds());
    }
  } else if (step.step() == v1::IMPORT_SEAL) {
    import->set_unreadable(!GRAPHDB_MUTANT("rule-M1.import-seals"));
  } else if (step.step() == v1::IMPORT_END && import->copying()) {
    import->clear_copying();
    import->clear_visible_through();
    import->clear_unreadable();
    RaiseFloors(step.floor());
    GRAPHDB_RETURN_IF_ERROR(ReleaseHolds());
  }
  return true;
}

absl::StatusOr<bool> ImportTarget::AddVersions(const v1::ImportVersions& versions) {
  const v1::ShardImport& import = state_->import();
  if (versions.token() != import.token() || import.step() != v1::IMPORT_COPY) return false;
  for (const v1::ImportedVersion& version : versions.versions()) {
    if (!CheckKey(version.key()).ok() || !OwnsKey(slots_, version.key())) return false;
  }
  for (const v1::ImportedVersion& version : versions.versions()) {
    // The copy is complete through this timestamp, and may have dropped the tombstone that hid
    // this version.
    if (version.commit_ts() <= import.visible_through()) continue;
    const Timestamp ts(version.commit_ts());
    if (version.tombstone()) {
      storage::PutTombstone(batch_, version.key(), ts);
    } else {
      storage::PutVersion(batch_, version.key(), ts, version.value());
    }
    if (state_->collect_due() == 0 || ts.value() < state_->collect_due()) {
      state_->set_collect_due(ts.value());
    }
  }
  return true;
}

absl::StatusOr<bool> ImportTarget::Undo(const v1::UndoImport& undo, std::string* after) {
  const v1::ShardImport& import = state_->import();
  if (undo.token() != import.token()) return false;
  if (!import.copying() || GRAPHDB_MUTANT("rule-M1.abort-undoes")) return true;
  GRAPHDB_ASSIGN_OR_RETURN(*after,
                           RemoveVersionsAbove(reader_, slots_, Timestamp(import.visible_through()),
                                               undo.after_key(), undo.entries_max(), batch_));
  return true;
}

absl::StatusOr<std::string> RemoveVersionsAbove(const env::KvReader& reader,
                                                const storage::SlotSet& slots, Timestamp above,
                                                const std::string& after, uint32_t entries_max,
                                                env::KvBatch* batch) {
  const std::string begin = after.empty() ? std::string() : after + '\0';
  uint32_t visited = 0;
  for (const storage::KeyRange& range : VersionRanges(slots)) {
    if (range.end <= begin) continue;
    const std::unique_ptr<env::KvIterator> it =
        reader.Iterate(std::max(range.begin, begin), range.end);
    for (; it->Valid(); it->Next()) {
      absl::string_view logical;
      Timestamp ts;
      if (!storage::SplitVersionedKey(it->key(), &logical, &ts)) {
        return absl::DataLossError("a key among the versions has no timestamp");
      }
      if (ts > above) batch->Delete(std::string(it->key()));
      if (++visited >= entries_max) return std::string(it->key());
    }
    GRAPHDB_RETURN_IF_ERROR(it->status());
  }
  return std::string();
}

}  // namespace graphdb::shard
