#include "core/cluster/backup/inspection.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/cluster/api/moment.h"
#include "core/cluster/backup/inventory.h"
#include "core/cluster/backup/listing.h"
#include "core/cluster/backup/notes.h"
#include "core/cluster/backup/state.h"
#include "core/cluster/backup/target_check.h"
#include "core/cluster/control/past.h"

namespace graphdb::cluster::backup {
namespace {

constexpr Duration kReportEvery = Duration::Seconds(1);
// Twice the longest time between the pieces of a running backup.
constexpr int64_t kInUseWithinMs = 7'200'000;
constexpr size_t kRemovalsAtOnce = 8;

using control::Context;

// An outage of a server is no finding about the backup. A folder that is not there is one.
absl::Status CannotUse(const char* verb, const std::string& url, const absl::Status& error) {
  if (absl::IsDeadlineExceeded(error)) return error;
  const bool outage = absl::IsUnavailable(error) && !absl::StartsWith(url, "file:");
  return {outage ? absl::StatusCode::kUnavailable : absl::StatusCode::kFailedPrecondition,
          absl::StrCat("cannot ", verb, " ", url, ": ", error.message())};
}

Task<absl::Status> ReportProgress(control::JobRef job, Instant* reported,
                                  const v1::BackupInventory& inventory) {
  const Instant now = job->context.env.clock.Monotonic();
  if (now - *reported >= kReportEvery) {
    *reported = now;
    v1::ClientResponse part;
    v1::BackupInventory& counts = *part.mutable_admin()->mutable_backup_inventory();
    counts.set_pieces(inventory.pieces());
    counts.set_pieces_verified(inventory.pieces_verified());
    job->caller.reply(std::move(part));
  }
  co_return co_await job->WaitForCaller();
}

// Only the cluster knows whether the newest pieces, or the oldest, have been removed.
void CheckAgainstState(const v1::MetaStateView& meta, v1::BackupInventory* inventory) {
  const v1::BackupState& state = meta.backup();
  for (const v1::FullBackup& full : state.fulls()) {
    const uint64_t at = full.moment().timestamp();
    const auto is_it = [at](const v1::BackupSnapshot& one) {
      return one.moment().timestamp() == at;
    };
    if (absl::c_any_of(inventory->snapshots(), is_it)) continue;
    AddProblem(absl::StrCat("the full snapshot of timestamp ", at, " is missing"), inventory);
  }
  const auto has_newest = [&state](const v1::BackupRange& range) {
    return range.history() == state.fulls().rbegin()->history() &&
           range.last().timestamp() >= state.newest().timestamp();
  };
  if (state.fulls().empty() || absl::c_any_of(inventory->ranges(), has_newest)) return;
  AddProblem(absl::StrCat("the log up to timestamp ", state.newest().timestamp(),
                          " was stored, but part of it is missing"),
             inventory);
}

// `outcome` tells a failure of the cluster from one of the target.
Task<absl::Status> Refresh(const Context& context, v1::MetaStateView* meta, absl::Status* outcome) {
  absl::StatusOr<v1::MetaStateView> fresh = co_await context.MetaState();
  *outcome = fresh.status();
  if (fresh.ok()) *meta = *std::move(fresh);
  co_return *outcome;
}

absl::Status CheckMayForget(const v1::MetaStateView& meta, const std::string& history) {
  if (!IsHistoryId(history)) {
    return absl::InvalidArgumentError(
        "--history: expected 32 hexadecimal digits, as `backup list` shows them");
  }
  const v1::BackupState& state = meta.backup();
  const auto is_own = [&history](const v1::FullBackup& full) { return full.history() == history; };
  if (history == control::HistoryOf(meta).id || absl::c_any_of(state.fulls(), is_own)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "history ", history, " belongs to this backup, which prunes it by itself; see --keep"));
  }
  if (state.running() && HasBase(state) && !state.marker_missing()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "this database has no backup that could take the place of that history; run `backup start` "
      "and `backup status --wait-current` first");
}

// Another database may share the target.
absl::Status CheckNotInUse(const v1::BackupInventory& found, int64_t started_ms, int64_t now_ms) {
  for (const v1::BackupRange& range : found.ranges()) {
    const int64_t written_ms = range.last().unix_ms();
    if (written_ms < std::max(started_ms, now_ms - kInUseWithinMs)) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "history ", range.history(), " was written to at ", MomentTimeText(written_ms),
        ", so another database may be using it; stop its backup, and try again two hours later"));
  }
  return absl::OkStatus();
}

