// Stores the change log in the target, one piece for each flush.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cluster/backup/chains.h"
#include "core/cluster/backup/steps.h"
#include "core/cluster/backup/switch_holds.h"
#include "core/cluster/backup/time_lookup.h"
#include "core/cluster/control/schema_definitions.h"
#include "core/cluster/control/shard_control.h"
#include "core/cluster/control/standing_hold.h"
#include "core/shard/cluster_version.h"

namespace graphdb::cluster::backup {
namespace {

// Each advance leaves a range deletion in every engine, so it is not done after every piece.
constexpr uint64_t kAdvanceAtBudgetPercent = 5;
constexpr Threshold kPiecesPerAdvance{"backup-advance-pieces", 12};

using control::ClosedLog;
using control::Context;

// `meta` was read after `piece.to` was issued. A change that was still in the meta group's log
// then had not been acknowledged, and counts from the start of the next piece.
absl::Status AddCatalogs(const Context& context, const v1::MetaStateView& meta, const Piece& piece,
                         v1::BackupPiece* manifest) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<v1::CatalogVersion> versions,
                           ReadCatalogs(context, meta, piece.from, piece.to));
  for (const v1::CatalogVersion& version : versions) {
    v1::Schema schema;
    *schema.mutable_indexes() = version.indexes();
    v1::BackupCatalog& catalog = *manifest->add_catalogs();
    catalog.set_timestamp(version.timestamp());
    *catalog.mutable_indexes() = schema::InForce(schema);
    *catalog.mutable_users() = version.users();
  }
  return absl::OkStatus();
}

// A restore to any moment of the piece finds its catalog and its time in the manifest.
void CheckLogManifest(const Piece& piece, const v1::BackupPiece& manifest) {
  GRAPHDB_CHECK(piece.chain <= piece.from && piece.from < piece.to) << piece.ObjectName();
  GRAPHDB_CHECK(!manifest.has_predecessor() ||
                manifest.predecessor().timestamp() == piece.from.value())
      << piece.ObjectName() << " does not continue its predecessor";
  for (int i = 1; i < manifest.catalogs_size(); ++i) {
    const Timestamp at(manifest.catalogs(i).timestamp());
    GRAPHDB_CHECK(piece.from < at && at <= piece.to)
        << piece.ObjectName() << " has the catalog of timestamp " << at.value();
  }
  const std::vector<shard::TimeMark> marks = shard::UnpackMarks(manifest.marks());
  GRAPHDB_CHECK(!marks.empty() && marks.back().timestamp >= piece.to)
      << piece.ObjectName() << " lacks the time of its end";
}

// The records are stored as they are. A restore skips those outside the piece's range.
Task<absl::Status> WritePiece(const Context& context, v1::StandingHold hold, ClosedLog log,
                              const Piece& piece, v1::BackupPiece manifest, PieceWriter* writer) {
  for (size_t shard = 0; shard < log.ranges.size(); ++shard) {
    v1::ReadChanges& range = log.ranges[shard];
    range.set_above(piece.from.value());
    while (range.first() < range.end()) {
      const uint64_t first = range.first();
      GRAPHDB_CO_ASSIGN_OR_RETURN(
          const std::string page,
          co_await control::ReadChangePage(context, ShardId(static_cast<uint16_t>(shard)), &range));
      GRAPHDB_CHECK_SIM(first < range.first() && range.first() <= range.end())
          << "the page of shard " << shard << " from record " << first << " ends at "
          << range.first();
      writer->data()->append(page);
      GRAPHDB_CO_RETURN_IF_ERROR(co_await writer->Flush());
      if (!IsInCharge(context, hold)) co_return absl::CancelledError("");
    }
  }
  const auto is_read = [](const v1::ReadChanges& range) { return range.first() >= range.end(); };
  GRAPHDB_CHECK_SIM(absl::c_count_if(log.ranges, is_read) == context.options.num_shards)
      << "the piece lacks records of a shard";
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  GRAPHDB_CO_RETURN_IF_ERROR(control::CheckHistoryOf(hold, meta));
  // After another leader's checkpoint, the earlier versions of the catalog may be gone.
  if (meta.backup().hold().id() != hold.id() || !meta.backup().running() ||
      meta.backup().through().timestamp() != piece.from.value()) {
    co_return absl::CancelledError("");
  }
  GRAPHDB_CO_RETURN_IF_ERROR(AddCatalogs(context, meta, piece, &manifest));
  manifest.set_id_bound(meta.id_bound());
  if (shard::FeaturesOf(meta).backup_claims) {
    *manifest.mutable_predecessor() = meta.backup().through();
    *manifest.mutable_writers() = meta.backup().writers();
  }
  for (const v1::ClockStep& step : meta.past().steps()) {
    if (ListsStep(piece, step)) *manifest.add_steps() = step;
  }
  if (CostlyChecksEnabled()) CheckLogManifest(piece, manifest);
  co_return co_await writer->Finish(std::move(manifest));
}

