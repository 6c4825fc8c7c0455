// Holds that are refused, lost or outlived, moments of the past at the edges of what is kept, and
// cluster versions that arrive late or never.
#include <algorithm>
#include <memory>
#include <string>

#include "absl/algorithm/container.h"
#include "core/cluster/control/hold.h"
#include "core/cluster/control/past.h"
#include "core/cluster/control/standing_hold.h"
#include "core/cluster/control/switch_hold.h"
#include "core/cluster/control/version_gate.h"
#include "core/shard/time_marks.h"
#include "sim/procedures/live/trials/scripted_sides.h"
#include "sim/procedures/live/trials/trials.h"

namespace graphdb::sim::jobs {
namespace {

namespace control = cluster::control;

int64_t ShardsWithHold(const ScriptedNode& node) {
  return absl::c_count_if(node.shards, [](const v1::ShardControlReply& shard) {
    return absl::c_any_of(shard.holds(), [](const auto& hold) { return !hold.id().empty(); });
  });
}

// Shard 0 refuses so many holds, as it does if a later one has just ended.
void RefuseHolds(ScriptedNode& node, uint64_t refusals) {
  node.accepts = [refusals](uint16_t shard, const v1::ShardControl& entry) mutable {
    if (shard != 0 || !entry.has_take_hold() || refusals == 0) return true;
    --refusals;
    return false;
  };
}

// The reader ends before its hold is due, while it is being taken, or afterwards.
void TrySlowReader(Random& rng, ScriptedNode& node, Findings& findings) {
  std::shared_ptr<control::Hold> hold = control::Hold::ForReader(node.context());
  hold->TakeIfSlow(Timestamp(500));
  const uint64_t dice = rng.Below(4);
  if (dice == 2) node.RunUntil([&node] { return node.last_timestamp > 1'000; });
  if (dice == 3) node.RunUntil([&node] { return ShardsWithHold(node) == node.options.num_shards; });
  if (dice != 0) hold->ReleaseInBackground();
  if (dice == 0) hold.reset();
  node.Settle();
  findings.Equal("the shards that keep a reader's hold after its end", 0, ShardsWithHold(node));
}

// A hold renews itself until it is finished, released, or dropped by its job.
void TryEndOfHold(Random& rng, ScriptedNode& node, std::shared_ptr<control::Hold> hold,
                  Findings& findings) {
  node.applied.clear();
  node.Pass(Duration::Seconds(5));
  findings.Holds("it is renewed twice within its lease",
                 node.applied.size() >= 2 * node.shards.size() &&
                     node.applied[0].second.renew_hold().duration_ms() == 8'000);
  const uint64_t dice = rng.Below(4);
  if (dice == 0) hold.reset();
  if (dice == 1) Any(rng, node.shards).clear_holds();
  if (dice == 1) findings.Ends(Refused("has ended"), node.Await(hold->Renew()));
  if (dice == 2) node.options.holds.retention = Duration();
  if (dice >= 2) findings.Succeeds(node.Await(hold->Finish(Timestamp(900))));
  node.Settle();
  if (dice == 2)
    findings.Equal("the shards with a hold without retention", 0, ShardsWithHold(node));
  if (dice != 3) return;
  const v1::RenewHold& last = node.applied.back().second.renew_hold();
  findings.Holds("it keeps the changes for the retention",
                 last.finish() && last.timestamp() == 900 && last.duration_ms() > 8'000);
}

}  // namespace

void TryHold(Random& rng, Findings& findings) {
  findings.Begin("hold", "a hold");
  ScriptedSides sides(rng);
  ScriptedNode& node = sides.cluster;
  if (rng.Chance(1, 2)) return TrySlowReader(rng, node, findings);
  const bool copied = rng.Chance(1, 2);
  std::shared_ptr<control::Hold> hold = control::Hold::ForReader(node.context(), copied);
  hold->LimitLease(Duration::Seconds(8));
  const Timestamp at(rng.Chance(1, 4) ? 5'000 : 500);
  const uint64_t refusals = rng.Below(4);
  RefuseHolds(node, refusals);
  const bool full = refusals != 0 && rng.Chance(1, 8);
  while (full && node.shards[0].holds_size() < 1'024) node.shards[0].add_holds();
  const bool follows = rng.Chance(1, 3);
  const bool unreadable = rng.Chance(1, 3);
  if (follows) node.SetRole(RoleOf(v1::LIVE_FOLLOWER));
  Any(rng, node.shards).mutable_import()->set_unreadable(unreadable);
  Verdict expected;
  if (refusals == 3 || (follows && unreadable)) expected = {absl::StatusCode::kAborted};
  if (full) expected = Refused("holds.count_max");
  if (at.value() > node.last_timestamp && !copied) expected = Refused("in the future");
  findings.Ends(expected, node.Await(hold->Take(at)));
  findings.Equal("the shards with the hold", expected.ok() ? node.shards.size() : 0,
                 ShardsWithHold(node));
  if (!findings.ok() || !expected.ok()) return;
  findings.Equal("the oldest timestamp that it keeps", at.value(),
                 node.shards[0].holds(0).keeps_versions_from());
  TryEndOfHold(rng, node, std::move(hold), findings);
}

// What `hold list` shows of a hold that differs between its shards.
void TryHoldList(Random& rng, Findings& findings) {
  findings.Begin("hold", "the list of holds");
  control::ControlReplies shards(3);
  uint64_t remaining_ms = 100;
  uint64_t bytes = 0;
  bool finished = true;
  bool lost = false;
  for (v1::ShardControlReply& shard : shards) {
    shard.set_hold_clock_ms(rng.Below(60));
    shard.set_change_bytes(10 + rng.Below(10));
    const uint64_t flaw = &shard == &shards[1] ? rng.Below(4) : 3;
    lost = lost || flaw < 2;
    if (flaw == 0) continue;
    v1::ShardHold& hold = *shard.add_holds();
    hold.set_id("hold");
    hold.set_timestamp(9);
    hold.set_expires_ms(50);
    hold.set_bytes_at_start(10);
    hold.set_over_budget(flaw == 1);
    hold.set_keeps_versions_from(flaw == 2 ? 9 : 0);
    remaining_ms = std::min(remaining_ms, 50 - std::min<uint64_t>(shard.hold_clock_ms(), 50));
    if (flaw != 1) bytes += shard.change_bytes() - 10;
    finished = finished && flaw != 2;
  }
  const std::vector<control::HoldView> holds = control::MergeHolds(shards);
  if (!findings.Equal("the holds", 1, holds.size())) return;
  findings.Equal("the remaining time", remaining_ms, holds[0].info.remaining_ms());
  findings.Equal("the bytes", bytes, holds[0].info.bytes());
  findings.Whether("it is finished", finished, holds[0].finished);
  findings.Whether("it keeps versions", !finished, holds[0].info.keeps_versions());
  findings.Whether("it is lost", lost, !holds[0].info.lost().empty());
}

void TryStandingHold(Random& rng, Findings& findings) {
  findings.Begin("hold", "a standing hold");
  ScriptedSides sides(rng);
  ScriptedNode& node = sides.cluster;
  const uint64_t dice = rng.Below(7);
  if (dice == 0) node.SetRole(RoleOf(v1::LIVE_FOLLOWER));
  if (dice == 1) RefuseHolds(node, 1);
  const auto hold =
      node.Await(control::TakeStandingHold(node.context(), v1::HOLD_BACKUP, "history"));
  findings.Ends(dice == 0   ? Refused("not the primary")
                : dice == 1 ? TryLater("refused")
                            : Verdict(),
                hold.status());
  findings.Equal("the shards with the hold", dice < 2 ? 0 : node.shards.size(),
                 ShardsWithHold(node));
  if (!hold.ok()) return;
  v1::ShardControlReply& shard = Any(rng, node.shards);
  if (dice == 2) shard.mutable_import()->set_step(v1::IMPORT_COPY);
  if (dice == 3) shard.mutable_live()->set_serves_from(node.last_timestamp + 2);
  if (dice == 4) shard.mutable_holds(0)->set_over_budget(true);
  if (dice == 6) *shard.mutable_live()->mutable_role() = RoleOf(v1::LIVE_FENCED);
  const Verdict verdicts[] = {
      {}, {}, TryLater("import"), TryLater("paused"), Lost("holds.budget"), {}, TryLater("paused")};
  findings.Ends(verdicts[dice], node.Await(control::CloseLog(node.context(), *hold)).status());

  // A backup that is started later does not use the hold of a switch.
  v1::SetLiveRole set;
  node.meta.mutable_backup()->set_running(true);
  node.SetVersion(dice == 5 ? 10 : 11);
  control::AddSwitchHold(node.context(), node.meta, Timestamp(9), &set);
  if (!findings.Whether("a switch takes a hold", dice != 5, set.has_backup_hold()) || dice == 5)
    return;
  set.mutable_backup_hold()->mutable_hold()->mutable_primary_from();
  const bool restarted = rng.Chance(1, 2);
  if (restarted) node.meta.mutable_backup()->set_started_unix_ms(1);
  findings.Whether("the backup uses it", !restarted,
                   control::IsSwitchHoldOf(node.meta, set.backup_hold().hold()));
}

void TryMoment(Random& rng, Findings& findings) {
  constexpr int64_t kNowMs = 50'000;
  findings.Begin("past", "a moment of the past");
  ScriptedSides sides(rng);
  ScriptedNode& node = sides.cluster;
  const uint64_t dice = rng.Below(12);
  node.marks.set_now_unix_ms(kNowMs);
  node.marks.mutable_oldest()->set_timestamp(dice == 0 ? 0 : 100);
  node.marks.set_replaced_at(rng.Chance(1, 2) ? 200 : 0);
  if (dice == 1) node.options.history.retention = Duration();
  if (dice == 2) node.marks.set_last_timestamp(node.last_timestamp);  // of a deposed leader
  const bool by_time = rng.Chance(1, 2);
  const bool future = dice == 3 || dice == 4;
  const auto at = future ? uint64_t{1'002} : Pick<uint64_t>(rng, {99, 100, 199, 200, 1'001});
  cluster::NamedMoment moment{Timestamp(by_time ? 0 : at), kNowMs + (future ? 1'001 : 1'000)};
  std::vector<shard::TimeMark> marks;
  if (by_time) marks.push_back({kNowMs, Timestamp(at)});
  if (by_time && dice == 5) marks.push_back({kNowMs, Timestamp(at + 1)});
  *node.marks.mutable_marks() = shard::PackMarks(marks);
  Verdict expected;
  if (at < node.marks.replaced_at()) expected = Refused("replaced the graph");
  if (at < 100) expected = Refused("no longer kept");
  if (marks.size() > 1) expected = Refused("ambiguous");
  if (future) expected = Refused("in the future");
  if (dice <= 2) expected = dice == 1 ? Refused("history.retention is 0") : TryLater("try again");
  const absl::StatusOr<Timestamp> found =
      node.Await(control::ResolveMoment(node.context(), moment));
  if (findings.Ends(expected, found.status()) && found.ok())
    findings.Equal("its timestamp", at, found->value());
}

void TryVersionGate(Random& rng, Findings& findings) {
  findings.Begin("version", "a command that needs a later cluster version");
  ScriptedSides sides(rng);
  ScriptedNode& node = sides.cluster;
  node.SetVersion(1);
  const bool rises = rng.Chance(5, 6);
  const uint64_t call = rng.Below(3);
  node.holds_upgrade = call != 0 && rng.Chance(1, 3);
  if (rises) node.After(Duration::Milliseconds(150), [&node] { node.SetVersion(9); });
  const bool arrives = rises && !node.holds_upgrade;
  const Verdict expected = arrives ? Verdict() : Refused("needs cluster version");
  if (call == 0)
    findings.Ends(expected, node.Await(control::ControlAll(node.context(), {})).status());
  if (call == 1) {
    findings.Ends(expected,
                  node.Await(control::AwaitOperationsVersion(node.context(), "it")).status());
  }
  if (call == 2) {
    const auto meta = node.Await(control::AwaitRisingVersion(node.context(), 9));
    findings.Equal("the version", arrives ? 9 : 1,
                   meta.value_or(v1::MetaStateView()).cluster_version());
  }
  findings.Whether("it waits for seconds", !rises && !node.holds_upgrade,
                   sides.loop.now() > Duration::Seconds(1));
}

}  // namespace graphdb::sim::jobs
