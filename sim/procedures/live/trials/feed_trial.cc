// The change feed on a scripted node: where a stream begins and why it ends, how long the hold
// keeps its changes (rule B6), and how the follower of a live migration continues it (rule B7).
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "core/base/coding.h"
#include "core/cluster/feed/keeper.h"
#include "core/cluster/feed/stream.h"
#include "core/cluster/live/feed_follower.h"
#include "core/graph/codec.h"
#include "core/shard/records.h"
#include "core/shard/time_marks.h"
#include "core/storage/keys.h"
#include "sim/procedures/live/trials/scripted_sides.h"
#include "sim/procedures/live/trials/trials.h"

namespace graphdb::sim::jobs {
namespace {

constexpr uint64_t kFeedBudget = 100;
constexpr size_t kHistoryDigits = 32;

v1::ShardHold* FeedHoldOn(v1::ShardControlReply& shard) {
  const auto is_feed = [](const v1::ShardHold& hold) { return hold.kind() == v1::HOLD_FEED; };
  const auto hold = absl::c_find_if(*shard.mutable_holds(), is_feed);
  return hold == shard.mutable_holds()->end() ? nullptr : &*hold;
}

// Replaces the feed that the node has.
void GiveFeed(ScriptedNode& node, const std::string& id, uint64_t begin, uint64_t changes_above) {
  v1::StandingHold& standing = *node.meta.mutable_feed()->mutable_hold();
  standing.set_id(id);
  standing.set_begin(begin);
  standing.set_history(node.cluster_id());
  for (v1::ShardControlReply& shard : node.shards) {
    v1::ShardHold& hold = FeedHoldOn(shard) != nullptr ? *FeedHoldOn(shard) : *shard.add_holds();
    hold.set_id(id);
    hold.set_kind(v1::HOLD_FEED);
    hold.set_keeps_changes(true);
    hold.set_budget_bytes(kFeedBudget);
    hold.set_changes_above(changes_above);
  }
}

void Recover(ScriptedNode& node) {
  node.meta.mutable_history()->set_id(std::string(kHistoryDigits, 'e'));
}

void LoseFeedHold(Random& rng, ScriptedNode& node, bool by_recovery_too = true) {
  v1::ShardControlReply& shard = Any(rng, node.shards);
  const uint64_t dice = rng.Below(by_recovery_too ? 4 : 3);
  if (dice == 0) shard.mutable_holds()->RemoveLast();
  if (dice == 1) FeedHoldOn(shard)->set_over_budget(true);
  if (dice == 2) FeedHoldOn(shard)->set_keeps_changes(false);
  if (dice == 3) Recover(node);
}

class FeedStreamTrial {
 public:
  FeedStreamTrial(Random& rng, Findings& findings) : rng_(rng), findings_(findings) {}

  void Run() {
    AddCommits();
    const uint64_t dice = rng_.Below(5);
    if (dice == 0) return RefuseStream();
    if (dice == 1) return InterruptStream();
    BeginAnywhere();
  }

 private:
  static constexpr uint64_t kCommits[] = {110, 120, 130, 140};
  static constexpr uint64_t kNever = 1'000;  // a new hold begins above it

  void AddCommits() {
    GiveFeed(node_, "feed", 100, oldest_);
    logs_.resize(node_.shards.size());
    if (rng_.Chance(1, 2)) node_.options.history.feed_buffer_bytes = 1;
    // A shard logs its commits in any order.
    for (std::vector<uint64_t> left(std::begin(kCommits), std::end(kCommits)); !left.empty();) {
      const uint64_t resolved = left.front() - 1;
      const uint64_t commit = Any(rng_, left);
      std::erase(left, commit);
      const uint64_t shard = rng_.Below(logs_.size());
      v1::ChangeRecord& record = logs_[shard].emplace_back();
      record.set_commit_ts(commit);
      record.set_resolved(resolved);
      record.add_writes()->set_key(storage::NodeKey(ElementId(commit)));
      record.mutable_writes(0)->set_value(graph::EncodeNode({ElementId(commit), {}, {}}));
      node_.shards[shard].set_next_change(logs_[shard].size());
    }
    node_.on_read = [this](uint16_t shard, const v1::ShardRequest& request) {
      if (before_page_) std::exchange(before_page_, nullptr)();
      const uint64_t number = request.changes().first();
      v1::ShardResponse response;
      response.mutable_changes()->set_next(number + 1);
      PutBytes(response.mutable_changes()->mutable_packed(),
               shard::EncodeRecord(logs_[shard][number]));
      return response;
    };
  }

