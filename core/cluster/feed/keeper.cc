#include "core/cluster/feed/keeper.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/control/feed_state.h"
#include "core/cluster/control/meta_cell.h"
#include "core/cluster/control/past.h"
#include "core/cluster/control/standing_hold.h"
#include "core/cluster/feed/migration_role.h"
#include "core/shard/cluster_version.h"
#include "core/shard/live_side.h"

namespace graphdb::cluster::feed {
namespace {

// A stream that is far behind has to sort the changes of one such period at a time.
constexpr Duration kRoundEvery = Duration::Seconds(2);
constexpr uint64_t kSamplesPerRetention = 32;
// A use is recorded with the stored clock, which advances only when time marks are stored: within a
// second of each round.
constexpr uint64_t kClockLagMs = 3'000;
constexpr uint64_t kBudgetPercentMax = 70;
// Under heavy writes, samples are also taken by size, so that dropping one frees only a share.
constexpr uint64_t kBudgetPercentPerSample = 5;
// A shard that has refused the hold during a switch of the primary may serve a moment later.
constexpr int kTakesMax = 3;

using control::Context;
using Edit = control::CellEdit<v1::FeedState>;
using MetaOr = absl::StatusOr<v1::MetaStateView>;

uint64_t RetentionMs(const Context& context) {
  return static_cast<uint64_t>(context.options.history.changes_retention.milliseconds());
}

Task<absl::StatusOr<control::ClosedLog>> Close(const Context& context,
                                               const v1::MetaStateView& meta,
                                               control::ControlReplies* shards) {
  GRAPHDB_CO_RETURN_IF_ERROR(control::CheckHistoryOf(meta.feed().hold(), meta));
  co_return co_await control::CloseLog(context, meta.feed().hold(), shards);
}

// The log of a follower is complete through a timestamp of the primary. It is not read, so the
// result has no ranges. Unset unless every shard follows the same stream and has the hold.
std::optional<control::ClosedLog> FollowedLog(const control::ControlReplies& shards,
                                              const std::string& hold_id) {
  if (shards.empty()) return std::nullopt;
  control::ClosedLog log;
  log.at = kMaxTimestamp;
  for (const v1::ShardControlReply& one : shards) {
    const v1::ShardHold* const hold = control::FindFeedHold(one, hold_id);
    if (hold == nullptr || !shard::Follows(one.live().role(), shards[0].live().role().stream())) {
      return std::nullopt;
    }
    log.at = std::min(log.at, Timestamp(one.live().through()));
    const uint64_t used = one.change_bytes() - hold->bytes_at_start();
    log.budget_used_percent =
        std::max(log.budget_used_percent, used * 100 / std::max<uint64_t>(hold->budget_bytes(), 1));
  }
  return log;
}

// Adds a sample if one is due, and removes the old ones. Returns the newest of those, or 0.
Timestamp Resample(const v1::PastState& past, uint64_t retention_ms, const control::ClosedLog& log,
                   v1::FeedState* state) {
  auto& clocks = *state->mutable_sample_clocks_ms();
  auto& timestamps = *state->mutable_sample_timestamps();
  if (clocks.empty() || *clocks.rbegin() + retention_ms / kSamplesPerRetention < past.clock_ms() ||
      log.budget_used_percent / kBudgetPercentPerSample > static_cast<uint64_t>(clocks.size())) {
    clocks.Add(past.clock_ms());
    // The follower of a live migration has the primary's timestamps, not those of its own oracle.
    timestamps.Add(log.ranges.empty() ? log.at.value() : past.last_timestamp());
  }
  Timestamp through;
  for (bool crowded = log.budget_used_percent > kBudgetPercentMax; !clocks.empty();
       crowded = false) {
    const bool old = clocks[0] + retention_ms <= past.clock_ms();
    if (!old && !crowded && !GRAPHDB_MUTANT("rule-B6.keeps-period")) break;
    through = Timestamp(timestamps[0]);
    clocks.erase(clocks.begin());
    timestamps.erase(timestamps.begin());
  }
  return std::min(through, log.at);
}

bool IsUnused(const Context& context, const v1::MetaStateView& meta) {
  const uint64_t retention_ms = RetentionMs(context);
  return control::IsEnding(meta.feed()) ||
         meta.past().clock_ms() > meta.feed().used_ms() + kClockLagMs + retention_ms +
                                      2 * retention_ms / control::kFeedRenewalsPerRetention;
}

// A client may have renewed the feed since `meta` was read, and have been given a cursor. The mark
// and the renewal change the same record, so only the first of them succeeds.
Task<absl::Status> DropIfStillUnused(const Context& context, v1::MetaStateView meta) {
  const Edit mark = [&context](const v1::MetaStateView& now, v1::FeedState* state) {
    if (state->has_hold() && (IsUnused(context, now) || GRAPHDB_MUTANT("rule-B6.renewal-wins"))) {
      state->set_used_ms(control::kFeedEnding);
    }
    return absl::OkStatus();
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(meta,
                              co_await control::UpdateCell<v1::FeedState>(context, meta, mark));
  if (!control::IsEnding(meta.feed())) co_return absl::OkStatus();
  GRAPHDB_COVER("feed.hold_dropped");
  co_return (co_await control::DropFeedHold(context, std::move(meta))).status();
}

Task<absl::Status> RunRound(const Context& context) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  if (!meta.feed().has_hold()) co_return absl::OkStatus();
  control::ControlReplies shards;
  absl::StatusOr<control::ClosedLog> log = co_await Close(context, meta, &shards);
  if (auto followed = FollowedLog(shards, meta.feed().hold().id())) log = *std::move(followed);
  if (absl::IsDataLoss(log.status())) {
    co_return (co_await control::DropFeedHold(context, meta)).status();
  }
  if (IsUnused(context, meta)) co_return co_await DropIfStillUnused(context, meta);
  GRAPHDB_CO_RETURN_IF_ERROR(log.status());
  v1::FeedState next = meta.feed();
  const Timestamp through = Resample(meta.past(), RetentionMs(context), *log, &next);
  GRAPHDB_CO_RETURN_IF_ERROR(co_await control::AdvanceHold(context, next.hold(), *log, through));
  const Edit store = [&next](const v1::MetaStateView&, v1::FeedState* state) {
    if (state->revision() == next.revision()) *state = next;
    return absl::OkStatus();
  };
  co_return (co_await control::UpdateCell<v1::FeedState>(context, meta, store)).status();
}

}  // namespace

Task<MetaOr> EnsureHold(const Context& context, v1::MetaStateView meta,
                        control::ControlReplies* shards) {
  if (meta.feed().has_hold()) {
    const absl::Status status = (co_await Close(context, meta, shards)).status();
    if (absl::IsDataLoss(status)) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await control::DropFeedHold(context, meta));
    } else if (shards->empty()) {  // otherwise they have the hold, whether or not they serve now
      co_return status;
    }
  }
  if (meta.feed().has_hold()) co_return meta;
  const std::string history = control::HistoryOf(meta).id;
  const v1::ShardControl nothing;
  absl::StatusOr<v1::StandingHold> hold;
  for (int attempt = 0; attempt < kTakesMax && !hold.ok(); ++attempt) {
    hold = co_await control::TakeStandingHold(context, v1::HOLD_FEED, history);
    GRAPHDB_CO_ASSIGN_OR_RETURN(*shards, co_await control::ControlAll(context, nothing));
    const bool migrates = !shards->front().live().role().migration_id().empty();
    if (!migrates || RedirectOf(*shards, Timestamp()).has_value()) break;
  }
  GRAPHDB_CO_RETURN_IF_ERROR(hold.status());
  // The side that was lost may have given out cursors of this history after commits of its own.
  const bool forked = shard::FeaturesOf(meta).integrity &&
                      shards->front().live().role().epoch() >= shard::kAbandonedEpochStep;
  const std::string cursor_history = forked ? hold->id() : std::string();
  co_return co_await control::RecordFeedHold(context, meta, *hold, cursor_history);
}

void Keeper::Tick() {
  if (running_ || !context_.host.Meta().feed().has_hold()) return;
  const Instant now = context_.env.clock.Monotonic();
  if (last_round_.has_value() && now - *last_round_ < kRoundEvery) return;
  last_round_ = now;
  running_ = true;
  Spawn(RunRound(context_), [this](const absl::Status&) { running_ = false; });
}

}  // namespace graphdb::cluster::feed
