// The roles of a side's shards, which may differ while they change: what the side reports, and how
// it leaves its migration with `readonly disable --arbiter-lost` (rule M3).
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/cluster/feed/migration_role.h"
#include "core/cluster/live/follower_reads.h"
#include "core/cluster/live/leave.h"
#include "core/cluster/live/route.h"
#include "sim/procedures/live/trials/scripted_sides.h"
#include "sim/procedures/live/trials/trials.h"

namespace graphdb::sim::jobs {
namespace {

class LeaveTrial {
 public:
  LeaveTrial(Random& rng, Findings& findings) : rng_(rng), findings_(findings) {}

  void Run() {
    DrawSide();
    if (rng_.Chance(1, 5)) return TryWrongCommand();
    if (follows_ && through_ == 0 && !is_arbiter_)
      return ExpectRefusal(kMigrationId, "no complete");
    // The first run of the command may fail at any entry.
    const uint64_t failing = DrawFailure(rng_, 24);
    const uint64_t fails_at = failing == 0 ? rng_.Below(14) : 0;
    node_.accepts = [this, fails_at](uint16_t shard, const v1::ShardControl& control) {
      const bool may_fail = control.has_undo_copy() || control.live_role().serves_from() != 0;
      if (may_fail && ++entries_ == fails_at) return false;
      Watch(shard, control);
      return true;
    };
    absl::StatusOr<v1::ClientResponse> response = Leave(kMigrationId, failing);
    const bool repeats = fails_at != 0 && entries_ >= fails_at;
    if (repeats) findings_.Ends({absl::StatusCode::kAborted}, response.status());
    if (repeats) response = Leave(kMigrationId);
    if (!findings_.Succeeds(response.status())) return;
    if (!repeats && failing == 0) {
      findings_.Equal("the last write that is kept", follows_ ? through_ : 0,
                      response->admin().read_only().kept_through());
    }
    findings_.Whether("a write fence is mentioned", node_.shards[0].write_fence().enabled(),
                      !response->admin().read_only().note().empty());
    CheckLeft();
  }

 private:
  static constexpr uint64_t kHighest = 5'000;
  static constexpr uint64_t kIdBound = 900;

  // One shard may still have its role of the stream before, with a `through` that no longer counts.
  void DrawSide() {
    const v1::LiveMode mode =
        Pick(rng_, {v1::LIVE_PRIMARY, v1::LIVE_FENCED, v1::LIVE_FOLLOWER, v1::LIVE_FOLLOWER});
    follows_ = mode == v1::LIVE_FOLLOWER;
    has_followed_ = follows_ || rng_.Chance(1, 2);
    node_.SetRole(RoleOf(mode));
    const uint64_t lagging = rng_.Below(node_.shards.size() * 3);
    const bool backfills = rng_.Chance(1, 6);
    for (size_t number = 0; number < node_.shards.size(); ++number) {
      v1::LiveShard& live = *node_.shards[number].mutable_live();
      live.set_through(number == lagging ? 400 : backfills ? 0 : 100 + rng_.Below(9));
      if (number != lagging) through_ = std::max(through_, live.through());
      if (number != lagging) continue;
      *live.mutable_role() = RoleOf(rng_.Chance(1, 2) ? v1::LIVE_FENCED : v1::LIVE_FOLLOWER, 2);
      live.mutable_role()->set_stream(2);
    }
    for (const v1::ShardControlReply& shard : node_.shards) {
      was_follower_.push_back(shard.live().role().mode() == v1::LIVE_FOLLOWER);
    }
    if (has_followed_) Any(rng_, node_.shards).mutable_live()->set_highest(kHighest);
    if (has_followed_) Any(rng_, node_.shards).mutable_live()->set_id_bound(kIdBound);
    node_.shards[0].mutable_write_fence()->set_enabled(rng_.Chance(1, 3));
    node_.meta.mutable_backup()->set_running(rng_.Chance(1, 2));
    if (rng_.Chance(1, 5)) node_.SetVersion(10);
    v1::Schema& schema = *node_.meta.mutable_schema();
    *schema.add_indexes() = OnlineIndex("index");
    *schema.add_indexes() = OnlineIndex("unique", /*unique=*/true);
    schema.add_key_sets()->set_generation(1);
    is_arbiter_ = rng_.Chance(1, 4);
    sides_.state.set_migration_id(is_arbiter_ ? kMigrationId : "");
    sides_.state.set_phase(is_arbiter_ ? v1::MIGRATION_ABORTED : v1::MIGRATION_NONE);
    sides_.StoreState();
  }

  absl::StatusOr<v1::ClientResponse> Leave(const std::string& id, uint64_t failing = 0) {
    v1::AdminRequest request;
    request.mutable_read_only()->set_arbiter_lost(id);
    return node_.AwaitDespite(failing,
                              [&] { return cluster::live::LeaveMigration(node_.NewJob(request)); });
  }

