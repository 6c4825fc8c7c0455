#include "core/cluster/replica/run_loader.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/crc32c.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cluster/replica/piece_codec.h"
#include "core/shard/import_target.h"
#include "core/shard/index/version_reader.h"
#include "core/shard/run_target.h"
#include "core/shard/validation.h"
#include "core/storage/element_keys.h"

namespace graphdb::cluster {
namespace {

constexpr size_t kRunSortBytes = size_t{32} << 20;
constexpr Threshold kRunStepEntries{"run-step-entries", 16'384};

// Within the first pass, this code means that every replica refuses the run.
absl::Status BadRun() { return absl::InvalidArgumentError("the run breaks a rule"); }

// The bytes come from the sender, so a record that cannot be decoded is no damage of this replica.
absl::Status BadRunIfUndecodable(absl::Status status) {
  return absl::IsDataLoss(status) ? BadRun() : std::move(status);
}

absl::StatusOr<bool> HasKeysFrom(const env::KvReader& reader,
                                 const std::vector<storage::KeyRange>& ranges,
                                 const std::string& key) {
  for (const storage::KeyRange& range : ranges) {
    if (range.end <= key) continue;
    const std::unique_ptr<env::KvIterator> it =
        reader.Iterate(std::max(range.begin, key), range.end);
    if (it->Valid()) return true;
    GRAPHDB_RETURN_IF_ERROR(it->status());
  }
  return false;
}

}  // namespace

RunLoader::RunLoader(env::KvEngine& engine, ShardId shard, v1::ShardStateRecord state,
                     v1::IngestRun run)
    : shard_(shard),
      state_(std::move(state)),
      run_(std::move(run)),
      snapshot_(engine.Snapshot()),
      entries_(engine.NewSorter(kRunSortBytes)),
      load_(engine.NewLoad()),
      indexes_edges_(shard::HasRelationshipIndex(state_.indexes())),
      digester_(engine, &digest_) {
  std::vector<storage::SlotRange> spans;
  for (const v1::SlotRange& span : state_.slots()) {
    spans.push_back(
        {Slot(static_cast<uint16_t>(span.first())), Slot(static_cast<uint16_t>(span.last()))});
  }
  slots_ = storage::SlotSet(std::move(spans));
}

absl::Status RunLoader::Step() {
  if (phase_ == Phase::kEntries) return WriteEntries();
  if (phase_ == Phase::kRest) return WritePiece();
  absl::Status checked = phase_ == Phase::kBegin ? Begin() : absl::OkStatus();
  if (checked.ok()) checked = piece_ < run_.pieces() ? CheckPiece() : EndCheck();
  stored_.reset();
  if (!absl::IsInvalidArgument(checked)) return checked;
  summary_.Clear();
  phase_ = Phase::kDone;
  return absl::OkStatus();
}

void RunLoader::DropSnapshotIfUnneeded() {
  if (is_beyond_stored_ || phase_ > Phase::kCheck) snapshot_.reset();
}

PreparedLoad RunLoader::Take() {
  GRAPHDB_CHECK(done());
  GRAPHDB_CHECK_SIM(!summary_.valid() || (piece_ == run_.pieces() && !entries_->Valid()))
      << "a part of the run or of its index entries is not in the load";
  return {summary_.valid() ? std::move(load_) : nullptr, summary_.SerializeAsString()};
}

// The copy is complete through this timestamp, and may have dropped the tombstone that hid the
// version.
bool RunLoader::IsOutdated(const storage::VersionView& version) const {
  return run_.owner().stream() == 0 && version.ts.value() <= state_.import().visible_through();
}

absl::Status RunLoader::Begin() {
  phase_ = Phase::kCheck;
  uint32_t crc = 0;
  for (uint32_t number = 0; number < run_.pieces(); ++number) {
    GRAPHDB_ASSIGN_OR_RETURN(std::optional<std::string> piece,
                             shard::ReadStagedPiece(*snapshot_, shard_, run_.run(), number));
    if (!piece.has_value()) return BadRun();
    crc = Crc32c(*piece, crc);
    pieces_.push_back(*std::move(piece));
  }
  if (crc != run_.crc32c()) return BadRun();
  if (state_.indexes().counted()) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(const bool has_versions,
                           HasKeysFrom(*snapshot_, shard::VersionRanges(slots_), ""));
  summary_.set_first_versions(!has_versions);
  return absl::OkStatus();
}

absl::Status RunLoader::LookBeyondFirstKey() {
  std::vector<storage::KeyRange> ranges = shard::VersionRanges(slots_);
  for (const storage::SlotRange& span : slots_.ranges()) {
    ranges.push_back(storage::LogicalRange(storage::Tag::kUniqueKey, span));
  }
  GRAPHDB_ASSIGN_OR_RETURN(const bool has_later, HasKeysFrom(*snapshot_, ranges, last_key_));
  is_beyond_stored_ = !has_later;
  return absl::OkStatus();
}

absl::Status RunLoader::CheckPiece() {
  const std::optional<std::string> versions = DecompressPiece(pieces_[piece_++]);
  if (!versions.has_value()) return BadRun();
  return storage::ForEachVersion(
      *versions, [this](const storage::VersionView& version) { return CheckVersion(version); });
}

absl::Status RunLoader::CheckVersion(const storage::VersionView& version) {
  if (version.tombstone || version.key <= last_key_ || !shard::OwnsKey(slots_, version.key)) {
    return BadRun();
  }
  if (run_.owner().stream() != 0 && storage::IsUniqueKey(version.key)) return BadRun();
  if (stored_ != nullptr && storage::TagOfKey(version.key) != storage::TagOfKey(last_key_)) {
    stored_.reset();
  }
  const bool is_first = last_key_.empty();
  last_key_.assign(version.key.data(), version.key.size());
  if (is_first) GRAPHDB_RETURN_IF_ERROR(LookBeyondFirstKey());
  if (IsOutdated(version)) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(const bool stored, IsStored(version));
  if (!stored || GRAPHDB_MUTANT("rule-L8.skips-stored")) {
    GRAPHDB_RETURN_IF_ERROR(BadRunIfUndecodable(AddToSummary(version)));
  }
  return WriteUnlessDeferred(version);
}

absl::StatusOr<bool> RunLoader::IsStored(const storage::VersionView& version) {
  if (is_beyond_stored_) return false;
  if (stored_ == nullptr) {
    stored_ = snapshot_->Iterate(version.key, shard::AllKeysOf(storage::TagOfKey(version.key)).end);
  }
  shard::AdvanceTo(*stored_, version.key);
  if (!stored_->Valid()) {
    GRAPHDB_RETURN_IF_ERROR(stored_->status());
    return false;
  }
  // No logical key is a prefix of another.
  if (stored_->key().substr(0, version.key.size()) != version.key) return false;
  version_.Assign(version);
  if (stored_->key() != version_.key() || stored_->value() != version_.value()) return BadRun();
  return true;
}

absl::Status RunLoader::AddToSummary(const storage::VersionView& version) {
  summary_.set_highest(std::max(summary_.highest(), version.ts.value()));
  if (storage::IsUniqueKey(version.key)) {
    summary_.set_unique_keys(true);
    return absl::OkStatus();
  }
  if (run_.owner().stream() != 0) digester_.NoteOnlyVersion(version);
  if (!storage::IsElementKey(version.key)) return absl::OkStatus();
  GRAPHDB_RETURN_IF_ERROR(counts_.Add(state_.indexes(), version.key, version.value, 1));
  if (storage::TagOfKey(version.key) == storage::Tag::kEdge && !indexes_edges_) {
    return absl::OkStatus();
  }
  if (GRAPHDB_MUTANT("rule-L8.run-entries")) return absl::OkStatus();
  version_.Assign(version);
  absl::Status added;
  const auto add = [&](absl::string_view key, absl::string_view value) {
    has_entries_ = true;
    if (added.ok()) added = entries_->Add(key, value);
  };
  GRAPHDB_RETURN_IF_ERROR(
      deriver_.ForEachEntry(state_.indexes().indexes(), version_.key(), version_.value(), add));
  return added;
}

absl::Status RunLoader::EndCheck() {
  if (last_key_.empty()) return BadRun();
  const absl::StatusOr<shard::CountMap> counts = counts_.Take();
  if (!counts.ok()) return BadRun();
  for (const auto& [name, added] : *counts) {
    v1::RunSummary::AddedCount* const count = summary_.add_counts();
    count->set_kind(static_cast<uint32_t>(name.first));
    count->set_name(name.second);
    count->set_added(added);
  }
  digest_.set_cursor(storage::PrefixRange(last_key_).end);
  *summary_.mutable_digest() = digest_;
  summary_.set_valid(true);
  phase_ = Phase::kEntries;
  piece_ = deferred_piece_.value_or(run_.pieces());
  return entries_->Finish();
}

// Index entries sort between the edges and the nodes, and only edges and nodes have any.
absl::Status RunLoader::WriteUnlessDeferred(const storage::VersionView& version) {
  if (deferred_piece_.has_value()) return absl::OkStatus();
  const storage::Tag tag = storage::TagOfKey(version.key);
  if (tag == storage::Tag::kEdge || (tag != storage::Tag::kNode && !has_entries_)) {
    return WriteVersion(version);
  }
  deferred_piece_ = piece_ - 1;
  return absl::OkStatus();
}

absl::Status RunLoader::WriteVersion(const storage::VersionView& version) {
  version_.Assign(version);
  return Write(version_.key(), version_.value());
}

absl::Status RunLoader::WritePiece() {
  if (piece_ == run_.pieces()) {
    phase_ = Phase::kDone;
    return load_->EndRun();
  }
  const std::optional<std::string> versions = DecompressPiece(pieces_[piece_++]);
  if (!versions.has_value())
    return absl::DataLossError("storage.data_dir: a staged run is damaged");
  return storage::ForEachVersion(*versions, [this](const storage::VersionView& version) {
    const bool is_edge = storage::TagOfKey(version.key) == storage::Tag::kEdge;
    return is_edge || IsOutdated(version) ? absl::OkStatus() : WriteVersion(version);
  });
}

absl::Status RunLoader::WriteEntries() {
  for (size_t left = kRunStepEntries(); left > 0 && entries_->Valid(); --left) {
    GRAPHDB_RETURN_IF_ERROR(Write(entries_->key(), entries_->value()));
    GRAPHDB_RETURN_IF_ERROR(entries_->Next());
  }
  if (!entries_->Valid()) phase_ = Phase::kRest;
  return absl::OkStatus();
}

// Other shards have keys between two tags, and a file that spanned them would overlap theirs.
absl::Status RunLoader::Write(absl::string_view key, absl::string_view value) {
  const storage::Tag tag = storage::TagOfKey(key);
  if (std::exchange(written_tag_, tag) != tag) GRAPHDB_RETURN_IF_ERROR(load_->EndRun());
  return load_->Add(key, value);
}

}  // namespace graphdb::cluster