  // Runs a stream, which must deliver the commits above `above`.
  absl::StatusOr<v1::ClientResponse> Stream(const std::string& from, uint64_t above) {
    request_.mutable_changes()->set_from(from);
    std::vector<uint64_t> received;
    const auto stream = [&] {
      const cluster::control::JobRef job = node_.NewJob(request_);
      job->caller.end = node_.context().env.clock.Monotonic() + Duration::Seconds(14);
      job->caller.backlog = [this] {
        return sides_.loop.now() < slow_until_ ? size_t{17} << 20 : 0;
      };
      job->caller.reply = [&](const v1::ClientResponse& part) {
        findings_.Holds("a slow client is awaited",
                        received.empty() || sides_.loop.now() >= slow_until_);
        for (const auto& one : part.admin().changes().transactions()) {
          received.push_back(one.commit_timestamp());
        }
      };
      received.clear();
      return cluster::feed::StreamChanges(job);
    };
    const uint32_t streams = node_.context().change_streams;
    absl::StatusOr<v1::ClientResponse> last = node_.AwaitDespite(failing_, stream);
    findings_.Equal("the open streams", streams, node_.context().change_streams);
    findings_.Equal(absl::StrCat("the commits after `", from, "`"),
                    absl::StrJoin(absl::c_upper_bound(kCommits, above), std::end(kCommits), " "),
                    absl::StrJoin(received, " "));
    return last;
  }

  void ExpectRedirect(v1::Redirect::Kind kind, const absl::StatusOr<v1::ClientResponse>& last) {
    if (!findings_.Succeeds(last.status())) return;
    findings_.Equal("the redirect", v1::Redirect::Kind_Name(kind),
                    v1::Redirect::Kind_Name(last->error().redirect().kind()));
  }

  void BeginAnywhere() {
    request_.mutable_changes()->set_until_now(true);
    node_.context().change_streams = 63;
    const uint64_t past = rng_.Below(6);
    if (past == 0) LoseFeedHold(rng_, node_);
    if (past == 1) node_.meta.clear_feed();
    if (past <= 1) oldest_ = kNever;
    // After `--arbiter-lost`, the lost side may have given out cursors of this history.
    const bool left = rng_.Chance(1, 3);
    if (left) node_.SetRole(RoleOf(v1::LIVE_NONE, uint64_t{2} << 32));
    const bool forked = left && past <= 1;
    const std::string own =
        node_.meta.has_history() ? node_.meta.history().id() : node_.cluster_id();
    const uint64_t at =
        Pick<uint64_t>(rng_, {99, oldest_ - 1, std::min<uint64_t>(oldest_, 130), 135});
    const Verdict if_old = at < oldest_ ? Refused("begins after timestamp") : Verdict();
    const uint64_t dice = rng_.Below(9);
    if (dice != 6) failing_ = DrawFailure(rng_, 24);
    if (failing_ == 0) slow_until_ = Duration::Milliseconds(50);
    if (dice == 0) return Expect(rng_.Chance(1, 2) ? "now" : "", kNever, {});
    if (dice == 1) return Expect("oldest", oldest_, {});
    if (dice == 2) return Expect(absl::StrCat(at), at, if_old);
    if (dice == 3) return Expect("999999", kNever, Refused("in the future"));
    if (dice == 4)
      return Expect(Pick<std::string>(rng_, {own + ":0", own + ":x", "then"}), kNever,
                    Invalid("from"));
    if (dice == 5) return BeginAtTime(at, if_old);
    if (dice > 6)
      return Expect(absl::StrCat(own, ":", at), at, forked ? Refused("belongs to") : if_old);
    Expect(std::string(kHistoryDigits, 'f') + ":120", kNever, Refused("belongs to history"));
    findings_.Whether("a refused cursor has begun a feed", past != 1, node_.meta.feed().has_hold());
  }

