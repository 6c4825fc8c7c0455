#include "core/cluster/backup/commands.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/status_macros.h"
#include "core/cluster/backup/chains.h"
#include "core/cluster/backup/claim.h"
#include "core/cluster/backup/inspection.h"
#include "core/cluster/backup/state.h"
#include "core/cluster/backup/steps.h"
#include "core/cluster/backup/switch_holds.h"
#include "core/cluster/backup/target_check.h"
#include "core/cluster/control/past.h"

namespace graphdb::cluster::backup {
namespace {

constexpr uint64_t kDayMs = 86'400'000;
constexpr uint64_t kPeriodMsMax = 3650 * kDayMs;
constexpr uint64_t kFlushMsMax = 3'600'000;
constexpr size_t kUrlBytesMax = 512;
constexpr Duration kProbeWithin = Duration::Seconds(15);
constexpr Duration kCheckWithin = Duration::Seconds(3);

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

// What the nodes have found out about a target.
struct Probed {
  std::string token;  // of the marker
  MissingRights own;
  std::vector<std::string> warnings;  // of all nodes
};

void AddWarnings(const MissingRights& rights, std::vector<std::string>* warnings) {
  if (!rights.list.empty()) warnings->push_back(rights.list);
  if (!rights.remove.empty()) warnings->push_back(rights.remove);
}

Task<absl::StatusOr<MissingRights>> ProbeAsPeer(const Context& context, v1::ProbeTarget probe) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const StoreRef store, OpenStore(context, probe.url()));
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadMarker(store, probe.token()));
  co_return co_await ProbeRights(context, store);
}

// A node that is down is not asked. It checks the marker before it ever writes.
Task<absl::Status> ProbeAll(const Context& context, StoreRef store, std::string url,
                            Probed* probed) {
  v1::NodeRequest request;
  request.mutable_probe_target()->set_url(url);
  request.mutable_probe_target()->set_token(probed->token);
  const std::vector<NodeId> nodes = OtherPeers(context.options);
  // A second probe on this node could write the same name at the same time.
  std::vector<Completion<control::NodeAnswer>> answers =
      context.AskAll(request, kProbeWithin, /*except=*/context.options.self);
  const absl::StatusOr<MissingRights> own = co_await ProbeRights(context, store);
  if (!own.ok()) co_return TargetError(url, context.identity.node, own.status().message());
  probed->own = *own;
  AddWarnings(*own, &probed->warnings);
  for (const NodeId node : nodes) {
    if (!context.router.Hears(node)) continue;
    const control::NodeAnswer answer = co_await answers[node.value()];
    if (!answer.ok()) continue;
    if (!answer->answer().empty())
      co_return TargetError(url, context.NodeName(node), answer->answer());
    for (const std::string& warning : answer->warnings()) probed->warnings.push_back(warning);
  }
  co_return absl::OkStatus();
}

// The token is the old one if the target still has that marker.
Task<absl::StatusOr<Probed>> MarkTarget(const Context& context, const v1::BackupState& state,
                                        StoreRef store, std::string url) {
  Probed probed;
  std::string& token = probed.token = state.token();
  absl::Status status = absl::NotFoundError("");
  if (state.settings().url() == url) status = co_await ReadMarker(store, token);
  const bool anew = absl::IsNotFound(status);
  if (anew) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await context.router.GetTimestamp());
    token = absl::StrFormat("%016x", context.env.random.Stream("backup.token", now.value()).Next());
  }
  if (anew || (status.ok() && store->encrypts())) status = co_await WriteMarker(store, token);
  if (!status.ok()) co_return TargetError(url, context.identity.node, status.message());
  status = co_await ProbeAll(context, store, url, &probed);
  if (status.ok()) co_return probed;
  if (anew) {
    auto removed = store->Remove(MarkerName(token));
    (void)co_await removed;
  }
  co_return status;
}

