#include "core/cluster/live/feed_follower.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/cluster/api/moment.h"
#include "core/shard/cluster_version.h"

namespace graphdb::cluster::live {
namespace {

// The follower drops a hold that nobody has used for history.changes_retention and a few seconds.
constexpr Duration kFeedRenewEvery = Duration::Seconds(2);
constexpr char kOlderRelease[] = "runs an older release";

// The timestamp of the oldest cursor that the side accepts. Unset if it accepts none.
std::optional<uint64_t> OldestCursor(const FeedView& side) {
  if (!side.state.has_value()) return std::nullopt;
  for (const v1::FeedHold& hold : side.state->feed_holds()) {
    if (hold.id() == side.feed.hold_id() && hold.everywhere()) {
      return std::max(hold.changes_above(), side.feed.begin());
    }
  }
  return std::nullopt;
}

const char* FeedSideName(Side side) { return side == Side::kSource ? "the source" : "the cluster"; }

v1::FeedLoss FeedEnds(Side new_primary, Side cause, absl::string_view obstacle) {
  v1::FeedLoss loss;
  loss.set_warning(absl::StrCat(
      "the change feed ends at the ", new_primary == Side::kCluster ? "cutover" : "rollback",
      ", because ", FeedSideName(cause), " ", obstacle,
      "; its consumers, if there are any, must then start from `now` and read the graph again"));
  return loss;
}

}  // namespace

std::optional<v1::FeedLoss> FeedLossOf(const FeedView& primary, const FeedView& follower,
                                       Side new_primary) {
  const Side old_primary = new_primary == Side::kCluster ? Side::kSource : Side::kCluster;
  if (!primary.state.has_value()) return std::nullopt;
  // Such a side does not say whether its feed is in use.
  if (primary.state->cluster_version() == 0)
    return FeedEnds(new_primary, old_primary, kOlderRelease);
  const std::optional<uint64_t> oldest = OldestCursor(primary);
  if (!oldest.has_value()) return std::nullopt;
  if (!primary.feed.obstacle().empty()) {
    return FeedEnds(new_primary, old_primary, primary.feed.obstacle());
  }
  if (!follower.feed.obstacle().empty()) {
    return FeedEnds(new_primary, new_primary, follower.feed.obstacle());
  }
  const std::optional<uint64_t> from = OldestCursor(follower);
  if (!from.has_value() || follower.feed.cursor_history() != primary.feed.cursor_history()) {
    return FeedEnds(new_primary, new_primary, "does not keep the changes yet");
  }
  if (*from <= *oldest || GRAPHDB_MUTANT("rule-B7.warns")) return std::nullopt;
  v1::FeedLoss loss;
  loss.set_continues_from(*from);
  const std::string time =
      *from == follower.feed.begin()
          ? absl::StrCat(" (", MomentTimeText(follower.feed.begun_unix_ms()), ")")
          : "";
  loss.set_warning(absl::StrCat("cursors of the change feed continue on ",
                                FeedSideName(new_primary), " from timestamp ", *from, time,
                                "; a consumer with an older cursor must pass that point before the "
                                "switch, or else start from `now` and read the graph again"));
  return loss;
}

void FeedFollower::BeforePull() {
  follower_was_current_ =
      follower_.state.has_value() && shard::FeaturesOf(*follower_.state).integrity;
}

bool FeedFollower::IsFollowed() const {
  return OldestCursor(primary_).has_value() && OldestCursor(follower_).has_value() &&
         primary_.feed.cursor_history() == follower_.feed.cursor_history();
}

Task<absl::Status> FeedFollower::AfterPull(const v1::SideReply& pulled, uint64_t through) {
  primary_.state = pulled.state();
  if (earlier_below_ == 0 && follower_was_current_) earlier_below_ = pulled.timestamp();
  if (pulled.state().feed_holds().empty()) co_return absl::OkStatus();
  const bool due = context_.env.clock.Monotonic() - passed_at_ >= kFeedRenewEvery;
  const bool fenced = pulled.state().role().mode() == v1::LIVE_FENCED;
  const bool obstructed = OldestCursor(primary_).has_value() &&
                          !(primary_.feed.obstacle().empty() && follower_.feed.obstacle().empty());
  // Writes are waiting while the primary is fenced.
  const bool may_skip = (IsFollowed() || obstructed) && (!due || fenced);
  if (!may_skip) co_return co_await PassOn(through);
  const auto is_known = [this](const v1::FeedHold& one) {
    return one.id() == primary_.feed.hold_id();
  };
  GRAPHDB_CHECK_SIM(absl::c_any_of(pulled.state().feed_holds(), is_known))
      << "the follower has not been asked to continue the primary's present feed";
  co_return absl::OkStatus();
}

Task<absl::Status> FeedFollower::PassOn(uint64_t through) {
  GRAPHDB_CHECK_SIM(primary_.state.has_value() && !primary_.state->feed_holds().empty())
      << "the primary keeps no changes for a feed";
  v1::SideRequest request;
  request.set_read_feed(true);
  absl::StatusOr<v1::SideReply> read = co_await CallPrimary(ends_, request);
  // Another node of the source may have answered the pull, during its rolling upgrade.
  if (absl::IsInvalidArgument(read.status())) co_return absl::OkStatus();
  GRAPHDB_CO_RETURN_IF_ERROR(read.status());
  if (!read->feed().hold_id().empty() && read->feed().obstacle().empty()) {
    v1::FollowFeed& follow = *request.mutable_follow_feed();
    follow.set_stream(ends_.stream);
    *follow.mutable_primary() = read->feed();
    follow.set_through(through);
    follow.set_earlier_below(earlier_below_);
    const absl::StatusOr<v1::SideReply> followed = co_await CallFollower(ends_, request);
    if (absl::IsInvalidArgument(followed.status())) {
      follower_.feed.set_obstacle(kOlderRelease);
    } else {
      GRAPHDB_CO_RETURN_IF_ERROR(followed.status());
      follower_ = {followed->state(), followed->feed()};
    }
  }
  primary_ = {read->state(), read->feed()};
  passed_at_ = context_.env.clock.Monotonic();
  co_return absl::OkStatus();
}

}  // namespace graphdb::cluster::live
