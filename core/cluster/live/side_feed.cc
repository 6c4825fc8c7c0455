#include "core/cluster/live/side_feed.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/control/feed_state.h"
#include "core/cluster/control/meta_cell.h"
#include "core/cluster/control/past.h"
#include "core/cluster/control/standing_hold.h"
#include "core/shard/cluster_version.h"
#include "core/shard/hold_table.h"
#include "core/shard/live_side.h"

namespace graphdb::cluster::live {
namespace {

constexpr size_t kCursorHistoryBytes = 32;

// The shards are read last, so they have had any hold that `meta` records.
struct FeedFacts {
  v1::MetaStateView meta;
  control::ControlReplies shards;

  bool HasIntactHold() const {
    const v1::StandingHold& hold = meta.feed().hold();
    return meta.feed().has_hold() && control::CheckHistoryOf(hold, meta).ok() &&
           absl::c_all_of(shards, [&hold](const v1::ShardControlReply& one) {
             return control::FindFeedHold(one, hold.id()) != nullptr;
           });
  }
};

Task<absl::StatusOr<FeedFacts>> ReadFeedFacts(const control::Context& context) {
  FeedFacts facts;
  GRAPHDB_CO_ASSIGN_OR_RETURN(facts.meta, co_await context.MetaState());
  const v1::ShardControl nothing;
  GRAPHDB_CO_ASSIGN_OR_RETURN(facts.shards, co_await control::ControlAll(context, nothing));
  co_return facts;
}

v1::SideReply FeedReply(const control::Context& context, const FeedFacts& facts) {
  v1::SideReply reply = Summarize(context, facts.shards);
  v1::SideFeed& feed = *reply.mutable_feed();
  if (std::min(reply.state().cluster_version(), facts.meta.cluster_version()) <
      shard::VersionWith(&shard::Features::integrity)) {
    feed.set_obstacle(absl::StrCat("has not switched to cluster version ",
                                   shard::VersionWith(&shard::Features::integrity)));
  } else if (context.options.history.changes_retention == Duration()) {
    feed.set_obstacle("has history.changes_retention set to 0");
  }
  if (!facts.HasIntactHold()) return reply;
  const v1::StandingHold& hold = facts.meta.feed().hold();
  feed.set_hold_id(hold.id());
  feed.set_cursor_history(control::CursorHistory(facts.meta.feed()));
  feed.set_begin(hold.begin());
  feed.set_begun_unix_ms(control::FindFeedHold(facts.shards[0], hold.id())->created_unix_ms());
  return reply;
}

// Takes a hold that begins above everything that the shards have stored without logging it.
// kFailedPrecondition if a shard refuses the hold.
Task<absl::Status> BeginFeed(const control::Context& context, v1::MetaStateView meta,
                             v1::FollowFeed follow) {
  if (meta.feed().has_hold()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(meta, co_await control::DropFeedHold(context, meta));
  }
  const std::string history = control::HistoryOf(meta).id;
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      v1::StandingHold hold,
      co_await control::TakeStandingHold(context, v1::HOLD_FEED, history, follow.stream()));
  const v1::ShardControl nothing;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies shards,
                              co_await control::ControlAll(context, nothing));
  uint64_t unlogged = follow.through();
  for (const v1::ShardControlReply& one : shards) {
    unlogged = std::max({unlogged, one.live().through(), one.live().highest_stored(),
                         one.live().stored_earlier() ? follow.earlier_below() : uint64_t{0}});
  }
  hold.set_begin(follow.primary().begin());
  if (!GRAPHDB_MUTANT("rule-B7.begins-above-unlogged")) {
    hold.set_begin(std::max(hold.begin(), unlogged));
  }
  GRAPHDB_CHECK_SIM(hold.begin() >= std::max(follow.through(), follow.primary().begin()))
      << "the feed would begin at " << hold.begin() << ", before commits that are not logged";
  GRAPHDB_COVER("live.feed_followed");
  co_return (
      co_await control::RecordFeedHold(context, meta, hold, follow.primary().cursor_history()))
      .status();
}

