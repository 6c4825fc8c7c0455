// Stores the change log in the target, one piece for each flush.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cluster/backup/steps.h"
#include "core/cluster/control/past.h"
#include "core/cluster/control/schema_definitions.h"
#include "core/cluster/control/shard_control.h"
#include "core/cluster/control/standing_hold.h"
#include "core/shard/live_side.h"
#include "core/shard/meta_past.h"

namespace graphdb::cluster::backup {
namespace {

// Each advance leaves a range deletion in every engine, so it is not done after every piece.
constexpr uint64_t kAdvanceAtBudgetPercent = 5;
constexpr Threshold kPiecesPerAdvance{"backup-advance-pieces", 12};

using control::ClosedLog;
using control::Context;

Task<absl::Status> BeginChain(const Context& context, v1::MetaStateView meta) {
  const std::string token = meta.backup().token();
  const std::string history = control::HistoryOf(meta).id;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::StandingHold hold, co_await control::TakeStandingHold(
                                                               context, v1::HOLD_BACKUP, history));
  const Edit record = [&](const v1::MetaStateView&, v1::BackupState* state) {
    if (!state->running() || state->has_hold() || state->token() != token) return absl::OkStatus();
    *state->mutable_hold() = hold;
    state->clear_waiting();
    state->clear_through();
    state->mutable_through()->set_timestamp(hold.begin());
    return absl::OkStatus();
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await Update(context, meta, record));
  if (meta.backup().hold().id() == hold.id()) co_return absl::OkStatus();
  co_return co_await control::ReleaseStandingHold(context, hold);
}

// `meta` was read after `piece.to` was issued. A change that was still in the meta group's log
// then had not been acknowledged, and counts from the start of the next piece.
absl::Status AddCatalogs(const Context& context, const v1::MetaStateView& meta, const Piece& piece,
                         v1::BackupPiece* manifest) {
  for (uint64_t i = meta.past().first_catalog(); i < meta.past().next_catalog(); ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(const v1::CatalogVersion version,
                             shard::ReadCatalogVersion(context.env.kv, i));
    if (version.timestamp() > piece.to.value()) break;
    if (version.timestamp() <= piece.from.value()) manifest->clear_catalogs();
    v1::Schema schema;
    *schema.mutable_indexes() = version.indexes();
    v1::BackupCatalog& catalog = *manifest->add_catalogs();
    catalog.set_timestamp(version.timestamp());
    *catalog.mutable_indexes() = schema::InForce(schema);
    *catalog.mutable_users() = version.users();
  }
  return absl::OkStatus();
}

// The records are stored as they are. A restore skips those outside the piece's range.
Task<absl::Status> WritePiece(const Context& context, v1::StandingHold hold, ClosedLog log,
                              const Piece& piece, v1::BackupPiece manifest, PieceWriter* writer) {
  for (size_t shard = 0; shard < log.ranges.size(); ++shard) {
    v1::ReadChanges& range = log.ranges[shard];
    range.set_above(piece.from.value());
    while (range.first() < range.end()) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(
          const std::string page,
          co_await control::ReadChangePage(context, ShardId(static_cast<uint16_t>(shard)), &range));
      writer->data()->append(page);
      GRAPHDB_CO_RETURN_IF_ERROR(co_await writer->Flush());
      if (!IsInCharge(context, hold)) co_return absl::CancelledError("");
    }
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  GRAPHDB_CO_RETURN_IF_ERROR(control::CheckHistoryOf(hold, meta));
  // After another leader's checkpoint, the earlier versions of the catalog may be gone.
  if (meta.backup().hold().id() != hold.id() || !meta.backup().running() ||
      meta.backup().through().timestamp() != piece.from.value()) {
    co_return absl::CancelledError("");
  }
  GRAPHDB_CO_RETURN_IF_ERROR(AddCatalogs(context, meta, piece, &manifest));
  manifest.set_id_bound(meta.id_bound());
  co_return co_await writer->Finish(std::move(manifest));
}

Task<absl::Status> ShipPiece(const Context& context, v1::MetaStateView meta, StoreRef store,
                             ClosedLog log, const Progress& progress) {
  const v1::StandingHold hold = meta.backup().hold();
  const Timestamp from(meta.backup().through().timestamp());
  if (from < log.changes_above) co_return absl::CancelledError("");  // `meta` is out of date
  uint64_t clock_ms = 0;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto marks,
                              co_await ReadMarks(context, from, log.at, &clock_ms));
  const Piece piece{hold.history(), Timestamp(hold.begin()), false, from,
                    log.at,         marks.back().unix_ms};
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
    *state->mutable_through() = piece.End();
    state->set_full_bytes(progress.full_bytes);
    UpdateNewest(state);
    return absl::OkStatus();
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await Update(context, meta, checkpoint));
  if (log.budget_used_percent < kAdvanceAtBudgetPercent &&
      StreamSeed(piece.to.value(), "backup.advance", 0) % kPiecesPerAdvance() != 0) {
    co_return absl::OkStatus();
  }
  co_return co_await control::AdvanceHold(context, hold, log, piece.to);
}