  void BeginAtTime(uint64_t at, const Verdict& if_old) {
    node_.marks.mutable_oldest()->set_timestamp(1);
    node_.marks.set_now_unix_ms(ClockModel().wall_unix_ms_at_start);
    *node_.marks.mutable_marks() = shard::PackMarks({{1, Timestamp(at)}});
    const uint64_t primary_since = at + rng_.Below(2);
    Any(rng_, node_.shards).mutable_live()->set_serves_from(primary_since);
    Expect("2020-01-01T00:00:00Z", at, primary_since > at ? Refused("became the primary") : if_old);
  }

  void Expect(const std::string& from, uint64_t above, const Verdict& verdict) {
    const absl::StatusOr<v1::ClientResponse> last = Stream(from, verdict.ok() ? above : kNever);
    if (!findings_.Ends(verdict, last.status()) || !last.ok()) return;
    findings_.Holds("the last cursor is given", !last->admin().changes().cursor().empty());
  }

  void RefuseStream() {
    const uint64_t dice = rng_.Below(6);
    if (dice == 0) node_.options.history.changes_retention = Duration();
    if (dice == 1) node_.context().change_streams = 64;
    if (dice <= 1)
      return Expect("oldest", kNever, dice == 0 ? Refused("disabled") : TryLater("streams_max"));
    node_.SetRole(RoleOf(dice == 2 ? v1::LIVE_FOLLOWER : v1::LIVE_FENCED));
    request_.mutable_changes()->set_until_now(true);
    request_.mutable_changes()->set_through_proxy(dice == 3);
    if (dice <= 3 && rng_.Chance(1, 2)) node_.meta.clear_feed();
    // The switch is cancelled, which only a client without a proxy waits for, and not for ever.
    if (dice != 4)
      node_.After(Duration::Seconds(1), [this] { node_.SetRole(RoleOf(v1::LIVE_PRIMARY)); });
    if (dice == 5) return Expect("oldest", oldest_, {});
    ExpectRedirect(dice == 2 ? v1::Redirect::MOVED : v1::Redirect::PAUSED,
                   Stream("oldest", kNever));
  }

  // Either before anything has been sent, or when the stream is idle.
  void InterruptStream() {
    const uint64_t dice = rng_.Below(8);
    if (dice == 7) return LoseRaceForHold();
    if (dice == 4) return ReplaceHoldBeforeFirstRound();
    if (dice == 5) return CancelSwitch();
    if (dice == 6) return ReceiveFeedMeanwhile();
    const bool early = dice != 3 && rng_.Chance(1, 2);
    const auto event = [this, dice, early] {
      if (dice == 0) node_.meta.mutable_users()->set_revision(1);
      if (dice == 1) node_.is_draining = true;
      if (dice == 2) early ? Recover(node_) : LoseFeedHold(rng_, node_, /*by_recovery_too=*/false);
      if (dice == 3) node_.shards[0].mutable_live()->set_serves_from(++node_.last_timestamp);
    };
    if (early) before_page_ = event;
    if (!early) node_.After(Duration::Milliseconds(100), event);
    const absl::StatusOr<v1::ClientResponse> last = Stream("oldest", early ? kNever : oldest_);
    findings_.Holds("the stream ends at once", sides_.loop.now() < Duration::Seconds(1));
    if (dice == 3) return ExpectRedirect(v1::Redirect::PAUSED, last);
    findings_.Ends(dice == 2 ? Refused("are not kept") : TryLater("continue from the last cursor"),
                   last.status());
  }

