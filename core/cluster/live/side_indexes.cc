#include "core/cluster/live/side_indexes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/control/schema_definitions.h"
#include "core/cluster/control/schema_store.h"
#include "core/cluster/control/version_gate.h"
#include "core/graph/schema_rules.h"

namespace graphdb::cluster::live {
namespace {

using control::Context;
using control::ControlReplies;

bool Equal(const v1::IndexDefinitions& a, const v1::IndexDefinitions& b) {
  return schema::FromProto(a) == schema::FromProto(b);
}

bool Equal(const v1::SchemaOrigin& a, const v1::SchemaOrigin& b) {
  return a.migration_id() == b.migration_id() && a.stream() == b.stream() &&
         a.revision() == b.revision();
}

v1::SchemaOrigin OriginOf(const v1::LiveRole& role, uint64_t revision) {
  v1::SchemaOrigin origin;
  origin.set_migration_id(role.migration_id());
  origin.set_stream(role.stream());
  origin.set_revision(revision);
  return origin;
}

// Refused unless every shard has this mode in this stream.
SideResult DescribeInRole(const Context& context, v1::LiveMode mode, uint64_t stream) {
  const v1::ShardControl nothing;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const ControlReplies replies,
                              co_await control::ControlAll(context, nothing));
  v1::SideReply reply = Summarize(context, replies);
  const v1::LiveRole& role = reply.state().role();
  reply.set_refused(!reply.state().uniform() || role.mode() != mode || role.stream() != stream);
  co_return reply;
}

// Returns whether `next` has to be stored.
bool Follow(const v1::AdoptIndexes& adopt, const v1::LiveRole& role, v1::Schema* next) {
  const v1::SchemaOrigin known = next->origin();
  const bool overtaken =
      known.revision() > adopt.revision() && Equal(known, OriginOf(role, known.revision()));
  if (overtaken) return false;
  *next->mutable_origin() = OriginOf(role, adopt.revision());
  return schema::Replace(schema::FromProto(adopt.indexes()), next) ||
         (adopt.revision() != 0 && !Equal(known, next->origin()));
}

void CheckAdoption(const v1::Schema& before, const v1::Schema& after, const v1::LiveRole& role) {
  const v1::SchemaOrigin& origin = after.origin();
  GRAPHDB_CHECK(role.mode() == v1::LIVE_FOLLOWER && origin.stream() == role.stream())
      << "only the follower of a stream adopts a schema";
  if (before.origin().migration_id() != origin.migration_id()) return;
  GRAPHDB_CHECK(std::pair(origin.stream(), origin.revision()) >=
                std::pair(before.origin().stream(), before.origin().revision()))
      << "the follower would go back to revision " << origin.revision();
}

}  // namespace

void DescribeIndexes(const v1::Schema& schema, v1::SideState* state) {
  *state->mutable_indexes() = schema::InForce(schema);
  state->set_indexes_revision(schema.revision());
  if (schema.has_origin()) *state->mutable_indexes_origin() = schema.origin();
}

void DescribeIndexes(const Context& context, const ControlReplies& shards, v1::SideState* state) {
  const auto newest = std::max_element(shards.begin(), shards.end(), [](auto& a, auto& b) {
    return a.schema().revision() < b.schema().revision();
  });
  const bool capable = shard::FeaturesOf(context.host.Meta()).indexes;
  if (newest == shards.end() || (!capable && newest->schema().revision() == 0)) return;
  // Only a shard that has no role in the migration omits definitions, and it refuses the request.
  if (newest->schema().partial()) return;
  DescribeIndexes(newest->schema(), state);
  state->set_indexes_uniform(shards.size() == context.options.num_shards);
  state->set_indexes_built(true);
  for (const v1::ShardControlReply& shard : shards) {
    const v1::Schema& own = shard.schema();
    if (own.revision() != state->indexes_revision() &&
        !(Equal(own.origin(), state->indexes_origin()) &&
          Equal(schema::InForce(own), state->indexes()))) {
      state->set_indexes_uniform(false);
    }
    if (!shard.unbuilt().empty()) state->set_indexes_built(false);
  }
}

SideResult ReadIndexes(const Context& context, v1::ReadIndexes read) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  v1::SideReply reply;
  if (meta.schema().revision() != read.known_revision()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(reply,
                                co_await DescribeInRole(context, v1::LIVE_PRIMARY, read.stream()));
  }
  DescribeIndexes(meta.schema(), reply.mutable_state());
  co_return reply;
}