Task<absl::StatusOr<StoreRef>> OpenTarget(const Context& context, const v1::BackupState& state) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(StoreRef store, OpenStore(context, state.settings().url()));
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadMarker(store, state.token()));
  co_return store;
}

// Whether a live migration has taken the clients away, now or at any time after `since`.
Task<absl::StatusOr<bool>> HasFollowed(const Context& context, Timestamp since) {
  const v1::ShardControl nothing;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies shards,
                              co_await control::ControlAll(context, nothing));
  co_return absl::c_any_of(shards, [since](const v1::ShardControlReply& one) {
    return !shard::ServesClients(one.live().role().mode()) ||
           one.live().serves_from() > since.value();
  });
}

// The note makes a restore warn that the data of the migration is not in this backup.
Task<absl::Status> WaitForCutover(const Context& context, v1::MetaStateView meta, StoreRef store) {
  const v1::BackupState& before = meta.backup();
  if (before.waiting()) co_return absl::OkStatus();
  if (before.has_through()) {
    const Timestamp through(before.through().timestamp());
    auto put = store->Put(MovedNoteName(control::HistoryOf(meta).id, through), EncodeObject(""));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await put);
  }
  const Edit wait = [&](const v1::MetaStateView&, v1::BackupState* state) {
    if (!state->running() || state->has_hold()) return absl::OkStatus();
    state->set_waiting(true);
    state->clear_full_problem();
    return absl::OkStatus();
  };
  GRAPHDB_CO_RETURN_IF_ERROR((co_await Update(context, meta, wait)).status());
  context.env.log.Log(env::LogLevel::kInfo, "backup",
                      "the backup waits until this database is the primary of its live migration");
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::StatusOr<bool>> WaitIfFollower(const Context& context, v1::MetaStateView meta,
                                          StoreRef store) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const bool follows, co_await HasFollowed(context, kMaxTimestamp));
  if (follows) GRAPHDB_CO_RETURN_IF_ERROR(co_await WaitForCutover(context, std::move(meta), store));
  co_return follows;
}

Task<absl::Status> ShipLog(const Context& context, const Progress& progress) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  const v1::BackupState& state = meta.backup();
  if (!state.running()) co_return (co_await DropHold(context, meta, std::string())).status();
  const absl::StatusOr<StoreRef> store = co_await OpenTarget(context, state);
  if (!state.has_hold()) {
    GRAPHDB_CO_RETURN_IF_ERROR(store.status());
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool waits, co_await WaitIfFollower(context, meta, *store));
    if (waits) co_return absl::OkStatus();
    co_return co_await BeginChain(context, meta);
  }
  // Also while the target is down, so that a lost hold is noticed and a new one does not expire.
  absl::StatusOr<ClosedLog> log = ClosedLog();
  if (absl::Status same = control::CheckHistoryOf(state.hold(), meta); same.ok()) {
    log = co_await control::CloseLog(context, state.hold());
  } else {
    log = std::move(same);
  }
  if (absl::IsDataLoss(log.status())) {
    // A follower has no writes of its own, so its backup misses none.
    const Timestamp through(state.through().timestamp());
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool follows, co_await HasFollowed(context, through));
    const std::string gap = follows ? "" : std::string(log.status().message());
    co_return (co_await DropHold(context, meta, gap)).status();
  }
  GRAPHDB_CO_RETURN_IF_ERROR(log.status());
  if (log->expires) {
    const Timestamp through(state.through().timestamp());
    GRAPHDB_CO_RETURN_IF_ERROR(co_await control::AdvanceHold(context, state.hold(), *log, through));
  }
  GRAPHDB_CO_RETURN_IF_ERROR(store.status());
  co_return co_await ShipPiece(context, meta, *store, *log, progress);
}

}  // namespace graphdb::cluster::backup
