#include "core/cluster/control/standing_hold.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/control/past.h"
#include "core/cluster/control/shard_control.h"
#include "core/shard/hold_table.h"
#include "core/shard/import_target.h"
#include "core/shard/live_side.h"

namespace graphdb::cluster::control {
namespace {

constexpr uint64_t kUnrecordedHoldMs = 120'000;

Task<absl::StatusOr<Timestamp>> NewTimestamp(const Context& context) {
  const absl::StatusOr<Timestamp> now = co_await context.router.GetTimestamp();
  if (!now.ok()) co_return absl::UnavailableError(now.status().message());
  co_return now;
}

absl::StatusOr<const v1::ShardHold*> FindIntact(const v1::ShardControlReply& shard,
                                                const std::string& id) {
  const auto found =
      absl::c_find_if(shard.holds(), [&id](const v1::ShardHold& one) { return one.id() == id; });
  if (found == shard.holds().end()) {
    return absl::DataLossError("its hold was released, by an operator, an import or a recovery");
  }
  if (found->over_budget()) return absl::DataLossError("the unread changes exceeded holds.budget");
  if (!found->keeps_changes()) {
    return absl::DataLossError("the database became the follower of a live migration");
  }
  return &*found;
}

// Versions that are copied in do not pass through the change log.
absl::Status CheckOwnWrites(const v1::ShardControlReply& shard, Timestamp at) {
  if (shard::BlocksWrites(shard.import())) return absl::UnavailableError("an import is running");
  if (!shard::ServesClients(shard.live().role().mode()) ||
      at.value() < shard.live().serves_from()) {
    return absl::UnavailableError("a live migration has paused this database");
  }
  return absl::OkStatus();
}

// A shard also refuses a hold that the release of a later one has overtaken. A client that asks a
// follower for its feed causes such a release.
bool MayTakeAgain(const ControlReplies& replies, uint64_t follows_stream) {
  if (follows_stream == 0 || GRAPHDB_MUTANT("rule-B7.takes-hold-again")) return false;
  return absl::c_all_of(replies, [follows_stream](const v1::ShardControlReply& one) {
    return shard::Follows(one.live().role(), follows_stream) &&
           static_cast<size_t>(one.holds_size()) < shard::kHoldsMax;
  });
}

}  // namespace

Task<absl::StatusOr<v1::StandingHold>> TakeStandingHold(const Context& context, v1::HoldKind kind,
                                                        std::string history,
                                                        uint64_t follows_stream) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await NewTimestamp(context));
  Random random = context.env.random.Stream("cluster.standing_hold", now.value());
  v1::StandingHold standing;
  standing.set_id(absl::StrFormat("%016x%016x", random.Next(), now.value()));
  standing.set_taken_at(now.value());
  standing.set_history(std::move(history));
  v1::ShardControl control;
  control.mutable_take_hold()->set_duration_ms(kUnrecordedHoldMs);
  control.mutable_take_hold()->set_follows_stream(follows_stream);
  v1::ShardHold& hold = *control.mutable_take_hold()->mutable_hold();
  hold.set_id(standing.id());
  hold.set_kind(kind);
  hold.set_taken_at(now.value());
  hold.set_keeps_changes(true);
  hold.set_budget_bytes(context.options.holds.budget_bytes / context.options.num_shards);
  hold.set_created_unix_ms(context.env.clock.WallUnixMilliseconds());
  const absl::StatusOr<ControlReplies> replies = co_await ControlAll(context, std::move(control));
  absl::StatusOr<Timestamp> begin = absl::UnavailableError("a shard refused the hold; try again");
  if (!replies.ok()) {
    begin = replies.status();
  } else if (!AnyRefused(*replies)) {
    begin = co_await NewTimestamp(context);
  } else if (replies->front().live().role().mode() == v1::LIVE_FOLLOWER &&
             !MayTakeAgain(*replies, follows_stream)) {
    begin = absl::FailedPreconditionError("this database is not the primary of its live migration");
  }
  if (!begin.ok()) {
    (void)co_await ReleaseStandingHold(context, standing);
    co_return begin.status();
  }
  standing.set_begin(begin->value());
  co_return standing;
}