SideResult AdoptIndexes(const Context& context, v1::AdoptIndexes adopt) {
  const absl::Status valid = graph::ValidateDefinitions(schema::FromProto(adopt.indexes()));
  if (!valid.ok()) co_return absl::InvalidArgumentError(valid.message());
  for (;;) {  // repeats only after a change of the schema, or once the shards have it
    // In this order, the schema is replaced only if it is one that the side had as the follower.
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
    GRAPHDB_CO_ASSIGN_OR_RETURN(
        const v1::SideReply reply,
        co_await DescribeInRole(context, v1::LIVE_FOLLOWER, adopt.stream()));
    if (reply.refused() || !shard::FeaturesOf(meta).indexes) co_return reply;
    const uint32_t needed = schema::VersionFor(schema::FromProto(adopt.indexes()));
    if (meta.cluster_version() < needed) {
      co_return absl::InvalidArgumentError(
          control::VersionRefusal(context, "the definitions need", needed).message());
    }
    v1::Schema next = schema::Successor(meta.schema());
    if (Follow(adopt, reply.state().role(), &next)) {
      if (CostlyChecksEnabled()) CheckAdoption(meta.schema(), next, reply.state().role());
      GRAPHDB_COVER("live.indexes_adopted");
      GRAPHDB_CO_RETURN_IF_ERROR(co_await schema::Offer(context, std::move(next)));
      continue;
    }
    const v1::SideState& shards = reply.state();
    if (meta.schema().revision() == 0 ||
        (shards.indexes_uniform() && shards.indexes_revision() >= meta.schema().revision())) {
      co_return reply;
    }
    GRAPHDB_CO_RETURN_IF_ERROR((co_await schema::Publish(context, meta.schema())).status());
  }
}

bool HasIndexesOf(const v1::SideState& primary, const v1::SideState& follower) {
  if (!Equal(primary.indexes(), follower.indexes())) return false;
  if (!follower.has_indexes()) return true;  // below cluster version 3
  return follower.indexes_uniform() &&
         (primary.indexes_revision() == 0 ||
          Equal(follower.indexes_origin(), OriginOf(follower.role(), primary.indexes_revision())));
}

Task<absl::Status> CheckKeepsOwnIndexes(const Context& context, v1::SideState source) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  const std::vector<graph::IndexDefinition> lost =
      graph::Without(schema::OwnIndexes(meta), schema::FromProto(source.indexes()));
  if (lost.empty()) co_return absl::OkStatus();
  co_return absl::FailedPreconditionError(absl::StrCat(
      "this cluster has its own ", graph::Describe(lost.front()),
      ", which the migration would remove because the source lacks it; create it on the source ",
      "too, or drop it here and create it after the cutover; nothing was changed"));
}

Task<absl::Status> RetireVoidKeySets(const Context& context, control::ControlReplies shards) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  const auto is_void = [&shards](const v1::KeySet& set) {
    const auto vouches = [&set](const v1::ShardControlReply& shard) {
      return absl::c_linear_search(shard.key_generations(), set.generation());
    };
    // The builder examines the sets that are not complete.
    return !set.retired() && set.complete_from() != 0 && !absl::c_all_of(shards, vouches);
  };
  if (absl::c_none_of(meta.schema().key_sets(), is_void)) co_return absl::OkStatus();
  co_return co_await schema::RetireKeySets(context);
}

Task<absl::Status> RevalidateConstraints(const Context& context, v1::LiveRole role) {
  if (GRAPHDB_MUTANT("rule-M7.leaving-revalidates")) co_return absl::OkStatus();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  if (!shard::FeaturesOf(meta).indexes) co_return absl::OkStatus();
  // No stream has this number. The new revision also defeats a late AdoptIndexes.
  role.set_stream(role.epoch());
  const v1::SchemaOrigin left = OriginOf(role, 0);
  const schema::Edit revalidate = [&left](v1::Schema* next) {
    if (Equal(next->origin(), left)) return false;
    *next->mutable_origin() = left;
    schema::RetireKeySets(next);
    for (v1::SchemaIndex& index : *next->mutable_indexes()) {
      if (!graph::IsConstraint(index.definition())) continue;
      index.set_phase(v1::INDEX_VALIDATING);
      index.set_created(next->revision());
      next->set_enforced_since(next->revision());
    }
    return true;
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::Schema stored, co_await schema::Update(context, revalidate));
  co_return (co_await schema::Publish(context, std::move(stored))).status();
}

}  // namespace graphdb::cluster::live