Task<absl::Status> ShipPiece(const Context& context, v1::MetaStateView meta, StoreRef store,
                             ClosedLog log, Progress* progress) {
  const v1::StandingHold hold = meta.backup().hold();
  const Timestamp from(meta.backup().through().timestamp());
  if (from < log.changes_above) co_return absl::CancelledError("");  // `meta` is out of date
  uint64_t clock_ms = 0;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto marks,
                              co_await ReadMarks(context, from, log.at, &clock_ms));
  // The backup of the new primary begins at the same time, so that no time lies between the two.
  const bool has_end_time =
      log.end.has_value() && log.end->unix_ms() != 0 && !GRAPHDB_MUTANT("rule-B11.one-time");
  const int64_t unix_ms = has_end_time ? log.end->unix_ms() : marks.back().unix_ms;
  const Piece piece{hold.history(), Timestamp(hold.begin()), false, from, log.at, unix_ms};
  v1::BackupPiece manifest;
  *manifest.mutable_marks() = shard::PackMarks(marks);
  PieceWriter writer(*store, context.env.workers, piece, WriterOptions(context, hold));
  const absl::Status written = co_await WritePiece(context, hold, log, piece, manifest, &writer);
  if (!written.ok()) {
    (void)co_await writer.Discard();
    co_return written;
  }
  GRAPHDB_COVER("backup.piece_stored");
  const Edit checkpoint = [&](const v1::MetaStateView&, v1::BackupState* state) {
    if (state->hold().id() != hold.id() || state->through().timestamp() >= piece.to.value()) {
      return absl::OkStatus();
    }
    if (shard::FeaturesOf(meta).backup_claims) {
      // Another leader's piece has come first. This one is a side branch.
      if (state->through().timestamp() != from.value()) return absl::CancelledError("");
      state->set_checkpoints(state->checkpoints() + 1);
    }
    *state->mutable_through() = piece.End();
    if (log.end.has_value()) *state->mutable_end() = piece.End();
    state->set_full_bytes(progress->full_bytes);
    UpdateNewest(state);
    return absl::OkStatus();
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await Update(context, meta, checkpoint));
  GRAPHDB_CHECK_SIM(meta.backup().hold().id() != hold.id() ||
                    meta.backup().through().timestamp() >= piece.to.value())
      << "the hold would move beyond the checkpoint";
  co_await Claim::Renew(store, meta);
  if (log.budget_used_percent < kAdvanceAtBudgetPercent &&
      StreamSeed(piece.to.value(), "backup.advance", 0) % kPiecesPerAdvance() != 0) {
    co_return absl::OkStatus();
  }
  co_return co_await control::AdvanceHold(context, hold, log, piece.to);
}

// The log is stored up to the switch that has ended it. It is of no use without a full snapshot.
Task<absl::Status> EndAtSwitch(const Context& context, v1::MetaStateView meta) {
  const v1::BackupState& state = meta.backup();
  const bool has_running_full =
      state.running_full().backup_hold() == state.hold().id() && !state.running_full().abandoned();
  if (!HasBase(state) && (state.has_first_full() || has_running_full)) co_return absl::OkStatus();
  co_return co_await EndChain(context, meta,
                              "the database became the follower of a live migration before a full "
                              "snapshot was complete");
}

}  // namespace

Task<absl::Status> ShipLog(const Context& context, Progress* progress) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  const v1::BackupState& state = meta.backup();
  if (!state.running()) co_return (co_await DropHold(context, meta)).status();
  const absl::StatusOr<StoreRef> store = co_await progress->claim.Open(meta);
  if (!state.has_hold()) co_return co_await BeginChainOrWait(context, meta, store);
  // Also while the target is down, so that a lost hold is noticed and a new one does not expire.
  absl::StatusOr<ClosedLog> log = ClosedLog();
  control::ControlReplies shards;
  if (absl::Status same = control::CheckHistoryOf(state.hold(), meta); same.ok()) {
    log = co_await control::CloseLog(context, state.hold(), &shards);
  } else {
    log = std::move(same);
  }
  if (absl::IsDataLoss(log.status())) {
    co_return co_await EndChain(context, meta, std::string(log.status().message()));
  }
  GRAPHDB_CO_RETURN_IF_ERROR(log.status());
  const Timestamp through(state.through().timestamp());
  if (log->expires) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await control::AdvanceHold(context, state.hold(), *log, through));
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await MaintainSwitchHolds(context, meta, std::move(shards)));
  if (log->end.has_value() && through >= log->at) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await EndAtSwitch(context, meta));
    co_return store.status();
  }
  GRAPHDB_CO_RETURN_IF_ERROR(store.status());
  GRAPHDB_CO_RETURN_IF_ERROR((co_await StoreNotes(context, meta, store)).status());
  co_return co_await ShipPiece(context, meta, *store, *log, progress);
}

}  // namespace graphdb::cluster::backup
