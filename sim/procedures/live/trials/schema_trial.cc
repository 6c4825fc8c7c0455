// How definitions pass from one database to another (rules M6 and M7), and what becomes of their
// unique keys (rule X7).
#include <set>
#include <string>
#include <vector>

#include "core/cluster/control/schema_definitions.h"
#include "core/cluster/control/schema_store.h"
#include "core/cluster/live/side_indexes.h"
#include "sim/procedures/live/trials/scripted_sides.h"
#include "sim/procedures/live/trials/trials.h"

namespace graphdb::sim::jobs {
namespace {

namespace schema = cluster::schema;

// A schema with at most one definition.
v1::Schema DrawOneDefinition(Random& rng) {
  v1::Schema drawn;
  drawn.set_revision(9);
  if (rng.Chance(1, 6)) return drawn;
  v1::SchemaIndex& index = *drawn.add_indexes() = OnlineIndex("name", /*unique=*/rng.Chance(3, 4));
  index.set_phase(static_cast<v1::IndexPhase>(rng.Below(4)));
  index.set_created(rng.Chance(1, 4) ? 2 : 1);
  return drawn;
}

bool Counts(const v1::Schema& one) {
  if (one.indexes().empty()) return false;
  const v1::IndexPhase phase = one.indexes(0).phase();
  return !one.indexes(0).definition().unique() || phase == v1::INDEX_ONLINE ||
         phase == v1::INDEX_REBUILDING;
}

void TryReplacing(Random& rng, const v1::Schema& before, Findings& findings) {
  const v1::SchemaIndex wanted = OnlineIndex("name", /*unique=*/rng.Chance(3, 4));
  const bool is_constraint = wanted.definition().unique();
  v1::Schema next = before;
  const uint64_t lookup = before.indexes().empty() ? rng.Below(3) : 2;
  next.mutable_lookups()->set_labels(lookup == 0 ? "name" : "labels");
  next.mutable_lookups()->set_types(lookup == 1 ? "name" : "types");
  v1::KeySet& keys = *next.add_key_sets();
  keys.set_generation(1);
  keys.set_label("name");
  keys.add_properties("p");
  keys.set_retired(rng.Chance(1, 2));
  const bool was_retired = keys.retired();
  const bool had_duplicates = !before.indexes().empty() && rng.Chance(1, 3);
  if (had_duplicates) next.mutable_indexes(0)->set_has_duplicates(true);
  const bool keeps_keys = rng.Chance(1, 2);
  const bool changed = schema::Replace({graph::FromProto(wanted.definition())}, &next,
                                       keeps_keys ? std::set<uint64_t>{1} : std::set<uint64_t>());
  const bool stays = Counts(before) && before.indexes(0).definition().unique() == is_constraint;
  v1::SchemaIndex expected = stays ? before.indexes(0) : wanted;
  if (!stays) expected.set_phase(v1::INDEX_REBUILDING);
  if (!stays) expected.set_created(9);
  if (!findings.Equal("the definitions", 1, next.indexes_size())) return;
  findings.Same("the definition", expected, next.indexes(0));
  findings.Whether("a constraint comes into force", is_constraint && !stays,
                   next.enforced_since() == 9);
  findings.Whether("the lookup indexes give way", lookup < 2, !next.has_lookups());
  const bool retired = was_retired || !(keeps_keys && is_constraint);
  findings.Whether("the keys are retired", retired, next.key_sets(0).retired());
  findings.Whether("the schema changes", !stays || retired != was_retired || had_duplicates,
                   changed);
}

void TryRemoving(Random& rng, Findings& findings) {
  const uint64_t difference = rng.Below(7);
  v1::Schema stored;
  v1::SchemaIndex& index = *stored.add_indexes() = OnlineIndex("name", /*unique=*/difference != 0);
  index.mutable_definition()->set_relationships(difference == 1);
  v1::KeySet& keys = *stored.add_key_sets();
  keys.set_label(difference == 2 ? "other" : "name");
  keys.add_properties(difference == 3 ? "q" : "p");
  schema::RemoveIndex(difference == 4 ? "other" : "name", &stored);
  findings.Equal("the definitions after a removal", difference == 4 ? 1 : 0, stored.indexes_size());
  findings.Whether("the removal retires the keys", difference > 4, stored.key_sets(0).retired());
}

}  // namespace

void TryDefinitions(Random& rng, Findings& findings) {
  findings.Begin("definitions", "a change of the definitions");
  const v1::Schema before = DrawOneDefinition(rng);
  const v1::Schema after = DrawOneDefinition(rng);
  const bool held =
      Counts(before) && Counts(after) && before.indexes(0).created() == after.indexes(0).created();
  const bool in_file = Counts(after) && (held || !after.indexes(0).definition().unique());
  findings.Whether("a file has the definition", in_file,
                   !schema::InForceThroughout(before, after).empty());
  findings.Whether("a follower gets it", Counts(after), !schema::InForce(after).indexes().empty());
  TryReplacing(rng, before, findings);
  TryRemoving(rng, findings);
}

void TrySchemaLimits(Random& rng, Findings& findings) {
  constexpr size_t kEarlyLimit = 256;
  findings.Begin("definitions", "the limits of a schema");
  const uint64_t dice = rng.Below(12);
  const size_t count = dice < 2 ? kEarlyLimit + dice : 1;
  std::vector<graph::IndexDefinition> all(count,
                                          graph::FromProto(OnlineIndex("name").definition()));
  graph::IndexDefinition& last = all.back();
  if (dice >= 2 && dice < 6) last.kind = graph::IndexKind::kVector;
  if (dice == 2) last.properties.emplace_back("filter");
  if (dice == 3) last.more_labels.emplace_back("other");
  if (dice == 6 || dice == 7) last.kind = graph::IndexKind::kFullText;
  if (dice == 6) last.analyzer_version = 2;
  constexpr uint32_t kVersions[] = {3, 11, 11, 11, 8, 8, 10, 8, 3, 3, 3, 3};
  findings.Equal("the cluster version that it needs", kVersions[dice], schema::VersionFor(all));
  const v1::IndexDefinitions held = schema::ForHold(all);
  findings.Whether("a hold has only its digest", count > kEarlyLimit,
                   held.indexes().empty() && !held.digest().empty());

  const shard::Features features{rng.Chance(1, 2) ? 10u : 11u};
  const uint32_t limit = features.version == 10 ? kEarlyLimit : 10'000;
  v1::Schema stored;
  stored.mutable_large()->set_count(limit - static_cast<uint32_t>(rng.Below(2)));
  findings.Whether("another definition fits", stored.large().count() < limit,
                   schema::CheckRoom(stored, v1::IndexDefinition(), features).ok());
}

// A shard stops vouching for its unique keys when it begins to follow.
void TryVoidKeySets(Random& rng, Findings& findings) {
  findings.Begin("unique-keys", "the end of a migration");
  ScriptedSides sides(rng);
  ScriptedNode& node = sides.cluster;
  v1::KeySet& keys = *node.meta.mutable_schema()->add_key_sets();
  keys.set_generation(3);
  keys.set_complete_from(rng.Below(3));
  for (v1::ShardControlReply& shard : node.shards) shard.add_key_generations(3);
  const bool vouched = rng.Chance(1, 2);
  if (!vouched) Any(rng, node.shards).set_key_generations(0, 2);
  const bool is_void = !vouched && keys.complete_from() != 0;
  v1::SideRequest call;
  call.set_cluster_id(node.cluster_id());
  *call.mutable_assign()->mutable_set()->mutable_role() = RoleOf(v1::LIVE_NONE);
  const auto assign = [&] { return cluster::live::ServeSide(node.NewJob(), call); };
  findings.Succeeds(node.AwaitDespite(DrawFailure(rng, 6), assign).status());
  findings.Whether("the keys are retired", is_void, node.meta.schema().key_sets(0).retired());
}

}  // namespace graphdb::sim::jobs
