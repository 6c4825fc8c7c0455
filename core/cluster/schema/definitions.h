// Definitions of indexes and constraints: checks, conversions, and how they enter a schema.
//
// All but Adopt are pure functions. Adopt runs on the deterministic thread only.
#pragma once

#include <vector>

#include "absl/status/status.h"
#include "core/cluster/admin/context.h"
#include "core/graph/schema.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster::schema {

v1::IndexDefinition ToProto(const graph::IndexDefinition& definition);
graph::IndexDefinition FromProto(const v1::IndexDefinition& definition);
v1::IndexDefinitions ToProto(const std::vector<graph::IndexDefinition>& definitions);
std::vector<graph::IndexDefinition> FromProto(const v1::IndexDefinitions& definitions);

// kInvalidArgument names the field, and kResourceExhausted the limit.
absl::Status CheckDefinition(const v1::IndexDefinition& definition);
// Also requires distinct names in ascending order.
absl::Status CheckDefinitions(const v1::IndexDefinitions& definitions);

// What another database takes over: every index, and the constraints that are known to hold.
v1::IndexDefinitions InForce(const v1::Schema& schema);

// Makes `definitions` the database's indexes and constraints, and returns once every shard has
// them. The constraints are trusted to hold. Needs cluster version 3 unless nothing changes.
Task<absl::Status> Adopt(const admin::Context& context, v1::IndexDefinitions definitions);

}  // namespace graphdb::cluster::schema