  // The stream outlasts the switch, so only the drain ends it.
  void CancelSwitch() {
    node_.After(Duration::Milliseconds(100), [this] { node_.SetRole(RoleOf(v1::LIVE_FENCED)); });
    node_.After(Duration::Milliseconds(600), [this] { node_.SetRole(RoleOf(v1::LIVE_PRIMARY)); });
    node_.After(Duration::Milliseconds(1'200), [this] { node_.is_draining = true; });
    findings_.Ends(TryLater("shutting down"), Stream("oldest", oldest_).status());
  }

  // The node takes the other side's feed over while it is examining a cursor of that feed.
  void ReceiveFeedMeanwhile() {
    const std::string history(kHistoryDigits, 'f');
    v1::FeedState feed = node_.meta.feed();
    feed.set_cursor_history(history);
    node_.meta.clear_feed();
    node_.accepts = [this, feed](uint16_t, const v1::ShardControl&) {
      if (!node_.meta.has_feed()) *node_.meta.mutable_feed() = feed;
      return true;
    };
    request_.mutable_changes()->set_until_now(true);
    Expect(history + ":120", 120, {});
  }

  // Another stream records its hold first. This one must use that, and release its own.
  void LoseRaceForHold() {
    v1::FeedState feed = node_.meta.feed();
    feed.set_revision(1);
    node_.meta.clear_feed();
    node_.before_meta = [this, feed](const v1::MetaRequest& request) {
      if (request.has_put_feed() && !node_.meta.has_feed()) *node_.meta.mutable_feed() = feed;
    };
    request_.mutable_changes()->set_until_now(true);
    Expect("oldest", oldest_, {});
    findings_.Equal("the holds of a shard", 1, node_.shards[0].holds_size());
  }

  void ReplaceHoldBeforeFirstRound() {
    node_.accepts = [this, closes = 0](uint16_t shard, const v1::ShardControl& control) mutable {
      if (shard == 0 && control.has_close() && ++closes == 2) node_.shards[0].clear_holds();
      return true;
    };
    request_.mutable_changes()->set_until_now(true);
    Expect("now", kNever, {});
  }

  Random& rng_;
  Findings& findings_;
  ScriptedSides sides_{rng_};
  ScriptedNode& node_ = sides_.cluster;
  uint64_t oldest_ = rng_.Chance(1, 2) ? 100 : 120;
  std::vector<std::vector<v1::ChangeRecord>> logs_;
  v1::AdminRequest request_;
  std::function<void()> before_page_;
  uint64_t failing_ = 0;
  Duration slow_until_;  // the client reads nothing
};

class FeedFollowerTrial {
 public:
  FeedFollowerTrial(Random& rng, Findings& findings) : rng_(rng), findings_(findings) {}

  void Run() {
    GiveFeed(primary_, "first", 100, oldest_);
    const uint64_t begin = Prepare();
    const absl::Status first = Pull();
    if (kind_ == kDeposed) {
      findings_.Ends({absl::StatusCode::kAborted}, first);
      return;
    }
    findings_.Ends(kind_ == kOvertaken ? TryLater("refused") : Verdict(), first);
    if (kind_ == kStoredEarlier) ExpectLoss(0);
    findings_.Succeeds(Pull());
    if (kind_ >= kOldVersion) return ExpectLoss(0);
    ExpectFeed(primary_.cluster_id(), begin);

    // The primary begins its feed anew, under the same history or another.
    const std::string history =
        rng_.Chance(1, 2) ? primary_.cluster_id() : std::string(kHistoryDigits, 'c');
    oldest_ = 950;
    GiveFeed(primary_, "second", oldest_, 0);
    primary_.meta.mutable_feed()->set_cursor_history(history);
    findings_.Succeeds(Pull());
    ExpectFeed(history, history == primary_.cluster_id() ? begin : oldest_);

    const auto day_ms =
        static_cast<uint64_t>(follower_.options.history.changes_retention.milliseconds());
    follower_.meta.mutable_past()->set_clock_ms(day_ms / 2);
    follower_.Pass(Duration::Seconds(3));
    findings_.Succeeds(Pull());
    findings_.Equal("the last use of the follower's feed", day_ms / 2,
                    follower_.meta.feed().used_ms());
  }

 private:
  enum Kind : uint8_t {
    kWithoutFeed,
    kFollowing,
    kOwnFeed,
    kLostHold,
    kOvertaken,
    kStoredEarlier,
    kDeposed,
    // The feed ends at the switch.
    kOldVersion,
    kOldPrimary,
    kDisabled,
    kOlderRelease,
    kOlderPrimaryRelease,
    kNoRoom,
  };
  static constexpr uint64_t kPulledAt = 900;

  // Returns the timestamp from which the follower can continue the feed.
  uint64_t Prepare() {
    const uint64_t stored = kStreamThrough + 20 * rng_.Below(2);
    Any(rng_, follower_.shards).mutable_live()->set_highest_stored(stored);
    const bool has_feed = kind_ == kFollowing || kind_ == kOwnFeed || kind_ == kLostHold;
    const uint64_t begun = rng_.Chance(1, 2) ? 90 : 300;
    if (has_feed) GiveFeed(follower_, "own", begun, 0);
    if (has_feed && kind_ != kOwnFeed)
      follower_.meta.mutable_feed()->set_cursor_history(primary_.cluster_id());
    if (kind_ == kLostHold) LoseFeedHold(rng_, follower_);
    if (kind_ == kStoredEarlier)
      Any(rng_, follower_.shards).mutable_live()->set_stored_earlier(true);
    if (kind_ == kDeposed)
      Any(rng_, follower_.shards).mutable_live()->mutable_role()->set_stream(9);
    if (kind_ == kOldVersion) Any(rng_, follower_.shards).set_cluster_version(9);
    if (kind_ == kOldPrimary) primary_.meta.set_cluster_version(9);
    if (kind_ == kDisabled) follower_.options.history.changes_retention = Duration();
    if (kind_ == kOlderRelease) sides_.DowngradeSource(&v1::SideRequest::has_follow_feed);
    while (kind_ == kNoRoom && follower_.shards[0].holds_size() < 1'024)
      follower_.shards[0].add_holds();
    follower_.accepts = [this, takes = 0](uint16_t shard, const v1::ShardControl& control) mutable {
      if (shard != 0 || !control.has_take_hold()) return true;
      return kind_ != kNoRoom && (kind_ != kOvertaken || ++takes > 1);
    };
    if (kind_ == kFollowing) return begun;
    if (kind_ == kOwnFeed) return std::max<uint64_t>(begun, 100);
    return kind_ == kStoredEarlier ? kPulledAt : stored;
  }

  absl::Status Pull() {
    feed_.BeforePull();
    v1::SideReply pulled = cluster::live::Summarize(primary_.context(), primary_.shards);
    pulled.set_timestamp(kPulledAt);
    if (kind_ == kOlderPrimaryRelease) pulled.clear_state();
    const uint64_t failing = kind_ == kOvertaken ? 0 : DrawFailure(rng_, 16);
    absl::Status status = (rng_.Chance(1, 4) ? primary_ : follower_).AwaitDespite(failing, [&] {
      return feed_.AfterPull(pulled, kStreamThrough);
    });
    feed_.NoteFollower(cluster::live::Summarize(follower_.context(), follower_.shards).state());
    return status;
  }

  void ExpectLoss(std::optional<uint64_t> continues_from) {
    const std::optional<v1::FeedLoss> loss = feed_.Loss();
    if (!findings_.Whether("a switch would warn", continues_from.has_value(), loss.has_value()))
      return;
    if (!loss) return;
    findings_.Equal("the oldest cursor that continues", *continues_from, loss->continues_from());
    findings_.Whether("the follower is expected to catch up",
                      kind_ == kStoredEarlier && *continues_from == 0,
                      absl::StrContains(loss->warning(), "yet"));
  }

  void ExpectFeed(const std::string& history, uint64_t begin) {
    findings_.Equal("the history of the cursors", history, follower_.meta.feed().cursor_history());
    findings_.Equal("the beginning of the feed", begin, follower_.meta.feed().hold().begin());
    ExpectLoss(begin > oldest_ ? std::optional(begin) : std::nullopt);
  }

  ScriptedSides& BeginStream() {
    sides_.BeginStream(kind_ == kOlderRelease || rng_.Chance(1, 2));
    return sides_;
  }

  Random& rng_;
  Findings& findings_;
  const Kind kind_ = static_cast<Kind>(rng_.Between(0, kNoRoom));
  uint64_t oldest_ = Pick<uint64_t>(rng_, {100, kStreamThrough, 600});
  ScriptedSides sides_{rng_};
  ScriptedNode& primary_ = BeginStream().primary();
  ScriptedNode& follower_ = sides_.follower();
  const cluster::live::StreamEnds ends_ = sides_.Ends();
  cluster::live::FeedFollower feed_{sides_.cluster.context(), ends_};
};

}  // namespace

void TryFeedStream(Random& rng, Findings& findings) {
  findings.Begin("feed", "a stream of changes");
  FeedStreamTrial(rng, findings).Run();
}

void TryFeedFollower(Random& rng, Findings& findings) {
  findings.Begin("feed", "the follower's feed");
  FeedFollowerTrial(rng, findings).Run();
}

// The retention is three rounds. A hold that has used more than 70 % of its budget keeps nothing.
void TryFeedKeeper(Random& rng, Findings& findings) {
  constexpr uint64_t kRoundMs = 2'100;
  constexpr uint64_t kRoundsKept = 3;
  constexpr uint64_t kRounds = 7;
  findings.Begin("feed", "the hold of the feed");
  ScriptedSides sides(rng);
  ScriptedNode& node = sides.cluster;
  node.options.history.changes_retention = Duration::Milliseconds(kRoundMs * kRoundsKept);
  const bool follows = rng.Chance(1, 2);
  if (follows) node.SetRole(RoleOf(v1::LIVE_FOLLOWER));
  GiveFeed(node, "feed", 100, 0);
  const auto percent = Pick<uint64_t>(rng, {0, 70, 71});
  Any(rng, node.shards).set_change_bytes(percent);
  const bool used = rng.Chance(2, 3);
  const uint64_t lost_in = rng.Below(kRounds * 3);
  cluster::feed::Keeper keeper(node.context());
  std::vector<uint64_t> newest;  // by round
  for (uint64_t round = 0; round < kRounds && findings.ok(); ++round) {
    newest.push_back(follows ? 200 + 10 * round : node.last_timestamp);
    for (v1::ShardControlReply& shard : node.shards)
      shard.mutable_live()->set_through(205 + 10 * round);
    Any(rng, node.shards).mutable_live()->set_through(200 + 10 * round);
    node.meta.mutable_past()->set_clock_ms(round * kRoundMs);
    node.meta.mutable_past()->set_last_timestamp(node.last_timestamp);
    if (used) node.meta.mutable_feed()->set_used_ms(round * kRoundMs);
    if (round == lost_in) LoseFeedHold(rng, node);
    keeper.Tick();
    node.Pass(Duration::Milliseconds(kRoundMs));
    // An unused hold lasts for the retention, a quarter more, and 3 s.
    const bool ends = round == lost_in || (!used && round == kRounds - 1);
    findings.Whether("the feed has a hold", !ends, node.meta.feed().has_hold());
    for (v1::ShardControlReply& shard : node.shards) {
      const v1::ShardHold* const hold = FeedHoldOn(shard);
      if (!findings.Whether("a shard has the hold", !ends, hold != nullptr) || ends) continue;
      const uint64_t kept = percent > 70 ? 0 : kRoundsKept;
      findings.Equal("the timestamp through which changes are dropped",
                     round < kept ? 100 : newest[round - kept], hold->changes_above());
    }
    if (ends) break;
  }
}

}  // namespace graphdb::sim::jobs
