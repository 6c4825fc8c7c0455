#include "core/cluster/live/leave.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/check.h"
#include "core/cluster/control/switch_hold.h"
#include "core/cluster/live/side.h"
#include "core/cluster/live/side_indexes.h"
#include "core/cluster/live/state.h"
#include "core/shard/cluster_version.h"
#include "core/shard/live_side.h"

namespace graphdb::cluster::live {
namespace {

using control::ControlReplies;

bool HasLeft(const v1::ShardControlReply& shard) {
  return shard.live().role().abandoned() && shard.live().role().mode() == v1::LIVE_NONE;
}

absl::Status CheckMayLeave(const std::string& id, const v1::LiveRole& role,
                           const v1::LiveState& own, const ControlReplies& replies) {
  if (role.migration_id() != id) {
    return absl::FailedPreconditionError(
        role.mode() == v1::LIVE_NONE
            ? "this database is not part of a live migration"
            : absl::StrCat("this database is part of migration ", role.migration_id(), ", not ",
                           absl::CHexEscape(id.substr(0, 64)), "; nothing was changed"));
  }
  const bool is_arbiter = own.migration_id() == id;
  if (is_arbiter && own.phase() != v1::MIGRATION_ABORTED) {
    return absl::FailedPreconditionError(
        "this cluster is the arbiter of the migration, so the arbiter is not lost; use "
        "`graphdb-cli migrate` commands");
  }
  if (!is_arbiter && !role.abandoned() && FollowedThrough(replies) == uint64_t{0}) {
    return absl::FailedPreconditionError(
        "this database was being repaired and has no complete graph; restore it from a backup");
  }
  return absl::OkStatus();
}

// A follower may have parts of transactions above `through`.
Task<absl::Status> UndoCopies(control::JobRef job, ControlReplies replies, uint64_t through) {
  const Context& context = job->context;
  for (size_t shard = 0; shard < replies.size(); ++shard) {
    const v1::LiveRole& role = replies[shard].live().role();
    if (role.mode() != v1::LIVE_FOLLOWER) continue;
    control::ShardControls undo(1);
    undo[0].first = ShardId(static_cast<uint16_t>(shard));
    v1::UndoCopy* const page = undo[0].second.mutable_undo_copy();
    page->set_epoch(role.epoch());
    page->set_above(through);
    page->set_entries_max(context.options.tuning.collect_entries_max);
    do {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await job->WaitForCaller());
      GRAPHDB_CO_ASSIGN_OR_RETURN(const ControlReplies done,
                                  co_await control::Control(context, undo));
      if (control::AnyRefused(done)) co_return absl::AbortedError("the command ran twice at once");
      page->set_after_key(done[0].undo_after());
    } while (!page->after_key().empty());
  }
  co_return absl::OkStatus();
}

Task<absl::Status> ServeAgain(const Context& context, v1::LiveRole role, ControlReplies replies,
                              bool is_arbiter) {
  uint64_t highest = 0;
  uint64_t id_bound = 0;
  for (const v1::ShardControlReply& shard : replies) {
    highest = std::max(highest, shard.live().highest());
    id_bound = std::max(id_bound, shard.live().id_bound());
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp above,
                              co_await RaiseAllocators(context, highest, id_bound));
  GRAPHDB_CHECK_SIM(above.value() > highest) << "the side would commit below its own versions";
  role.set_mode(v1::LIVE_NONE);
  role.clear_stream();
  v1::ShardControl control;
  *control.mutable_live_role()->mutable_role() = std::move(role);
  v1::SetLiveRole& set = *control.mutable_live_role();
  set.set_serves_from(above.value());
  if (highest != 0 && context.router.features().backup_switch) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
    set.mutable_last_switch()->set_unix_ms(context.env.clock.WallUnixMilliseconds());
    control::AddSwitchHold(context, meta, Timestamp(highest), &set);
    if (set.has_backup_hold()) {
      set.mutable_backup_hold()->mutable_hold()->set_primary_lost(!is_arbiter);
    }
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(replies, co_await control::ControlAll(context, std::move(control)));
  if (WhyWritesAreRefused(replies).empty()) co_return absl::OkStatus();
  co_return absl::AbortedError("a shard has not left the migration; run the command again");
}

}  // namespace

std::optional<uint64_t> FollowedThrough(const ControlReplies& replies) {
  const auto stream_of = [](const v1::ShardControlReply& shard) {
    return shard.live().role().stream();
  };
  const auto newest = std::max_element(
      replies.begin(), replies.end(),
      [&](const auto& one, const auto& other) { return stream_of(one) < stream_of(other); });
  if (newest->live().role().mode() != v1::LIVE_FOLLOWER) return std::nullopt;
  uint64_t through = 0;
  for (const v1::ShardControlReply& shard : replies) {
    if (stream_of(shard) == stream_of(*newest)) through = std::max(through, shard.live().through());
  }
  return through;
}

std::string WhyWritesAreRefused(const ControlReplies& replies) {
  for (const v1::ShardControlReply& shard : replies) {
    const v1::LiveRole& role = shard.live().role();
    if (shard::ServesClients(role.mode())) continue;
    return absl::StrCat("this database is not the primary of live migration ", role.migration_id(),
                        ", whose other side is at ", absl::StrJoin(role.other_side(), ","),
                        "; use `graphdb-cli migrate` on the new cluster, or --arbiter-lost if that "
                        "cluster is lost for good");
  }
  return "";
}

control::JobResult LeaveMigration(control::JobRef job) {
  const Context& context = job->context;
  const std::string& id = job->request.read_only().arbiter_lost();
  StateStore store(context);
  GRAPHDB_CO_RETURN_IF_ERROR(co_await store.Refresh());
  v1::ShardControl control;
  GRAPHDB_CO_ASSIGN_OR_RETURN(ControlReplies replies,
                              co_await control::ControlAll(context, control));
  v1::LiveRole role = Summarize(context, replies).state().role();
  GRAPHDB_CO_RETURN_IF_ERROR(CheckMayLeave(id, role, store.Known(), replies));
  v1::ClientResponse response;
  v1::ReadOnlyState* const state = response.mutable_admin()->mutable_read_only();
  state->set_num_shards(context.options.num_shards);
  if (role.mode() != v1::LIVE_NONE) {
    // The shards stop as they are. Runs of the command that began at different epochs agree.
    const uint64_t beyond =
        (role.epoch() / shard::kAbandonedEpochStep + 2) * shard::kAbandonedEpochStep;
    if (!role.abandoned()) role.set_epoch(beyond);
    role.set_abandoned(true);
    role.set_mode(v1::LIVE_FENCED);
    *control.mutable_live_role()->mutable_role() = role;
    GRAPHDB_CO_ASSIGN_OR_RETURN(replies, co_await control::ControlAll(context, control));
    const std::optional<uint64_t> through = FollowedThrough(replies);
    if (through.has_value() && std::none_of(replies.begin(), replies.end(), HasLeft)) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await UndoCopies(job, replies, *through));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await RevalidateConstraints(context, role));
      state->set_kept_through(*through);
    }
    role.set_epoch(role.epoch() + 1);
  }
  const bool is_arbiter = store.Known().migration_id() == id;
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ServeAgain(context, std::move(role), replies, is_arbiter));
  if (Summarize(context, replies).state().read_only()) {
    state->set_note("the database is also read-only; run `graphdb-cli readonly disable`");
  }
  co_return response;
}

}  // namespace graphdb::cluster::live