Task<absl::Status> ReleaseStandingHold(const Context& context, v1::StandingHold hold) {
  v1::ShardControl control;
  control.mutable_release_hold()->set_id(hold.id());
  control.mutable_release_hold()->set_taken_at(hold.taken_at());
  co_return (co_await ControlAll(context, std::move(control))).status();
}

Task<absl::StatusOr<ClosedLog>> CloseLog(const Context& context, v1::StandingHold hold,
                                         ControlReplies* shards) {
  ClosedLog log;
  GRAPHDB_CO_ASSIGN_OR_RETURN(log.at, co_await NewTimestamp(context));
  log.changes_above = Timestamp(hold.begin());
  v1::ShardControl close;
  close.set_close(log.at.value());
  const std::function<bool(const v1::ShardControlReply&)> resolved = [at =
                                                                          log.at](const auto& one) {
    return one.resolved() >= at.value() || GRAPHDB_MUTANT("rule-B1.waits-for-resolved");
  };
  const auto job = std::make_shared<Job>(Job{context, {}, {}});
  GRAPHDB_CO_ASSIGN_OR_RETURN(const ControlReplies replies,
                              co_await ControlUntil(job, close, resolved));
  if (shards != nullptr) *shards = replies;
  bool all_have_ended = true;
  for (const v1::ShardControlReply& shard : replies) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::ShardHold* const held, FindIntact(shard, hold.id()));
    v1::ReadChanges& range = log.ranges.emplace_back();
    range.set_packed(true);
    range.set_first(held->first_change());
    range.set_end(shard::EndsAtSwitch(*held) ? held->end_change() : shard.next_change());
    if (shard::EndsAtSwitch(*held)) log.end = held->primary_to();
    all_have_ended = all_have_ended && shard::EndsAtSwitch(*held);
    log.changes_above = std::max(log.changes_above, Timestamp(held->changes_above()));
    log.expires = log.expires || held->changes_above() == 0;
    const uint64_t used = shard.change_bytes() - held->bytes_at_start();
    log.budget_used_percent =
        std::max(log.budget_used_percent, used * 100 / std::max<uint64_t>(held->budget_bytes(), 1));
  }
  if (log.end.has_value()) {
    // A shard that has not ended has only resolved `log.at`, and may have answered before the
    // fence.
    if (!all_have_ended && log.at.value() < log.end->timestamp() &&
        !GRAPHDB_MUTANT("rule-B11.answers-after-fence")) {
      co_return absl::UnavailableError("a live migration is changing the role of this database");
    }
    log.at = Timestamp(log.end->timestamp());
    co_return log;
  }
  for (const v1::ShardControlReply& shard : replies) {
    GRAPHDB_CO_RETURN_IF_ERROR(CheckOwnWrites(shard, log.at));
  }
  co_return log;
}

Task<absl::Status> AdvanceHold(const Context& context, v1::StandingHold hold, const ClosedLog& log,
                               Timestamp through) {
  v1::ShardControl control;
  control.mutable_advance_hold()->set_id(hold.id());
  control.mutable_advance_hold()->set_changes_above(std::max(through.value(), hold.begin()));
  control.mutable_advance_hold()->set_resolved(log.at.value());
  co_return (co_await ControlAll(context, std::move(control))).status();
}

Task<absl::StatusOr<std::string>> ReadChangePage(const Context& context, ShardId shard,
                                                 v1::ReadChanges* range) {
  v1::ShardRequest request;
  *request.mutable_changes() = *range;
  absl::StatusOr<v1::ShardResponse> response =
      co_await context.router.Send(shard, std::move(request));
  if (!response.ok() || !response->has_changes()) {
    std::string why =
        response.ok() ? response->message() : std::string(response.status().message());
    if (response.ok() && response->status() == v1::SHARD_TOO_OLD) why = "the hold has moved on";
    co_return absl::UnavailableError(absl::StrCat("shard ", shard.value(), ": ", why));
  }
  range->set_first(response->changes().next());
  range->clear_above();
  co_return std::move(*response->mutable_changes()->mutable_packed());
}

absl::Status CheckHistoryOf(const v1::StandingHold& hold, const v1::MetaStateView& meta) {
  if (hold.history() == HistoryOf(meta).id) return absl::OkStatus();
  return absl::DataLossError("`cluster recover` began a new history");
}

}  // namespace graphdb::cluster::control
