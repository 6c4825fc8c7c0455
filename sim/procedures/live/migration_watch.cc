#include "sim/procedures/live/migration_watch.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/storage/element_keys.h"
#include "core/storage/mvcc.h"
#include "sim/oracles/digest_model.h"
#include "sim/oracles/key_elements.h"
#include "sim/procedures/live/event_rules.h"

namespace graphdb::sim {
namespace {

// Computing a digest reads the whole shard.
constexpr uint64_t kEntriesPerDigestCheck = 32;

Clue ClueOf(Side side, ShardId shard) {
  return {.groups = {side == Side::kSource ? SourceGroup(shard) : shard}};
}

std::string NameOf(Side side, ShardId shard) {
  return absl::StrCat("shard ", shard.value(), " of ", SideName(side));
}

}  // namespace

MigrationWatch::MigrationWatch(Deployment& deployment, LiveHistory& history)
    : deployment_(deployment),
      history_(history),
      source_(deployment.world(Side::kSource).options().shards),
      cluster_(deployment.world(Side::kCluster).options().shards) {
  for (const Side side : kBothSides) {
    deployment.world(side).SetApplyListener(
        [this, side](ShardId group, LogIndex index, const env::KvBatch& batch) {
          OnBatch(side, group, index, batch);
        });
  }
}

void MigrationWatch::AllowDamage(std::string key) {
  damaged_.emplace_back(state_.stream().id(), std::move(key));
}

bool MigrationWatch::RolesAreChanging() const {
  return !HasRole(Side::kSource) || !HasRole(Side::kCluster);
}

bool MigrationWatch::HasRole(Side side) const {
  return absl::c_all_of(committed(side).shards(), [this](const v1::ShardStateRecord& shard) {
    return shard.live().role().epoch() >= state_.epoch();
  });
}

std::vector<std::string> MigrationWatch::Differences(Timestamp at) const {
  return DifferingKeys(source_.ContentAt(at), cluster_.ContentAt(at));
}

Clue MigrationWatch::ClueOfDifference(const std::string& key, Timestamp at) const {
  const auto text = [&](Side side) {
    const CommittedState::Content content =
        (side == Side::kSource ? source_ : cluster_).ContentAt(at);
    const auto it = content.find(key);
    return absl::StrCat(it == content.end() ? "absent" : absl::CHexEscape(it->second), " on ",
                        SideName(side));
  };
  return WithValues(text(primary()), text(OtherSide(primary())), {.elements = ElementsOfKey(key)});
}

void MigrationWatch::OnBatch(Side side, ShardId group, LogIndex index, const env::KvBatch& batch) {
  CommittedState& committed = side == Side::kSource ? source_ : cluster_;
  if (group == kMetaGroup) {
    if (!committed.Apply(group, index, batch) || side == Side::kSource) return;
    const v1::LiveCell& cell = committed.meta().live();
    const uint64_t known = std::exchange(revision_, cell.revision());
    if (known == revision_) return;
    v1::LiveState next;
    GRAPHDB_CHECK(next.ParseFromString(cell.state()));
    return OnState(std::move(next), known + 1 == revision_);
  }
  const v1::LiveRole before = committed.shards()[group.value()].live().role();
  const uint64_t through = committed.shards()[group.value()].live().through();
  if (!committed.Apply(group, index, batch)) return;
  const v1::LiveRole& role = committed.shards()[group.value()].live().role();
  const bool apart = side == Side::kCluster && !cluster_attached_;
  deployment_.NoteWritten(side, batch, apart || role.mode() == v1::LIVE_FOLLOWER);
  NoteCommits(side, group, batch);
  if (role.epoch() != before.epoch() || role.mode() != before.mode()) {
    OnRole(side, group, before);
  } else if (role.mode() == v1::LIVE_FOLLOWER) {
    if (state_.phase() == v1::MIGRATION_SWITCHING && on_step_) on_step_();
    if (role.stream() != 0) CheckFollowerEntry(side, group, through, batch);
  }
  if (++entries_ % kEntriesPerDigestCheck == 0) CheckDigest(side, group);
}

// `through` is the shard's before the entry.
void MigrationWatch::CheckFollowerEntry(Side side, ShardId shard, uint64_t through,
                                        const env::KvBatch& batch) {
  const auto fail = [&](absl::string_view what) {
    deployment_.Fail(
        Violation{"follower",
                  absl::StrCat(NameOf(side, shard), " follows and is complete through timestamp ",
                               through, ", but ", what),
                  ClueOf(side, shard)});
  };
  const v1::ShardStateRecord& state = committed(side).shards()[shard.value()];
  if (state.read_floor() > state.live().through()) {
    fail(absl::StrCat("raises its read floor to ", state.read_floor()));
  }
  for (const env::KvBatch::Op& op : batch.ops()) {
    if (op.kind != env::KvBatch::Kind::kPut) continue;
    if (storage::TagOfKey(op.key) == storage::Tag::kChangeLog && !has_feed_) {
      fail("logs a change that no feed needs");
    }
    absl::string_view logical;
    Timestamp ts;
    if (!IsVersionKey(op.key) || !storage::SplitVersionedKey(op.key, &logical, &ts)) continue;
    if (ts.value() <= through) fail("stores " + storage::DescribeKey(op.key));
  }
}

void MigrationWatch::OnLinkResponse(const v1::ClientResponse& response) {
  v1::SideReply reply;
  GRAPHDB_CHECK(reply.ParseFromString(response.admin().migration_link()));
  const bool completes_round = reply.resolved() != 0 && !reply.refused();
  if (!completes_round || reply.state().role().mode() == v1::LIVE_PRIMARY) return;
  deployment_.Fail(
      Violation{"fence",
                absl::StrCat("the source is fenced, but offers timestamp ", reply.timestamp(),
                             " for shifted reads"),
                WithValues("no timestamp", absl::StrCat("timestamp ", reply.timestamp()))});
}

void MigrationWatch::NoteCommits(Side side, ShardId shard, const env::KvBatch& batch) {
  if (side == Side::kCluster && !cluster_attached_) return;
  std::vector<RetryWatch::Commit> commits;
  const v1::LiveMode mode = committed(side).shards()[shard.value()].live().role().mode();
  deployment_.Check(side, retries_.OnBatch(shard, mode, batch, &commits));
  if (mode != v1::LIVE_FOLLOWER) {
    for (const shard::RequestAge& fence : RetryWatch::FencesIn(shard, batch)) {
      history_.OnFence(fence.session, fence.sequence, {side == Side::kCluster, fence.ts, {}});
    }
  }
  for (const auto& [session, sequence, record] : commits) {
    if (side != primary() && !abandoned_) {
      Clue clue = ClueOf(side, shard);
      clue.txn = Timestamp(record.start_ts());
      deployment_.Fail(Violation{
          "fence",
          absl::StrCat(NameOf(side, shard), " committed a write at timestamp ", record.commit_ts(),
                       ", but ", SideName(primary()), " is the primary"),
          WithValues("no commit", TimestampText(Timestamp(record.commit_ts())), clue)});
    }
    const LiveHistory::Commit commit{side == Side::kCluster, Timestamp(record.commit_ts()), {}};
    deployment_.Check(Side::kCluster,
                      history_.OnCommit(session, sequence, commit, record.result()));
  }
}

bool MigrationWatch::Serves(Side side) const {
  if (side == Side::kCluster && !cluster_attached_) return false;
  const std::vector<v1::ShardStateRecord>& shards = committed(side).shards();
  return std::any_of(shards.begin(), shards.end(), [](const v1::ShardStateRecord& shard) {
    const v1::LiveMode mode = shard.live().role().mode();
    return mode == v1::LIVE_NONE || mode == v1::LIVE_PRIMARY;
  });
}

void MigrationWatch::OnRole(Side side, ShardId shard, const v1::LiveRole& before) {
  const v1::LiveRole& role = committed(side).shards()[shard.value()].live().role();
  const std::string change =
      absl::StrCat(NameOf(side, shard), " took the role ", v1::LiveMode_Name(role.mode()),
                   " at epoch ", role.epoch());
  if (deployment_.outside().trace().enabled()) {
    deployment_.outside().trace().Line(env::LogLevel::kInfo, kWorldActor, "migration", change);
  }
  if (role.epoch() <= before.epoch()) {
    deployment_.Fail(
        Mismatch("epoch", change, AtLeast(before.epoch() + 1), role.epoch(), ClueOf(side, shard)));
  }
  // With --arbiter-lost the operator vouches that the cluster is not running.
  if (Serves(Side::kSource) && Serves(Side::kCluster) && !abandoned_) {
    deployment_.Fail(Violation{"single-writer", absl::StrCat(change, ", so both sides serve"),
                               ClueOf(side, shard)});
  }
  if (on_step_) on_step_();
}

void MigrationWatch::OnState(v1::LiveState next, bool adjacent) {
  if (DescribePhase(next) != DescribePhase(state_)) deployment_.SayPhase(DescribePhase(next));
  cluster_attached_ = cluster_attached_ || next.phase() == v1::MIGRATION_BACKFILLING;
  deployment_.Check(Side::kCluster, CheckTransition(state_, next));
  deployment_.Check(Side::kCluster, CheckAudit(state_, next));
  if (!abandoned_) {
    CheckAlarms(next);
    if (next.switches() > state_.switches()) CheckSwitch(next);
    CheckCheckpoint(next);
  }
  if (adjacent) deployment_.Check(Side::kCluster, CheckEvents(state_, next));
  const bool is_step = next.epoch() != state_.epoch() || next.phase() != state_.phase();
  state_ = next;
  deployment_.set_primary(primary());
  next.clear_audit();
  states_.push_back(std::move(next));
  if (is_step && on_step_) on_step_();
}

void MigrationWatch::CheckAlarms(const v1::LiveState& next) {
  // A hold that is over its budget loses its records, and is not inherited by a stream.
  const bool caused = absl::StrContains(next.problem(), "holds.budget")
                          ? may_exceed_budget_
                          : may_lose_log_ || may_exceed_budget_ ||
                                (base_may_expire_ && !next.stream().base_hold().empty());
  const bool explained = absl::StrContains(next.problem(), "no longer has changes");
  if (next.phase() == v1::MIGRATION_STOPPED && !(caused && explained)) {
    deployment_.Fail(Violation{
        "needless-stop",
        "the migration stopped for a reason that the plan has not caused: " + next.problem(),
        {.groups = {kMetaGroup}}});
  }
  const bool damaged = std::any_of(damaged_.begin(), damaged_.end(), [&](const auto& damage) {
    return damage.first == next.stream().id();
  });
  if (next.read_mismatches() != 0 && !damaged) {
    deployment_.Fail("read-mismatch", "a shifted read had different results on the two sides");
  }
  if (!next.diverged() || state_.diverged() || damaged) return;
  const std::vector<std::string> keys = Differences(kMaxTimestamp);
  deployment_.Fail(
      Violation{"copy",
                absl::StrCat("the digests differ at the fence, and the sides differ in ",
                             keys.size(), " keys", keys.empty() ? "" : ", first in ",
                             keys.empty() ? "" : storage::DescribeKey(keys[0])),
                keys.empty() ? Clue() : ClueOfDifference(keys[0], kMaxTimestamp)});
}

void MigrationWatch::CheckSwitch(const v1::LiveState& next) {
  const std::string name = DescribePhase(state_);
  if (Serves(primary())) {
    deployment_.Fail(
        Violation{"fence",
                  absl::StrCat("the ", name, " was decided while ", SideName(primary()),
                               " still served clients"),
                  WithValues("every shard is fenced", absl::StrCat(SideName(primary()), " serves"),
                             {.groups = {kMetaGroup}})});
  }
  if (history_.newest_commit().value() > next.last_switch().fence_timestamp()) {
    deployment_.Fail(
        Mismatch("fence", "the fence of the " + name,
                 absl::StrCat("at least the commit timestamp ", history_.newest_commit().value()),
                 absl::StrCat("timestamp ", next.last_switch().fence_timestamp())));
  }
  CheckDigests();
  deployment_.Check(Side::kCluster, retries_.CheckFollower(committed(OtherSide(primary()))));
  const std::vector<std::string> keys = Differences(kMaxTimestamp);
  if (keys.empty()) return;
  deployment_.Fail(
      Violation{"switch",
                absl::StrCat("the ", name, " was decided while the sides differed in ", keys.size(),
                             " keys, first in ", storage::DescribeKey(keys[0])),
                ClueOfDifference(keys[0], kMaxTimestamp)});
}

void MigrationWatch::CheckCheckpoint(const v1::LiveState& next) {
  const Timestamp through(next.stream().progress().through());
  if (IsRunning(next) && next.stream().id() == state_.stream().id() &&
      through.value() != state_.stream().progress().through()) {
    CheckComplete("a checkpoint", through);
  }
}

void MigrationWatch::CheckComplete(absl::string_view claimant, Timestamp through) const {
  if (abandoned_ || through < std::max(source_.ReadFloor(), cluster_.ReadFloor())) return;
  for (const std::string& key : Differences(through)) {
    if (absl::c_linear_search(damaged_, std::pair(state_.stream().id(), key))) continue;
    deployment_.Fail(
        Violation{"copy",
                  absl::StrCat(claimant, " says that ", SideName(OtherSide(primary())),
                               " is complete through timestamp ", through.value(),
                               ", but the sides differ there in ", storage::DescribeKey(key)),
                  ClueOfDifference(key, through)});
    return;
  }
}

void MigrationWatch::CheckDigests() {
  for (const Side side : kBothSides) {
    for (size_t shard = 0; shard < committed(side).shards().size(); ++shard) {
      CheckDigest(side, ShardId(static_cast<uint16_t>(shard)));
    }
  }
}

void MigrationWatch::CheckDigest(Side side, ShardId shard) {
  const v1::LiveShard& live = committed(side).shards()[shard.value()].live();
  // Leaving a migration removes versions, and then the digest.
  if (!live.has_digest() || live.role().abandoned()) return;
  const v1::ShardDigest& digest = live.digest();
  if (digest.awaits_scan()) return;  // any error remains when it is complete
  CommittedState::Content content;
  committed(side).AddContent(shard, kMaxTimestamp, &content);
  v1::ShardDigest computed;
  for (const auto& [key, value] : content) {
    if (!digest.complete() && key >= digest.cursor()) break;
    AddToDigest(key, value, &computed);
  }
  const std::string expected = DigestText(computed);
  const std::string maintained = DigestText(digest);
  if (expected == maintained) return;
  deployment_.Fail(Violation{"digest",
                             absl::StrCat(NameOf(side, shard), " maintains the digest ", maintained,
                                          ", but its keys have the digest ", expected),
                             WithValues(expected, maintained, ClueOf(side, shard))});
}

}  // namespace graphdb::sim
