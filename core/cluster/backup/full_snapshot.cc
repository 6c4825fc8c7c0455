// Stores a full snapshot in the target. Its data is a snapshot file (docs/formats/snapshot.md).
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_format.h"
#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/cluster/backup/steps.h"
#include "core/cluster/control/hold.h"
#include "core/cluster/control/past.h"
#include "core/cluster/control/schema_definitions.h"
#include "core/cluster/control/snapshot_source.h"
#include "core/cluster/control/standing_hold.h"

namespace graphdb::cluster::backup {
namespace {

// Beyond it, every other one is forgotten. That only delays pruning.
constexpr int kFullsRememberedMax = 128;

using control::Context;

Task<absl::Status> WriteFile(const Context& context, const v1::MetaStateView& before, Timestamp at,
                             PieceWriter* writer, Progress* progress) {
  const v1::StandingHold& hold = before.backup().hold();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  if (meta.copy().phase() != v1::COPY_IDLE)
    co_return absl::UnavailableError("an import is running");
  GRAPHDB_CO_ASSIGN_OR_RETURN(shard::ShardMap map, shard::ShardMap::FromProto(meta.map()));
  SnapshotHeader header;
  header.cluster_id = context.identity.cluster_id;
  header.at = at;
  header.num_shards = context.options.num_shards;
  header.id_bound = meta.id_bound();
  header.snapshot_id = absl::StrFormat("%s%016x", hold.id().substr(0, 16), at.value());
  header.indexes = schema::InForceThroughout(before.schema(), meta.schema());
  header.history = control::HistoryOf(meta);
  header.users = control::UsersOf(meta);
  const std::unique_ptr<SnapshotFileWriter> file = context.options.make_snapshot_writer();
  GRAPHDB_CO_RETURN_IF_ERROR(file->Begin(header, writer->data()));
  control::SnapshotSource source(context, std::move(map), at);
  const control::SnapshotSource::Visit add = [&](const ElementVersion& element) {
    return file->Add(element, writer->data());
  };
  while (!source.done()) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await source.Next(add));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await writer->Flush());
    progress->full_bytes = writer->stored_bytes();
    if (!IsInCharge(context, hold)) co_return absl::CancelledError("");
  }
  GRAPHDB_CO_RETURN_IF_ERROR(file->Finish(writer->data()));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView after, co_await context.MetaState());
  GRAPHDB_CO_RETURN_IF_ERROR(control::CheckHistoryOf(hold, after));
  const v1::BackupPiece manifest;
  co_return co_await writer->Finish(manifest);
}

void Remember(const v1::FullBackup& full, v1::BackupState* state) {
  auto& fulls = *state->mutable_fulls();
  if (!fulls.empty() && fulls.rbegin()->moment().timestamp() >= full.moment().timestamp()) return;
  for (int i = fulls.size() >= kFullsRememberedMax ? fulls.size() - 2 : 0; i > 0; i -= 2) {
    if (fulls[i].history() == fulls[i - 1].history()) fulls.DeleteSubrange(i, 1);
  }
  *fulls.Add() = full;
  state->clear_full_bytes();
  UpdateNewest(state);
}

}  // namespace

bool IsFullSnapshotDue(const v1::MetaStateView& meta) {
  const v1::BackupState& state = meta.backup();
  if (!state.running() || !state.has_hold()) return false;
  if (!HasBase(state)) return true;
  const v1::FullBackup& last = *state.fulls().rbegin();
  return last.moment().timestamp() < state.full_wanted() ||
         last.clock_ms() + state.settings().full_every_ms() <= meta.past().clock_ms();
}

Task<absl::Status> ShipFullSnapshot(const Context& context, Progress* progress) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  if (!IsFullSnapshotDue(meta)) co_return absl::OkStatus();
  const v1::BackupState& state = meta.backup();
  const v1::StandingHold& hold = state.hold();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const StoreRef store, OpenStore(context, state.settings().url()));
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadMarker(store, state.token()));
  // The marker then has the newest key, so that older keys can be retired in time.
  if (store->encrypts()) GRAPHDB_CO_RETURN_IF_ERROR(co_await WriteMarker(store, state.token()));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp at, co_await context.router.GetTimestamp());
  uint64_t clock_ms = 0;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto marks, co_await ReadMarks(context, at, at, &clock_ms));
  const Piece piece{hold.history(),      Timestamp(hold.begin()), true, Timestamp(), at,
                    marks.back().unix_ms};
  const std::shared_ptr<control::Hold> versions = control::Hold::ForReader(context);
  versions->TakeIfSlow(at);
  PieceWriter writer(*store, context.env.workers, piece, WriterOptions(context, hold));
  const absl::Status written = co_await WriteFile(context, meta, at, &writer, progress);
  versions->ReleaseInBackground();
  progress->full_bytes = 0;
  if (!written.ok()) {
    (void)co_await writer.Discard();
    co_return written;
  }
  GRAPHDB_COVER("backup.full_stored");
  v1::FullBackup full;
  full.set_history(hold.history());
  *full.mutable_moment() = piece.End();
  full.set_clock_ms(clock_ms);
  full.set_chain(hold.begin());
  full.set_parts(writer.parts());
  const Edit record = [&](const v1::MetaStateView&, v1::BackupState* next) {
    if (next->hold().id() == hold.id()) Remember(full, next);
    return absl::OkStatus();
  };
  co_return (co_await Update(context, meta, record)).status();
}

}  // namespace graphdb::cluster::backup