// The primary has begun its feed anew. Its history may have had other cursors before that.
Task<absl::Status> RenameFeed(const control::Context& context, v1::MetaStateView meta,
                              v1::SideFeed primary) {
  const std::string id = meta.feed().hold().id();
  const control::CellEdit<v1::FeedState> rename = [&](const v1::MetaStateView&,
                                                      v1::FeedState* state) {
    if (state->hold().id() != id) return absl::OkStatus();
    state->set_cursor_history(primary.cursor_history());
    state->mutable_hold()->set_begin(std::max(state->hold().begin(), primary.begin()));
    return absl::OkStatus();
  };
  co_return (co_await control::UpdateCell<v1::FeedState>(context, meta, rename)).status();
}

// Begins, renames or renews the follower's feed. A renewal updates `facts->meta`.
SideResult ContinueFeed(const control::Context& context, FeedFacts* facts, v1::FollowFeed follow) {
  v1::SideReply reply = FeedReply(context, *facts);
  bool stored_earlier = false;
  for (const v1::ShardControlReply& one : facts->shards) {
    if (!shard::Follows(one.live().role(), follow.stream())) reply.set_refused(true);
    stored_earlier = stored_earlier || one.live().stored_earlier();
  }
  if (reply.refused() || !reply.feed().obstacle().empty()) co_return reply;
  if (!facts->HasIntactHold()) {
    reply.mutable_feed()->set_not_ready(stored_earlier && follow.earlier_below() == 0);
    if (reply.feed().not_ready()) co_return reply;
    const absl::Status begun = co_await BeginFeed(context, facts->meta, follow);
    if (absl::IsFailedPrecondition(begun)) {
      reply.mutable_feed()->set_obstacle("has refused a hold; see `graphdb-cli hold list`");
      co_return reply;
    }
    GRAPHDB_CO_RETURN_IF_ERROR(begun);
  } else if (reply.feed().cursor_history() != follow.primary().cursor_history()) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await RenameFeed(context, facts->meta, follow.primary()));
  } else {
    GRAPHDB_CO_ASSIGN_OR_RETURN(facts->meta, co_await control::RenewFeed(context, facts->meta));
    if (facts->meta.feed().has_hold()) co_return reply;
  }
  co_return co_await ReadFeed(context);
}

}  // namespace

void DescribeFeedHolds(const control::ControlReplies& replies, v1::SideState* state) {
  std::optional<uint32_t> version;
  std::map<std::string, std::pair<uint64_t, size_t>> holds;  // changes_above and shards, by id
  for (const v1::ShardControlReply& one : replies) {
    version = std::min(version.value_or(UINT32_MAX), shard::VersionOf(one.cluster_version()));
    for (const v1::ShardHold& hold : one.holds()) {
      if (!shard::KeepsFeed(hold)) continue;
      auto& [above, shards] = holds[hold.id()];
      above = std::max(above, hold.changes_above());
      ++shards;
    }
  }
  state->set_cluster_version(version.value_or(0));
  for (const auto& [id, found] : holds) {
    v1::FeedHold& hold = *state->add_feed_holds();
    hold.set_id(id);
    hold.set_changes_above(found.first);
    hold.set_everywhere(found.second == replies.size());
  }
}

SideResult ReadFeed(const control::Context& context) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const FeedFacts facts, co_await ReadFeedFacts(context));
  co_return FeedReply(context, facts);
}

SideResult FollowFeed(const control::Context& context, v1::FollowFeed follow) {
  const std::string& history = follow.primary().cursor_history();
  if (follow.stream() == 0 || history.size() != kCursorHistoryBytes ||
      !absl::c_all_of(history, absl::ascii_isxdigit)) {
    co_return absl::InvalidArgumentError("the description of the primary's feed is malformed");
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(FeedFacts facts, co_await ReadFeedFacts(context));
  const bool renews = facts.HasIntactHold() && control::CursorHistory(facts.meta.feed()) == history;
  const uint64_t asked_ms = facts.meta.past().clock_ms();
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::SideReply reply, co_await ContinueFeed(context, &facts, follow));
  if (renews && !reply.refused() && reply.feed().obstacle().empty()) {
    // The clock may have advanced since the renewal was found unnecessary.
    const auto since_ms = static_cast<int64_t>(facts.meta.past().clock_ms() - asked_ms);
    GRAPHDB_CHECK_SIM(control::TimeToFeedRenewal(context, facts.meta).milliseconds() >= -since_ms)
        << "the follower's feed was last used at " << facts.meta.feed().used_ms()
        << " ms, and was not renewed at " << asked_ms << " ms";
  }
  co_return reply;
}

}  // namespace graphdb::cluster::live
