#include "core/cluster/feed/keeper.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/control/meta_cell.h"
#include "core/cluster/control/past.h"
#include "core/cluster/control/standing_hold.h"

namespace graphdb::cluster::feed {
namespace {

// A stream that is far behind has to sort the changes of one such period at a time.
constexpr Duration kRoundEvery = Duration::Seconds(2);
constexpr uint64_t kSamplesPerRetention = 32;
constexpr uint64_t kRenewalsPerRetention = 8;
// A use is recorded with the stored clock, which advances only when time marks are stored: within a
// second of each round.
constexpr uint64_t kClockLagMs = 3'000;
constexpr uint64_t kBudgetPercentMax = 70;
// Under heavy writes, samples are also taken by size, so that dropping one frees only a share.
constexpr uint64_t kBudgetPercentPerSample = 5;

using control::Context;
using Edit = control::CellEdit<v1::FeedState>;
using MetaOr = absl::StatusOr<v1::MetaStateView>;

uint64_t RetentionMs(const Context& context) {
  return static_cast<uint64_t>(context.options.history.changes_retention.milliseconds());
}

Task<MetaOr> Update(const Context& context, v1::MetaStateView meta, Edit edit) {
  return control::UpdateCell<v1::FeedState>(context, std::move(meta), std::move(edit));
}

Task<absl::StatusOr<uint64_t>> ReadClockMs(const Context& context) {
  const v1::FindMarks nothing;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::FoundMarks found,
                              co_await control::FindMarks(context, nothing));
  co_return found.clock_ms();
}

Task<MetaOr> Drop(const Context& context, v1::MetaStateView meta) {
  const v1::StandingHold hold = meta.feed().hold();
  GRAPHDB_CO_RETURN_IF_ERROR(co_await control::ReleaseStandingHold(context, hold));
  const Edit forget = [&hold](const v1::MetaStateView&, v1::FeedState* state) {
    if (state->hold().id() != hold.id()) return absl::OkStatus();
    state->clear_hold();
    state->clear_sample_clocks_ms();
    state->clear_sample_timestamps();
    return absl::OkStatus();
  };
  co_return co_await Update(context, std::move(meta), forget);
}

Task<absl::StatusOr<control::ClosedLog>> Close(const Context& context,
                                               const v1::MetaStateView& meta) {
  GRAPHDB_CO_RETURN_IF_ERROR(control::CheckHistoryOf(meta.feed().hold(), meta));
  co_return co_await control::CloseLog(context, meta.feed().hold());
}

// Adds a sample if one is due, and removes the old ones. Returns the newest of those, or 0.
Timestamp Resample(const v1::PastState& past, uint64_t retention_ms, const control::ClosedLog& log,
                   v1::FeedState* state) {
  auto& clocks = *state->mutable_sample_clocks_ms();
  auto& timestamps = *state->mutable_sample_timestamps();
  if (clocks.empty() || *clocks.rbegin() + retention_ms / kSamplesPerRetention < past.clock_ms() ||
      log.budget_used_percent / kBudgetPercentPerSample > static_cast<uint64_t>(clocks.size())) {
    clocks.Add(past.clock_ms());
    timestamps.Add(past.last_timestamp());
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

Task<absl::Status> RunRound(const Context& context) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  if (!meta.feed().has_hold()) co_return absl::OkStatus();
  const uint64_t retention_ms = RetentionMs(context);
  const uint64_t unused_from_ms =
      meta.feed().used_ms() + kClockLagMs + retention_ms + 2 * retention_ms / kRenewalsPerRetention;
  const absl::StatusOr<control::ClosedLog> log = co_await Close(context, meta);
  if (absl::IsDataLoss(log.status()) || meta.past().clock_ms() > unused_from_ms) {
    GRAPHDB_COVER("feed.hold_dropped");
    co_return (co_await Drop(context, meta)).status();
  }
  GRAPHDB_CO_RETURN_IF_ERROR(log.status());
  v1::FeedState next = meta.feed();
  const Timestamp through = Resample(meta.past(), retention_ms, *log, &next);
  GRAPHDB_CO_RETURN_IF_ERROR(co_await control::AdvanceHold(context, next.hold(), *log, through));
  const Edit store = [&next](const v1::MetaStateView&, v1::FeedState* state) {
    if (state->revision() == next.revision()) *state = next;
    return absl::OkStatus();
  };
  co_return (co_await Update(context, meta, store)).status();
}

}  // namespace

Task<MetaOr> EnsureHold(const Context& context, v1::MetaStateView meta) {
  if (meta.feed().has_hold()) {
    const absl::Status status = (co_await Close(context, meta)).status();
    if (absl::IsDataLoss(status)) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await Drop(context, meta));
    } else {
      GRAPHDB_CO_RETURN_IF_ERROR(status);
    }
  }
  if (meta.feed().has_hold()) co_return meta;
  const std::string history = control::HistoryOf(meta).id;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const uint64_t clock_ms, co_await ReadClockMs(context));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::StandingHold hold,
                              co_await control::TakeStandingHold(context, v1::HOLD_FEED, history));
  const Edit record = [&](const v1::MetaStateView&, v1::FeedState* state) {
    if (state->has_hold()) return absl::OkStatus();
    *state->mutable_hold() = hold;
    state->set_used_ms(clock_ms);
    return absl::OkStatus();
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await Update(context, meta, record));
  if (meta.feed().hold().id() != hold.id())
    (void)co_await control::ReleaseStandingHold(context, hold);
  co_return meta;
}

Task<absl::Status> NoteUse(const Context& context) {
  const uint64_t period_ms = RetentionMs(context) / kRenewalsPerRetention;
  const Edit renew = [period_ms](const v1::MetaStateView& meta, v1::FeedState* state) {
    const uint64_t now_ms = meta.past().clock_ms();
    if (state->has_hold() && state->used_ms() + period_ms < now_ms) state->set_used_ms(now_ms);
    return absl::OkStatus();
  };
  const v1::MetaStateView& known = context.host.Meta();
  if (known.feed().used_ms() + period_ms >= known.past().clock_ms()) co_return absl::OkStatus();
  co_return (co_await Update(context, known, renew)).status();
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