// `warnings` receives those of all nodes; the state keeps only one node's.
Task<absl::StatusOr<v1::MetaStateView>> Start(const Context& context, v1::MetaStateView meta,
                                              v1::StartBackup given,
                                              std::vector<std::string>* warnings) {
  const v1::BackupState before = meta.backup();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::StartBackup settings, Complete(given, before));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const StoreRef store, OpenStore(context, settings.url()));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Probed probed,
                              co_await MarkTarget(context, before, store, settings.url()));
  const std::string& token = probed.token;
  if (token == before.token()) {
    GRAPHDB_CO_RETURN_IF_ERROR((co_await CheckClaim(context, meta, store)).status());
  }
  *warnings = probed.warnings;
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
    state->clear_marker_missing();
    state->set_list_warning(probed.own.list);
    state->set_remove_warning(probed.own.remove);
    return absl::OkStatus();
  };
  if (!before.running() || before.token() != token) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await DropHold(context, meta));
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await Update(context, meta, start));
  // What these two checks cannot finish is left to the periodic ones.
  if (!meta.backup().has_hold()) (void)co_await WaitIfFollower(context, meta, store);
  if (!meta.backup().fulls().empty()) {
    CheckOptions check;
    check.until = context.env.clock.Monotonic() + kCheckWithin;
    (void)co_await CheckTarget(context, std::move(check));
  }
  co_return co_await context.MetaState();
}

Task<absl::StatusOr<v1::MetaStateView>> Stop(const Context& context, v1::MetaStateView meta) {
  const Edit stop = [](const v1::MetaStateView&, v1::BackupState* state) {
    state->set_running(false);
    state->clear_log_problem();
    state->clear_full_problem();
    state->clear_prune_problem();
    state->clear_waiting();
    return absl::OkStatus();
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await Update(context, meta, stop));
  GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await DropHold(context, meta));
  (void)co_await ReleaseSwitchHolds(context, meta);  // they also expire
  co_return meta;
}

Task<absl::StatusOr<v1::MetaStateView>> AskForFull(const Context& context, v1::MetaStateView meta) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await context.router.GetTimestamp());
  const Edit ask = [now](const v1::MetaStateView&, v1::BackupState* state) {
    if (!state->running()) {
      return absl::FailedPreconditionError("no backup is running; see `graphdb-cli backup start`");
    }
    state->set_full_wanted(std::max(state->full_wanted(), now.value()));
    return absl::OkStatus();
  };
  co_return co_await Update(context, std::move(meta), ask);
}

}  // namespace

Task<v1::NodeResponse> Probe(const Context& context, v1::ProbeTarget probe) {
  const absl::StatusOr<MissingRights> rights = co_await ProbeAsPeer(context, std::move(probe));
  v1::NodeResponse response;
  response.set_answer(std::string(rights.status().message()));
  std::vector<std::string> warnings;
  if (rights.ok()) AddWarnings(*rights, &warnings);
  response.mutable_warnings()->Assign(warnings.begin(), warnings.end());
  co_return response;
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
  if (request.has_forget()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(*response.mutable_admin()->mutable_backup_inventory(),
                                co_await Forget(job, meta));
    co_return response;
  }
  std::vector<std::string> warnings;
  if (request.has_start()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await Start(context, meta, request.start(), &warnings));
  } else if (request.has_now()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await AskForFull(context, meta));
  } else if (request.has_stop()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await Stop(context, meta));
  } else if (!request.has_status()) {
    co_return absl::InvalidArgumentError("this server does not know the backup request");
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp present, co_await context.router.GetTimestamp());
  v1::BackupStatus& status = *response.mutable_admin()->mutable_backup();
  status = StatusOf(meta, context.env.clock.WallUnixMilliseconds());
  status.set_present(present.value());
  for (const std::string& warning : warnings) {
    if (!absl::c_linear_search(status.warnings(), warning)) status.add_warnings(warning);
  }
  co_return response;
}

}  // namespace graphdb::cluster::backup
