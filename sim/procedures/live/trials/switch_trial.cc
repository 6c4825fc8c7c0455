// What must hold before the follower becomes the primary: the schema that it has adopted (rule M7),
// and the conditions at the fence (rule M3).
#include <memory>
#include <string>

#include "core/cluster/live/side_indexes.h"
#include "core/cluster/live/switch.h"
#include "sim/procedures/live/trials/scripted_sides.h"
#include "sim/procedures/live/trials/trials.h"

namespace graphdb::sim::jobs {
namespace {

using cluster::live::IndexFollower;

void GiveSchema(ScriptedNode& node, uint64_t revision,
                const std::vector<v1::SchemaIndex>& indexes) {
  v1::Schema& schema = *node.meta.mutable_schema();
  schema.set_revision(revision);
  schema.mutable_indexes()->Assign(indexes.begin(), indexes.end());
  for (v1::ShardControlReply& shard : node.shards) *shard.mutable_schema() = schema;
}

std::string NamesIn(const v1::Schema& schema) {
  std::string names;
  for (const v1::SchemaIndex& index : schema.indexes()) names += index.definition().name() + " ";
  return names;
}

v1::MigrationCheck CompareIndexes(ScriptedSides& sides, cluster::live::Stream& stream) {
  sides.loop.RunUntil(sides.loop.now() + Duration::Seconds(2));
  stream.indexes()->Poll();
  sides.cluster.Settle();
  return IndexFollower::Check(stream.indexes().get());
}

// Returns the words of the reason for which the switch must be cancelled, or an empty string.
std::string DrawObstacleAtFence(Random& rng, ScriptedSides& sides) {
  v1::ShardControlReply& primary = Any(rng, sides.primary().shards);
  v1::ShardControlReply& follower = Any(rng, sides.follower().shards);
  v1::ShardDigest& digest =
      *(rng.Chance(1, 2) ? primary : follower).mutable_live()->mutable_digest();
  switch (rng.Below(14)) {
    case 0:
      digest.set_complete(false);
      return "digests are not ready";
    case 1:
    case 2:
      primary.set_digest_damage("damaged");
      // A switch has confirmed the digest, unless a repair has copied the graph since.
      return sides.state.switches() != 0 && sides.state.stream().base() != 0 ? "" : "damaged";
    case 3:
      rng.Chance(1, 2) ? digest.set_low(1) : digest.set_relationships(1);
      return "but the follower has";
    case 4:
      follower.mutable_write_fence()->set_enabled(true);
      return "read-only";
    case 5:
      follower.mutable_write_fence()->set_enabled(rng.Chance(1, 2));
      primary.mutable_write_fence()->set_enabled(true);
      return "";
    case 6:
      sides.primary().meta.mutable_schema()->set_revision(9);
      return "have just changed";
    case 7:
      follower.mutable_schema()->clear_origin();
      follower.mutable_schema()->set_revision(follower.schema().revision() + 1);
      *follower.mutable_schema()->add_indexes() = OnlineIndex("stray");
      return "have just changed";
    case 8:
      rng.Chance(1, 2) ? primary.clear_holds() : primary.mutable_holds(0)->set_over_budget(true);
      return "no longer has changes";
    case 9:
      (rng.Chance(1, 2) ? sides.primary() : sides.follower()).accepts =
          [](uint16_t shard, const v1::ShardControl&) { return shard != 0; };
      return "expected role";
    case 10:  // a shard of the follower has not received the schema
      follower.clear_schema();
      return sides.primary().meta.schema().revision() == 0 ? "" : "have just changed";
    case 11:  // the fence waits for a prepared transaction
      primary.set_prepared(1);
      sides.cluster.After(Duration::Milliseconds(20), [&primary] { primary.clear_prepared(); });
      return "";
    default:
      return "";
  }
}

void CheckDecided(Random& rng, ScriptedSides& sides, const v1::LiveState& stored,
                  Findings& findings) {
  const uint64_t fence = stored.last_switch().fence_timestamp();
  findings.Equal("the fence timestamp", sides.primary().last_timestamp, fence);
  findings.Equal("the bound of the ids", 77, stored.last_switch().id_bound());
  findings.Whether("the last switch's warning is kept", false,
                   stored.last_switch().has_feed_loss());
  // The new primary cannot rely on the call that raises its allocators ahead of time.
  ScriptedNode& next = sides.follower();
  next.last_timestamp = rng.Chance(1, 2) ? 10 : fence + 10;
  next.meta.set_id_floor(rng.Chance(1, 2) ? 77 : 76);
  next.meta.mutable_backup()->set_running(rng.Chance(1, 2));
  const bool carries_backup = rng.Chance(3, 4);
  if (!carries_backup) next.SetVersion(10);
  const cluster::live::Side side = cluster::live::PrimaryOf(stored);
  v1::SideRequest request;
  *request.mutable_assign() = cluster::live::AssignmentOf(sides.cluster.context(), stored, side);
  // An arbiter of an earlier release does not tell the time.
  if (rng.Chance(1, 3)) request.mutable_assign()->mutable_set()->clear_last_switch();
  const auto assign = [&] {
    return sides.link.Call(cluster::live::SourceOf(stored), side, request);
  };
  if (!findings.Succeeds(next.AwaitDespite(DrawFailure(rng, 5), assign).status())) return;
  const v1::SetLiveRole& set = next.applied.back().second.live_role();
  findings.Holds("the new primary begins above the old one",
                 set.serves_from() > fence && next.meta.id_floor() >= 77);
  findings.Whether("it may attach to the migration", false, set.attach());
  findings.Whether("its backup gets a hold", carries_backup && next.meta.backup().running(),
                   set.has_backup_hold());
  findings.Holds("it knows the time of the switch",
                 !carries_backup || set.last_switch().unix_ms() != 0);

  // Such an arbiter gives the new follower the fence timestamp only as its base.
  const cluster::live::Side other = cluster::live::FollowerOf(stored);
  *request.mutable_assign() = cluster::live::AssignmentOf(sides.cluster.context(), stored, other);
  if (rng.Chance(1, 2)) request.mutable_assign()->mutable_set()->clear_last_switch();
  findings.Succeeds(
      next.Await(sides.link.Call(cluster::live::SourceOf(stored), other, request)).status());
  findings.Equal("where the old primary's backup ends", fence,
                 sides.primary().applied.back().second.live_role().last_switch().timestamp());
}

}  // namespace

void TrySwitch(Random& rng, Findings& findings) {
  findings.Begin("switch", "a switch");
  ScriptedSides sides(rng);
  sides.BeginStream(rng.Chance(1, 2));
  v1::LiveState& state = sides.state;
  if (rng.Chance(1, 2)) {
    state.mutable_stream()->clear_base();
    state.mutable_stream()->mutable_progress()->set_copy_at(kStreamThrough);
  }
  if (!state.cluster_is_primary()) state.set_read_percent(50);
  state.mutable_last_switch()->mutable_feed_loss()->set_warning("of an earlier switch");
  sides.primary().meta.set_id_bound(77);
  if (rng.Chance(2, 3)) GiveSchema(sides.primary(), 4, {OnlineIndex("first")});
  cluster::live::Stream stream(sides.cluster.context(), sides.link, state);
  findings.Equal("the indexes", "built", CompareIndexes(sides, stream).value());
  state.set_phase(v1::MIGRATION_SWITCHING);
  state.set_epoch(kStreamId + 1);
  const v1::LiveState switching = state;
  const bool late = rng.Chance(1, 12);
  const std::string why = late ? "it took more than" : DrawObstacleAtFence(rng, sides);
  const bool overtaken = rng.Chance(1, 10);
  if (overtaken) state.set_epoch(kStreamId + 3);
  sides.StoreState();
  ScriptedNode& failing = rng.Chance(1, 2) ? sides.cluster : sides.source;
  findings.Succeeds(failing.AwaitDespite(DrawFailure(rng, 8), [&] {
    return cluster::live::TrySwitch(sides.cluster.context(), sides.store, stream, switching, late,
                                    "");
  }));
  sides.cluster.Settle();
  const v1::LiveState stored = sides.StoredState();
  if (overtaken) {
    findings.Same("the state after a deposed driver's switch", state, stored);
    return;
  }
  const bool diverged = why == "but the follower has";
  findings.Equal("the phase", "streaming", cluster::live::PhaseName(stored.phase()));
  findings.Whether("the primary changes", why.empty(),
                   stored.cluster_is_primary() != state.cluster_is_primary());
  findings.Holds("the reason is named", absl::StrContains(stored.problem(), why));
  findings.Whether("the follower counts as diverged", diverged, stored.diverged());
  findings.Equal("the share of reads", diverged || why.empty() ? 0 : state.read_percent(),
                 stored.read_percent());
  if (why.empty() && findings.ok()) CheckDecided(rng, sides, stored, findings);
}

void TryFollowingIndexes(Random& rng, Findings& findings) {
  enum Follower { kCurrent, kBuilding, kWithoutIndexes, kWithoutKinds, kOlderRelease, kDeposed };
  findings.Begin("definitions", "a follower's indexes");
  const Follower kind = Pick(rng, {kCurrent, kCurrent, kBuilding, kWithoutIndexes, kWithoutKinds,
                                   kOlderRelease, kDeposed});
  ScriptedSides sides(rng);
  sides.BeginStream(kind == kOlderRelease || rng.Chance(1, 2));
  ScriptedNode& follower = sides.follower();
  v1::SchemaIndex text = OnlineIndex("text");
  text.mutable_definition()->set_kind(v1::IndexDefinition::TEXT);
  v1::SchemaIndex unchecked = OnlineIndex("unchecked", /*unique=*/true);
  unchecked.set_phase(v1::INDEX_VALIDATING);
  const bool has_any = rng.Chance(3, 4);
  GiveSchema(sides.primary(), 4, has_any ? std::vector{text, unchecked} : std::vector{unchecked});
  if (kind <= kBuilding && rng.Chance(1, 2)) {
    // It was adopted in an earlier stream, whose primary had a higher revision.
    v1::SchemaOrigin& origin = *follower.meta.mutable_schema()->mutable_origin();
    origin.set_migration_id(kMigrationId);
    origin.set_revision(20);
    GiveSchema(follower, 8, {OnlineIndex("outdated")});
  }
  if (kind == kBuilding) Any(rng, follower.shards).add_unbuilt("text");
  if (kind == kWithoutIndexes) follower.SetVersion(2);
  if (kind == kWithoutKinds) follower.SetVersion(7);
  if (kind == kOlderRelease) sides.DowngradeSource(&v1::SideRequest::has_adopt);
  if (kind == kDeposed) {
    ScriptedNode& side = rng.Chance(1, 2) ? follower : sides.primary();
    v1::LiveRole role = side.shards[0].live().role();
    const uint64_t dice = rng.Below(3);
    if (dice == 0) role.set_stream(kStreamId + 1);
    if (dice == 1) role.set_mode(v1::LIVE_FENCED);
    side.SetRole(role);
    if (dice == 2) Any(rng, side.shards).mutable_live()->mutable_role()->set_epoch(kStreamId - 1);
  }
  cluster::live::Stream stream(sides.cluster.context(), sides.link, sides.state);
  const v1::MigrationCheck check = CompareIndexes(sides, stream);
  const bool ready = kind == kCurrent || (!has_any && kind != kDeposed);
  findings.Whether("a switch may begin", ready, check.passed());
  findings.Whether("there is nothing to wait for", ready || (kind != kBuilding && kind != kDeposed),
                   stream.indexes()->settled());
  findings.Whether("a shifted read is left to the primary at once", !stream.indexes()->settled(),
                   stream.AwaitFresh().resolved());
  for (const v1::ShardControlReply& shard : follower.shards) {
    findings.Equal("the definitions", has_any && kind <= kBuilding ? "text " : "",
                   NamesIn(shard.schema()));
  }
  if (kind != kCurrent) return;

  // The follower takes a change over, and a late call with the earlier revision does not undo it.
  GiveSchema(sides.primary(), 6, {OnlineIndex("later")});
  findings.Equal("the indexes", "built", CompareIndexes(sides, stream).value());
  v1::AdoptIndexes late;
  late.set_stream(kStreamId);
  late.set_revision(4);
  findings.Succeeds(follower.Await(cluster::live::AdoptIndexes(follower.context(), late)).status());
  findings.Equal("the definitions after a change", "later ", NamesIn(follower.meta.schema()));
}

}  // namespace graphdb::sim::jobs
