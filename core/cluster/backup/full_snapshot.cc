// Begins, continues and abandons full snapshots, and records the finished ones.
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/cluster/backup/full_run.h"
#include "core/cluster/backup/notes.h"
#include "core/cluster/backup/steps.h"
#include "core/cluster/control/hold.h"
#include "core/cluster/control/past.h"
#include "core/cluster/control/shard_control.h"
#include "core/shard/cluster_version.h"
#include "core/shard/hold_table.h"

namespace graphdb::cluster::backup {
namespace {

// Beyond it, every other one is forgotten. That only delays pruning.
constexpr int kFullsRememberedMax = 128;

using control::Context;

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

uint64_t RunningAt(const v1::BackupState& state) {
  return state.running_full().full().moment().timestamp();
}

bool IsWorthContinuing(const v1::BackupState& state) {
  const v1::RunningFull& run = state.running_full();
  const uint64_t last = state.fulls().empty() ? 0 : state.fulls().rbegin()->moment().timestamp();
  return state.running() && state.hold().id() == run.backup_hold() && !run.abandoned() &&
         RunningAt(state) > last && RunningAt(state) >= state.usable_from();
}

// After other errors, the same snapshot would fail again, or its parts take room that the log
// needs. No other snapshot can replace the one at a switch, so it outlasts any error of the target.
bool IsInterruption(const v1::RunningFull& run, const absl::Status& status) {
  if (run.has_catalog()) return !absl::IsAborted(status) && !absl::IsDataLoss(status);
  return absl::IsUnavailable(status) || absl::IsCancelled(status) ||
         absl::IsDeadlineExceeded(status);
}

// What cannot be removed is left to pruning. One more part than recorded may have been stored.
Task<absl::Status> RemoveParts(const Context& context, v1::MetaStateView meta,
                               v1::RunningFull run) {
  GRAPHDB_CHECK_SIM(run.abandoned() && !run.finishing()) << "the parts may have a manifest";
  GRAPHDB_CO_ASSIGN_OR_RETURN(const StoreRef store,
                              OpenStore(context, meta.backup().settings().url()));
  // A copy inherits the record of a snapshot that its original may have finished since.
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::BackupClaim claim,
                              co_await CheckClaim(context, meta, store));
  if (IsClaimedElsewhere(context, claim)) co_return absl::OkStatus();
  const Piece piece = PieceOfRun(run);
  for (uint32_t part = 1; part <= run.full().parts() + 1; ++part) {
    auto removed = store->Remove(piece.ObjectName(part));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await removed);
  }
  co_return absl::OkStatus();
}

// The mark comes first, so that no node writes the manifest of parts that are being removed (B2).
Task<absl::Status> Abandon(const Context& context, uint64_t at) {
  const Edit mark = [at](const v1::MetaStateView&, v1::BackupState* state) {
    if (RunningAt(*state) != at) return absl::OkStatus();
    v1::RunningFull& run = *state->mutable_running_full();
    if (!run.abandoned() && run.has_catalog() && run.backup_hold() == state->hold().id() &&
        state->running()) {
      RecordNote(MakeNote(v1::BackupNote::BEGINS_LATE, run.full().history(), Timestamp(at)), state);
    }
    run.set_abandoned(true);
    return absl::OkStatus();
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::MetaStateView meta, co_await context.MetaState());
  GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await Update(context, meta, mark));
  if (RunningAt(meta.backup()) != at) co_return absl::OkStatus();
  GRAPHDB_COVER("backup.full_abandoned");
  const v1::RunningFull run = meta.backup().running_full();
  if (!run.versions_hold().empty()) {
    control::Hold::Adopt(context, run.versions_hold())->ReleaseInBackground();
  }
  // A recovery may have lost the record that it was finishing.
  if (!run.finishing() && run.full().history() == control::HistoryOf(meta).id) {
    (void)co_await RemoveParts(context, meta, run);
  }
  const Edit forget = [at](const v1::MetaStateView&, v1::BackupState* state) {
    if (RunningAt(*state) == at) state->clear_running_full();
    return absl::OkStatus();
  };
  co_return (co_await Update(context, meta, forget)).status();
}