  void ExpectRefusal(const std::string& id, const char* words) {
    findings_.Ends(Refused(words), Leave(id).status());
    findings_.Equal("the entries of a refused command", 0, node_.applied.size());
  }

  void TryWrongCommand() {
    if (!is_arbiter_) return ExpectRefusal("another", "nothing was changed");
    sides_.state.set_phase(v1::MIGRATION_STREAMING);
    sides_.StoreState();
    ExpectRefusal(kMigrationId, "the arbiter is not lost");
  }

  // A shard removes its copies in two pages, and none serves before all have done so.
  void Watch(uint16_t shard, const v1::ShardControl& control) {
    if (control.has_undo_copy()) {
      const v1::UndoCopy& undo = control.undo_copy();
      findings_.Equal("the timestamp above which versions go", through_, undo.above());
      findings_.Holds("only a stopped follower removes versions",
                      follows_ && was_follower_[shard] && !serves_ &&
                          undo.epoch() == node_.shards[shard].live().role().epoch());
      node_.shards[shard].set_undo_after(undo.after_key().empty() ? "half" : "");
      if (undo.after_key() == "half") undone_.insert(shard);
    }
    if (!control.has_live_role() || control.live_role().role().mode() != v1::LIVE_NONE) return;
    const v1::SetLiveRole& set = control.live_role();
    serves_ = true;
    findings_.Equal("the shards without unfinished copies",
                    follows_ ? absl::c_count(was_follower_, true) : 0, undone_.size());
    findings_.Holds(
        "it serves above what it has copied",
        !has_followed_ || (set.serves_from() > kHighest && node_.meta.id_floor() >= kIdBound));
    const bool continues_backup =
        has_followed_ && node_.meta.backup().running() && node_.meta.cluster_version() > 10;
    findings_.Whether("the backup gets a hold", continues_backup, set.has_backup_hold());
    findings_.Whether("the backup learns of a loss", continues_backup && !is_arbiter_,
                      set.backup_hold().hold().primary_lost());
  }

  void CheckLeft() {
    for (const v1::ShardControlReply& shard : node_.shards) {
      const v1::LiveRole& role = shard.live().role();
      findings_.Holds("every shard has left for good", role.mode() == v1::LIVE_NONE &&
                                                           role.abandoned() && role.stream() == 0 &&
                                                           role.epoch() > (uint64_t{1} << 32));
      findings_.Whether("the shards have a new schema", follows_, shard.schema().revision() != 0);
    }
    const v1::Schema& schema = node_.meta.schema();
    findings_.Equal("the phase of an index", v1::INDEX_ONLINE, schema.indexes(0).phase());
    findings_.Whether("a constraint is validated again", follows_,
                      schema.indexes(1).phase() == v1::INDEX_VALIDATING &&
                          schema.indexes(1).created() == 1 && schema.enforced_since() == 1);
    findings_.Whether("its keys are built again", follows_, schema.key_sets(0).retired());
  }

