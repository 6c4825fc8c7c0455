#include "core/cluster/control/feed_state.h"

#include <utility>

#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/control/meta_cell.h"
#include "core/cluster/control/past.h"
#include "core/cluster/control/standing_hold.h"
#include "core/shard/hold_table.h"

namespace graphdb::cluster::control {

const v1::ShardHold* FindFeedHold(const v1::ShardControlReply& shard, const std::string& id) {
  for (const v1::ShardHold& hold : shard.holds()) {
    if (hold.id() == id && shard::KeepsFeed(hold)) return &hold;
  }
  return nullptr;
}

Task<absl::StatusOr<v1::MetaStateView>> RecordFeedHold(const Context& context,
                                                       v1::MetaStateView meta,
                                                       v1::StandingHold hold,
                                                       std::string cursor_history) {
  const v1::FindMarks nothing;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::FoundMarks now, co_await FindMarks(context, nothing));
  const CellEdit<v1::FeedState> record = [&](const v1::MetaStateView&, v1::FeedState* state) {
    if (state->has_hold()) return absl::OkStatus();
    *state->mutable_hold() = hold;
    state->set_cursor_history(cursor_history);
    state->set_used_ms(now.clock_ms());
    return absl::OkStatus();
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await UpdateCell<v1::FeedState>(context, meta, record));
  if (meta.feed().hold().id() != hold.id()) (void)co_await ReleaseStandingHold(context, hold);
  co_return meta;
}

Task<absl::StatusOr<v1::MetaStateView>> DropFeedHold(const Context& context,
                                                     v1::MetaStateView meta) {
  const v1::StandingHold hold = meta.feed().hold();
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ReleaseStandingHold(context, hold));
  const CellEdit<v1::FeedState> forget = [&hold](const v1::MetaStateView&, v1::FeedState* state) {
    if (state->hold().id() != hold.id()) return absl::OkStatus();
    state->clear_hold();
    state->clear_cursor_history();
    state->clear_sample_clocks_ms();
    state->clear_sample_timestamps();
    return absl::OkStatus();
  };
  co_return co_await UpdateCell<v1::FeedState>(context, std::move(meta), forget);
}

Duration TimeToFeedRenewal(const Context& context, const v1::MetaStateView& meta) {
  const uint64_t period_ms =
      static_cast<uint64_t>(context.options.history.changes_retention.milliseconds()) /
      kFeedRenewalsPerRetention;
  const uint64_t now_ms = meta.past().clock_ms();
  const uint64_t used_ms = meta.feed().has_hold() ? meta.feed().used_ms() : now_ms;
  return Duration::Milliseconds(static_cast<int64_t>(used_ms + period_ms - now_ms));
}

Task<absl::StatusOr<v1::MetaStateView>> RenewFeed(const Context& context, v1::MetaStateView meta) {
  if (GRAPHDB_MUTANT("rule-B7.renews-by-leader") &&
      TimeToFeedRenewal(context, context.host.Meta()) >= Duration()) {
    co_return meta;
  }
  const CellEdit<v1::FeedState> renew = [&context](const v1::MetaStateView& now,
                                                   v1::FeedState* state) {
    if (!IsEnding(*state) && TimeToFeedRenewal(context, now) < Duration()) {
      state->set_used_ms(now.past().clock_ms());
    }
    return absl::OkStatus();
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await UpdateCell<v1::FeedState>(context, meta, renew));
  if (!IsEnding(meta.feed())) co_return meta;
  co_return co_await DropFeedHold(context, std::move(meta));
}

}  // namespace graphdb::cluster::control