// Makes the snapshot at a switch the running one.
Task<absl::StatusOr<v1::MetaStateView>> BeginFirstFull(const Context& context,
                                                       v1::MetaStateView meta) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await context.router.GetTimestamp());
  uint64_t clock_ms = 0;
  GRAPHDB_CO_RETURN_IF_ERROR((co_await ReadMarks(context, now, now, &clock_ms)).status());
  const std::string hold = meta.backup().hold().id();
  const Edit begin = [&](const v1::MetaStateView&, v1::BackupState* state) {
    if (state->has_running_full() || state->first_full().backup_hold() != hold) {
      return absl::OkStatus();
    }
    *state->mutable_running_full() = state->first_full();
    state->mutable_running_full()->mutable_full()->set_clock_ms(clock_ms);
    state->clear_first_full();
    return absl::OkStatus();
  };
  co_return co_await Update(context, std::move(meta), begin);
}

// Whether a switch has ended the chain. Its database may be the primary again by now, but a new
// snapshot would then belong to a later chain.
Task<absl::StatusOr<bool>> HasChainEnded(const Context& context, v1::MetaStateView meta) {
  if (!shard::FeaturesOf(meta).backup_switch) co_return false;
  const v1::ShardControl nothing;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies shards,
                              co_await control::ControlAll(context, nothing));
  bool ended = false;
  for (const v1::ShardControlReply& one : shards) {
    const auto hold = absl::c_find_if(one.holds(), [&meta](const v1::ShardHold& held) {
      return held.id() == meta.backup().hold().id();
    });
    if (hold == one.holds().end()) co_return absl::CancelledError("");
    ended = ended || shard::EndsAtSwitch(*hold);
  }
  co_return ended;
}

Task<absl::StatusOr<v1::RunningFull>> PlanRun(const Context& context, v1::BackupState state,
                                              StoreRef store) {
  if (state.running_full().full().parts() > 0) co_return state.running_full();
  // The marker then has the newest key, so that older keys can be retired in time.
  if (store->encrypts()) GRAPHDB_CO_RETURN_IF_ERROR(co_await WriteMarker(store, state.token()));
  if (state.has_running_full()) co_return state.running_full();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp at, co_await context.router.GetTimestamp());
  uint64_t clock_ms = 0;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto marks, co_await ReadMarks(context, at, at, &clock_ms));
  v1::RunningFull run;
  run.set_backup_hold(state.hold().id());
  run.set_part_bytes(context.options.history.backup_part_bytes);
  v1::FullBackup& full = *run.mutable_full();
  full.set_history(state.hold().history());
  full.mutable_moment()->set_timestamp(at.value());
  full.mutable_moment()->set_unix_ms(marks.back().unix_ms);
  full.set_clock_ms(clock_ms);
  full.set_chain(state.hold().begin());
  co_return run;
}

Task<absl::Status> RecordFinished(const Context& context, v1::MetaStateView meta,
                                  v1::RunningFull run) {
  GRAPHDB_COVER("backup.full_stored");
  const Edit record = [&](const v1::MetaStateView&, v1::BackupState* next) {
    if (next->hold().id() == run.backup_hold()) Remember(run.full(), next);
    if (RunningAt(*next) == run.full().moment().timestamp()) next->clear_running_full();
    return absl::OkStatus();
  };
  co_return (co_await Update(context, std::move(meta), record)).status();
}

}  // namespace

bool IsFullSnapshotDue(const v1::MetaStateView& meta) {
  const v1::BackupState& state = meta.backup();
  if (state.has_running_full() || state.has_first_full()) return true;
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
  if (state.has_first_full() && !state.has_running_full()) {
    co_return (co_await BeginFirstFull(context, meta)).status();
  }
  if (state.has_running_full() && !IsWorthContinuing(state)) {
    co_return co_await Abandon(context, RunningAt(state));
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const StoreRef store, co_await progress->claim.Open(meta));
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::RunningFull planned, co_await PlanRun(context, state, store));
  if (!state.has_running_full() && shard::FeaturesOf(meta).backup_claims) {
    planned.set_writer(progress->claim.writer());
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const bool ended, co_await HasChainEnded(context, meta));
  if (ended && !state.has_running_full()) co_return absl::CancelledError("");
  FullRun run(context, meta, planned, store, progress);
  if (ended) run.ReadInAnyRole();
  absl::Status status = co_await run.Write();
  progress->full_bytes = 0;
  if (status.ok()) {
    planned.mutable_full()->set_parts(run.writer().parts());
    status = co_await RecordFinished(context, meta, planned);
  }
  if (!status.ok() && run.may_be_recorded() && IsInterruption(planned, status)) {
    run.LeaveVersions();
    co_return status;
  }
  run.ReleaseVersions();
  if (status.ok()) co_return status;
  if (run.may_be_recorded()) {
    (void)co_await Abandon(context, planned.full().moment().timestamp());
  } else {
    (void)co_await run.writer().Discard();
  }
  co_return status;
}

}  // namespace graphdb::cluster::backup