  Random& rng_;
  Findings& findings_;
  ScriptedSides sides_{rng_};
  ScriptedNode& node_ = sides_.cluster;
  bool follows_ = false;
  bool has_followed_ = false;
  bool is_arbiter_ = false;
  bool serves_ = false;
  uint64_t through_ = 0;
  uint64_t entries_ = 0;
  std::vector<bool> was_follower_;
  std::set<uint16_t> undone_;
};

// The shards have the last two roles of a side. Returns what the side is to its clients.
v1::MigrationRoute::Role DrawRoles(Random& rng, ScriptedNode& node) {
  const auto draw = [&rng] { return static_cast<v1::LiveMode>(rng.Between(0, v1::LiveMode_MAX)); };
  const v1::LiveMode earlier = draw();
  v1::LiveRole newest = RoleOf(draw());
  newest.set_abandoned(newest.mode() == v1::LIVE_FENCED && rng.Chance(1, 2));
  newest.add_other_side("other:1");
  newest.add_other_side_bolt("other:2");
  node.SetRole(newest);
  const bool changing = rng.Chance(1, 2);
  if (changing) *Any(rng, node.shards).mutable_live()->mutable_role() = RoleOf(earlier, 2);
  if (newest.mode() == v1::LIVE_FOLLOWER || newest.abandoned()) return v1::MigrationRoute::FOLLOWER;
  const bool waits = changing && (earlier == v1::LIVE_FOLLOWER || earlier == v1::LIVE_FENCED);
  if (waits || newest.mode() == v1::LIVE_FENCED) return v1::MigrationRoute::PAUSED;
  return newest.mode() == v1::LIVE_NONE ? v1::MigrationRoute::NONE : v1::MigrationRoute::PRIMARY;
}

}  // namespace

void TryLeaving(Random& rng, Findings& findings) {
  findings.Begin("command", "`readonly disable --arbiter-lost`");
  LeaveTrial(rng, findings).Run();
}

void TryRoute(Random& rng, Findings& findings) {
  using Route = v1::MigrationRoute;
  findings.Begin("status", "the route of a side");
  ScriptedSides sides(rng);
  ScriptedNode& node = sides.cluster;
  Route expected;
  expected.set_role(DrawRoles(rng, node));
  expected.set_cluster_id(node.cluster_id());
  expected.set_migration_id(kMigrationId);
  expected.add_other_side("other:1");
  expected.add_other_side_bolt("other:2");
  const absl::StatusOr<Route> confirmed = node.Await(cluster::live::ConfirmedRole(node.context()));
  findings.Same("the confirmed role", expected, confirmed.value_or(Route()));

  const bool serves = expected.role() == Route::NONE || expected.role() == Route::PRIMARY;
  findings.Whether("writes are accepted", serves,
                   cluster::live::WhyWritesAreRefused(node.shards).empty());
  const v1::Redirect redirect = cluster::feed::RedirectOf(node.shards, Timestamp())
                                    .value_or(v1::ClientResponse())
                                    .error()
                                    .redirect();
  findings.Whether("the feed waits", expected.role() == Route::PAUSED,
                   redirect.kind() == v1::Redirect::PAUSED);
  findings.Whether("the feed has moved", expected.role() == Route::FOLLOWER,
                   redirect.kind() == v1::Redirect::MOVED && redirect.addresses_size() == 1);

  // A cluster whose own migration has left it without a role may be the source of the next.
  v1::LiveState& state = sides.state;
  state.set_migration_id(Pick<std::string>(rng, {kMigrationId, "own", ""}));
  state.set_phase(Pick(rng, {v1::MIGRATION_STREAMING, v1::MIGRATION_FINALIZED}));
  state.set_cluster_is_primary(state.phase() == v1::MIGRATION_FINALIZED || rng.Chance(1, 2));
  state.set_source_cluster("source");
  state.set_paused(rng.Chance(1, 2));
  state.set_read_percent(10);
  state.set_epoch(3);
  sides.StoreState();
  const bool is_source = state.migration_id() == "own" && expected.role() != Route::NONE &&
                         state.phase() == v1::MIGRATION_FINALIZED;
  if (!state.migration_id().empty() && !is_source) {
    expected.set_migration_id(state.migration_id());
    expected.set_source_cluster("source");
    expected.set_phase(state.phase());
    expected.set_cluster_is_primary(state.cluster_is_primary());
    expected.set_read_percent(state.paused() ? 0 : 10);
    expected.set_epoch(3);
  }
  findings.Same("the route", expected, cluster::live::OwnRoute(node.context()));
}

void TryImportIntoFollower(Random& rng, Findings& findings) {
  findings.Begin("import", "an import into a side");
  ScriptedSides sides(rng);
  const uint64_t dice = rng.Below(9);
  sides.BeginStream(/*cluster_is_primary=*/dice == 0);
  v1::AdminRequest request;
  v1::ImportBegin& file = *request.mutable_import()->mutable_begin();
  file.set_source_cluster(dice == 1 ? "another" : sides.source.cluster_id());
  if (dice == 2) sides.state.set_phase(v1::MIGRATION_ABORTED);
  if (dice == 3) file.set_repair_to_digest("digest");
  if (dice == 4) sides.state.set_paused(true);
  if (dice == 5) sides.state.set_phase(v1::MIGRATION_STOPPED);
  sides.StoreState();
  const bool has_data = rng.Chance(1, 2);
  file.set_to_timestamp(kStreamThrough + (has_data ? 0 : 1));
  const bool arrives = dice > 6;
  sides.cluster.After(Duration::Milliseconds(300), [&sides, arrives] {
    if (arrives) sides.cluster.shards[0].mutable_live()->set_through(kStreamThrough + 1);
  });
  const cluster::control::JobRef job = sides.cluster.NewJob(request);
  job->caller.end = sides.cluster.context().env.clock.Monotonic() + Duration::Seconds(1);
  Verdict expected;
  if (!has_data && !arrives) expected = TryLater("still copying");
  if (!has_data && dice < 6) expected = Refused(dice == 4 ? "paused" : "stopped");
  if (dice < 4) expected = Refused(dice == 3 ? "--force-consistency" : "imports only the files");
  const absl::StatusOr<v1::ImportProgress> progress =
      sides.cluster.Await(cluster::live::ImportByFollowing(job));
  if (!findings.Ends(expected, progress.status()) || !progress.ok()) return;
  findings.Holds(
      "the follower has the file's data",
      progress->done() && progress->followed() && progress->through() >= file.to_timestamp());
}

}  // namespace graphdb::sim::jobs