// Objects that are not part of a backup stay.
Task<absl::Status> RemovePage(control::JobRef job, env::ObjectStore& store,
                              const Objects& objects) {
  const std::string claims = ClaimName(job->request.backup().forget().history(), "");
  for (size_t first = 0; first < objects.size(); first += kRemovalsAtOnce) {
    std::vector<Completion<absl::Status>> removals;
    for (size_t i = first; i < std::min(first + kRemovalsAtOnce, objects.size()); ++i) {
      const std::string& name = objects[i].name;
      GRAPHDB_CHECK_SIM(absl::StartsWith(name, job->request.backup().forget().history()))
          << name << " is of another history";
      const bool is_claim = absl::StartsWith(name, claims);
      if (ParseObjectName(name) || ParseNote(name) || is_claim)
        removals.push_back(store.Remove(name));
    }
    for (Completion<absl::Status>& removal : removals) GRAPHDB_CO_RETURN_IF_ERROR(co_await removal);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await job->WaitForCaller());
  }
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::StatusOr<v1::BackupInventory>> Inspect(control::JobRef job, v1::MetaStateView meta) {
  const Context& context = job->context;
  const std::string url = meta.backup().settings().url();
  if (url.empty()) {
    co_return absl::FailedPreconditionError(
        "this database has no backup; run `backup start`, or name a target with --from URL");
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const StoreRef store, OpenStore(context, url));
  Instant reported = context.env.clock.Monotonic();
  InventoryOptions options;
  options.verify = job->request.backup().has_verify();
  options.workers = context.env.workers;
  options.retry = RetryOnNode(context);
  CheckOptions check;
  options.on_fault = [&check](Fault fault) { check.faults.push_back(std::move(fault)); };
  // This node's replica of the meta group may not know yet what the leader is pruning.
  v1::MetaStateView now = meta;
  absl::Status refreshed;
  options.refresh = [&] { return Refresh(context, &now, &refreshed); };
  options.is_expired = [&now](const std::string& history, bool full, Timestamp to) {
    return now.backup().running() && IsExpired(now, history, full, to);
  };
  options.on_progress = [job, &reported](const v1::BackupInventory& inventory) {
    return ReportProgress(job, &reported, inventory);
  };
  absl::StatusOr<v1::BackupInventory> inventory = co_await TakeInventory(*store, options);
  GRAPHDB_CO_RETURN_IF_ERROR(refreshed);
  if (!inventory.ok()) co_return CannotUse("read", url, inventory.status());
  // What has expired since the listing began may have been pruned.
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView after, co_await context.MetaState());
  const v1::FullBackup* const horizon = HorizonOf(after);
  auto& fulls = *meta.mutable_backup()->mutable_fulls();
  while (horizon != nullptr && !fulls.empty() &&
         fulls[0].moment().timestamp() < horizon->moment().timestamp()) {
    fulls.DeleteSubrange(0, 1);
  }
  CheckAgainstState(meta, &*inventory);
  for (const std::string& hole : HolesOf(after)) AddHole(hole, &*inventory);
  if (options.verify && (inventory->problem_count() > 0 || after.backup().marker_missing())) {
    const absl::Status recorded = co_await CheckTarget(context, std::move(check));
    if (absl::IsUnavailable(recorded) || absl::IsDeadlineExceeded(recorded)) co_return recorded;
  }
  co_return inventory;
}

Task<absl::StatusOr<v1::BackupInventory>> Forget(control::JobRef job, v1::MetaStateView meta) {
  const Context& context = job->context;
  const v1::ForgetHistory& request = job->request.backup().forget();
  GRAPHDB_CO_RETURN_IF_ERROR(CheckMayForget(meta, request.history()));
  const std::string url = meta.backup().settings().url();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const StoreRef store, OpenStore(context, url));
  // The backup that is to remain must really be there.
  const absl::Status checked = co_await CheckTarget(context, CheckOptions());
  if (!checked.ok()) co_return CannotUse("read", url, checked);
  GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await context.MetaState());
  GRAPHDB_CO_RETURN_IF_ERROR(CheckMayForget(meta, request.history()));
  InventoryOptions options;
  options.retry = RetryOnNode(context);
  options.history = request.history();
  absl::StatusOr<v1::BackupInventory> found = co_await TakeInventory(*store, options);
  if (!found.ok()) co_return CannotUse("read", url, found.status());
  GRAPHDB_CO_RETURN_IF_ERROR(CheckNotInUse(*found, meta.backup().started_unix_ms(),
                                           context.env.clock.WallUnixMilliseconds()));
  if (!request.confirmed()) co_return found;
  const VisitPage remove = [&](const Objects& objects) { return RemovePage(job, *store, objects); };
  const absl::Status removed = co_await ForEachPage(*store, options.history, options.retry, remove);
  if (!removed.ok()) co_return CannotUse("delete from", url, removed);
  context.env.log.Log(env::LogLevel::kInfo, "backup",
                      absl::StrCat("removed history ", request.history(), " from the target"));
  co_return found;
}

}  // namespace graphdb::cluster::backup
