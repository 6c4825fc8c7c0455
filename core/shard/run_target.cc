#include "core/shard/run_target.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/cover.h"
#include "core/base/crc32c.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/cluster_version.h"
#include "core/shard/garbage_queue.h"
#include "core/shard/index/counts.h"
#include "core/shard/live_digest.h"
#include "core/shard/live_side.h"
#include "core/shard/stored_key_sets.h"
#include "core/storage/keys.h"

namespace graphdb::shard {
namespace {

std::string StagedPiecePrefix(ShardId shard) {
  return storage::ShardKey(storage::Tag::kShardMeta, shard, "run/");
}

std::string StagedPieceKey(ShardId shard, uint64_t run, uint32_t piece) {
  std::string key = StagedPiecePrefix(shard);
  PutBig64(&key, run);
  PutBig32(&key, piece);
  return key;
}

bool TakesRunsOf(const v1::ShardStateRecord& state, const v1::RunOwner& owner) {
  if (!FeaturesOf(state).sorted_runs) return false;
  if (owner.stream() != 0) {
    return Follows(state.live().role(), owner.stream()) && state.live().through() == 0;
  }
  return owner.import_token() == state.import().token() && state.import().step() == v1::IMPORT_COPY;
}

}  // namespace

bool IsToBeIngested(const v1::ShardStateRecord& state, const v1::IngestRun& run) {
  return TakesRunsOf(state, run.owner()) && run.run() != state.runs().last();
}

absl::StatusOr<std::optional<std::string>> ReadStagedPiece(const env::KvReader& reader,
                                                           ShardId shard, uint64_t run,
                                                           uint32_t piece) {
  GRAPHDB_ASSIGN_OR_RETURN(std::optional<std::string> value,
                           reader.Get(StagedPieceKey(shard, run, piece)));
  if (!value.has_value()) return value;
  if (value->size() >= sizeof(uint32_t)) {
    const uint32_t crc = LoadFixed32(value->data() + value->size() - sizeof(uint32_t));
    value->resize(value->size() - sizeof(uint32_t));
    if (Crc32c(*value) == crc) return value;
  }
  return absl::DataLossError(
      absl::StrCat("storage.data_dir: piece ", piece, " of a staged run fails its checksum"));
}

bool RunTarget::Stage(const v1::StageRun& piece) {
  if (piece.run() == 0 || !TakesRunsOf(*state_, piece.owner())) return false;
  if (piece.run() == state_->runs().last()) return true;  // a late copy
  *state_->mutable_runs()->mutable_owner() = piece.owner();
  std::string value = piece.data();
  PutFixed32(&value, Crc32c(piece.data()));
  batch_->Put(StagedPieceKey(shard_, piece.run(), piece.piece()), std::move(value));
  return true;
}

absl::StatusOr<bool> RunTarget::Ingest(const v1::IngestRun& run) {
  if (!IsToBeIngested(*state_, run)) return run.run() != 0 && TakesRunsOf(*state_, run.owner());
  const v1::RunSummary& summary = run.summary();
  if (!summary.valid()) return false;
  GRAPHDB_COVER("shard.run_ingested");
  for (uint32_t piece = 0; piece < run.pieces(); ++piece) {
    batch_->Delete(StagedPieceKey(shard_, run.run(), piece));
  }
  *state_->mutable_runs()->mutable_owner() = run.owner();
  state_->mutable_runs()->set_last(run.run());
  // The collector removes unique keys that no constraint comes to use.
  if (summary.unique_keys() && !DropsKeys(*state_)) ScheduleWalk(/*elements=*/false, state_);
  if (run.owner().stream() != 0) AddToFollower(summary);
  if (!state_->has_indexes()) return true;
  state_->mutable_indexes()->clear_key_generations();  // the nodes may lack their keys (rule X7)
  GRAPHDB_RETURN_IF_ERROR(AddCounts(summary));
  return true;
}

absl::Status RunTarget::AddCounts(const v1::RunSummary& summary) {
  v1::IndexState* const indexes = state_->mutable_indexes();
  CountMap deltas;
  if (summary.first_versions()) {  // what is stored is void, so it is subtracted
    GRAPHDB_RETURN_IF_ERROR(AddEstimates(reader_, shard_, &deltas));
    for (auto& [name, count] : deltas) count = -count;
    VoidCounts(indexes);
    indexes->set_counted(true);
  }
  indexes->clear_count_cursor();  // a count that is under way starts again
  if (!HasElementCounts(*indexes)) return absl::OkStatus();
  for (const v1::RunSummary::AddedCount& count : summary.counts()) {
    deltas[{static_cast<Counted>(count.kind()), count.name()}] += count.added();
  }
  if (GRAPHDB_MUTANT("rule-L8.run-counts")) return absl::OkStatus();
  return AddToStoredCounts(reader_, shard_, deltas, batch_);
}

// A backfill keeps the digest's cursor behind its last key, as LiveSide::Apply does.
void RunTarget::AddToFollower(const v1::RunSummary& summary) {
  v1::LiveShard* const live = state_->mutable_live();
  live->set_highest_stored(std::max(live->highest_stored(), summary.highest()));
  v1::ShardDigest* const digest = live->mutable_digest();
  v1::ShardDigest added = summary.digest();
  added.set_complete(true);
  AddDigest(added, digest);
  if (!digest->complete() && added.cursor() > digest->cursor()) digest->set_cursor(added.cursor());
}

void RunTarget::DropIfCopyHasEnded() {
  if (!state_->has_runs() || TakesRunsOf(*state_, state_->runs().owner())) return;
  state_->clear_runs();
  storage::KeyRange pieces = storage::PrefixRange(StagedPiecePrefix(shard_));
  if (!GRAPHDB_MUTANT("rule-L8.drops-pieces")) {
    batch_->DeleteRange(std::move(pieces.begin), std::move(pieces.end));
  }
}

}  // namespace graphdb::shard
