#include "core/cluster/backup/commands.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/status_macros.h"
#include "core/cluster/backup/inventory.h"
#include "core/cluster/backup/state.h"
#include "core/cluster/control/past.h"

namespace graphdb::cluster::backup {
namespace {

constexpr uint64_t kDayMs = 86'400'000;
constexpr uint64_t kPeriodMsMax = 3650 * kDayMs;
constexpr uint64_t kFlushMsMax = 3'600'000;
constexpr size_t kUrlBytesMax = 512;
constexpr Duration kProbeWithin = Duration::Seconds(15);
constexpr Duration kReportEvery = Duration::Seconds(1);

using control::Context;

// A request that names a target which does not work has to be corrected, not repeated.
absl::Status TargetError(absl::string_view url, absl::string_view node, absl::string_view why) {
  return absl::FailedPreconditionError(
      absl::StrCat(node, " cannot use ", url, ": ", why, "; nothing was changed"));
}

absl::StatusOr<v1::StartBackup> Complete(const v1::StartBackup& given,
                                         const v1::BackupState& state) {
  if (given.url().size() > kUrlBytesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("backup.url_bytes_max: the URL has more than ", kUrlBytesMax, " bytes"));
  }
  if (state.running() && state.settings().url() != given.url()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "a backup to ", state.settings().url(), " is running; end it with `backup stop` first"));
  }
  v1::StartBackup settings = state.settings();
  if (!state.running()) {
    settings.set_full_every_ms(kDayMs);
    settings.set_keep_ms(7 * kDayMs);
    settings.set_flush_every_ms(5000);
  }
  settings.MergeFrom(given);
  settings.DiscardUnknownFields();
  settings.set_url(given.url());
  for (const uint64_t period_ms : {settings.full_every_ms(), settings.keep_ms()}) {
    if (period_ms >= 1000 && period_ms <= kPeriodMsMax) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("--full-every and --keep: got ", period_ms, " ms, expected 1 s to 3650 days"));
  }
  if (settings.flush_every_ms() < 250 || settings.flush_every_ms() > kFlushMsMax) {
    return absl::InvalidArgumentError(absl::StrCat("--flush-every: got ", settings.flush_every_ms(),
                                                   " ms, expected 250 ms to 1 hour"));
  }
  return settings;
}

// A node that is down is not asked. It checks the marker before it ever writes.
Task<absl::Status> ProbeAll(const Context& context, std::string url, std::string token) {
  v1::NodeRequest request;
  request.mutable_probe_target()->set_url(url);
  request.mutable_probe_target()->set_token(std::move(token));
  const std::vector<NodeId> nodes = OtherPeers(context.options);
  std::vector<Completion<control::NodeAnswer>> answers = context.AskAll(request, kProbeWithin);
  for (const NodeId node : nodes) {
    if (!context.router.Hears(node)) continue;
    const control::NodeAnswer answer = co_await answers[node.value()];
    if (answer.ok() && !answer->answer().empty()) {
      co_return TargetError(url, context.NodeName(node), answer->answer());
    }
  }
  co_return absl::OkStatus();
}

// Returns the token of the marker, which is the old one if the target still has that.
Task<absl::StatusOr<std::string>> MarkTarget(const Context& context, const v1::BackupState& state,
                                             StoreRef store, std::string url) {
  std::string token = state.token();
  absl::Status status = absl::NotFoundError("");
  if (state.settings().url() == url) status = co_await ReadMarker(store, token);
  const bool anew = absl::IsNotFound(status);
  if (anew) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await context.router.GetTimestamp());
    token = absl::StrFormat("%016x", context.env.random.Stream("backup.token", now.value()).Next());
  }
  if (anew || status.ok()) status = co_await WriteMarker(store, token);
  if (!status.ok()) co_return TargetError(url, context.identity.node, status.message());
  status = co_await ProbeAll(context, url, token);
  if (status.ok()) co_return token;
  if (anew) {
    auto removed = store->Remove(MarkerName(token));
    (void)co_await removed;
  }
  co_return status;
}

