// The schema in the meta group, and its way to the shards.
//
// Errors: kFailedPrecondition below cluster version 3. After kUnavailable a change may have been
// made, or be made later.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/cluster/control/shard_control.h"
#include "core/graph/schema.h"
#include "core/shard/cluster_version.h"

namespace graphdb::cluster::schema {

// The cluster version that the definitions need.
uint32_t VersionFor(const std::vector<graph::IndexDefinition>& definitions);
// Waits a few seconds for a result of VersionFor. Returns the state that has that version.
Task<absl::StatusOr<v1::MetaStateView>> AwaitIndexVersion(const control::Context& context,
                                                          uint32_t needed);

// Changes `next`, which already has its new revision, and returns true; or returns false.
using Edit = std::function<absl::StatusOr<bool>(v1::Schema* next)>;

// Applies `edit` to the current schema until the result is stored or it has nothing to change.
// Returns the schema then. `edit` must recognize its own effect. With a scope, `edit` and the
// caller may get a partial schema.
Task<absl::StatusOr<v1::Schema>> Update(const control::Context& context, Edit edit,
                                        std::optional<v1::IndexScope> scope = {});

// The definition with this name and those of its label, and also those of `label` if it is set.
v1::IndexScope ScopeOf(const std::string& name, const std::optional<std::string>& label = {});
v1::IndexScope ScopeOfUniqueness();

// schema.indexes_max at the cluster version of `features`.
size_t IndexesMax(shard::Features features);
// kResourceExhausted if `schema`, which may be partial, has no room for another definition.
absl::Status CheckRoom(const v1::Schema& schema, const v1::IndexDefinition& added,
                       shard::Features features);

// For a change that depends on more than the schema: Offer stores `next` only if it is still the
// Successor of the stored schema. The caller reads the state again to learn the outcome.
v1::Schema Successor(v1::Schema schema);
Task<absl::Status> Offer(const control::Context& context, v1::Schema next);

// Returns once every shard has at least the revision of `schema`, which may be partial. So may
// the schemas in the replies.
Task<absl::StatusOr<control::ControlReplies>> Publish(const control::Context& context,
                                                      v1::Schema schema);

// Null if there is none.
const v1::SchemaIndex* FindIndex(const v1::Schema& schema, absl::string_view name);
// Also retires the unique keys of a constraint.
void RemoveIndex(const std::string& name, v1::Schema* schema);

// For a graph that changes without its unique keys, which are then built again (rule X7). Returns
// whether that changes `schema`. The sets in `kept` stay for as long as they have a constraint.
bool RetireKeySets(v1::Schema* schema, const std::set<uint64_t>& kept = {});
Task<absl::Status> RetireKeySets(const control::Context& context);

}  // namespace graphdb::cluster::schema