Task<absl::StatusOr<v1::MetaStateView>> Start(const Context& context, v1::MetaStateView meta,
                                              v1::StartBackup given) {
  const v1::BackupState before = meta.backup();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::StartBackup settings, Complete(given, before));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const StoreRef store, OpenStore(context, settings.url()));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::string token,
                              co_await MarkTarget(context, before, store, settings.url()));
  const int64_t now_ms = context.env.clock.WallUnixMilliseconds();
  const Edit start = [&](const v1::MetaStateView&, v1::BackupState* state) {
    const bool continues = state->running() && state->token() == token;
    if (!continues && (state->has_hold() || state->token() != before.token())) {
      // The old chain cannot go on in another target, nor without the catalogs of a pause.
      return absl::UnavailableError("the backup has changed meanwhile; try again");
    }
    if (state->token() != token) {
      const uint64_t revision = state->revision();
      state->Clear();
      state->set_revision(revision);
    }
    if (!continues) state->set_started_unix_ms(now_ms);
    state->set_running(true);
    state->set_token(token);
    state->set_encrypted(store->encrypts());
    *state->mutable_settings() = settings;
    return absl::OkStatus();
  };
  if (!before.running() || before.token() != token) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await DropHold(context, meta, std::string()));
  }
  co_return co_await Update(context, meta, start);
}

Task<absl::StatusOr<v1::MetaStateView>> Stop(const Context& context, v1::MetaStateView meta) {
  const Edit stop = [](const v1::MetaStateView&, v1::BackupState* state) {
    state->set_running(false);
    state->clear_log_problem();
    state->clear_full_problem();
    state->clear_prune_problem();
    return absl::OkStatus();
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await Update(context, meta, stop));
  co_return co_await DropHold(context, meta, std::string());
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
  if (!inventory.ok()) {
    if (absl::IsDeadlineExceeded(inventory.status())) co_return inventory;
    co_return absl::FailedPreconditionError(
        absl::StrCat("cannot read ", url, ": ", inventory.status().message()));
  }
  // What has expired since the listing began may have been pruned.
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView after, co_await context.MetaState());
  const v1::FullBackup* const horizon = HorizonOf(after);
  auto& fulls = *meta.mutable_backup()->mutable_fulls();
  while (horizon != nullptr && !fulls.empty() &&
         fulls[0].moment().timestamp() < horizon->moment().timestamp()) {
    fulls.DeleteSubrange(0, 1);
  }
  CheckAgainstState(meta, &*inventory);
  co_return inventory;
}

}  // namespace

Task<absl::Status> Probe(const Context& context, v1::ProbeTarget probe) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const StoreRef store, OpenStore(context, probe.url()));
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadMarker(store, probe.token()));
  co_return co_await WriteMarker(store, probe.token());
}

control::JobResult RunCommand(control::JobRef job) {
  const Context& context = job->context;
  const v1::BackupRequest& request = job->request.backup();
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::MetaStateView meta, co_await control::AwaitOperationsVersion(
                                                          context, "continuous backup"));
  v1::ClientResponse response;
  if (request.has_list() || request.has_verify()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(*response.mutable_admin()->mutable_backup_inventory(),
                                co_await Inspect(job, meta));
    co_return response;
  }
  if (request.has_start()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await Start(context, meta, request.start()));
  } else if (request.has_stop()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await Stop(context, meta));
  } else if (!request.has_status()) {
    co_return absl::InvalidArgumentError("this server does not know the backup request");
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp present, co_await context.router.GetTimestamp());
  v1::BackupStatus& status = *response.mutable_admin()->mutable_backup();
  status = StatusOf(meta, context.env.clock.WallUnixMilliseconds());
  status.set_present(present.value());
  co_return response;
}

}  // namespace graphdb::cluster::backup
