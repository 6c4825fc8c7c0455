// Definitions of indexes and constraints: checks, conversions, and how they enter a schema.
//
// Pure functions; thread-safe.
#pragma once

#include <set>
#include <vector>

#include "absl/status/status.h"
#include "core/graph/schema_proto.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster::schema {

using graph::FromProto;
using graph::ToProto;

// kInvalidArgument names the field, and kResourceExhausted the limit.
absl::Status CheckDefinition(const v1::IndexDefinition& definition);

// What another database takes over: every index, and the constraints that are known to hold.
bool IsInForce(const v1::SchemaIndex& index);
v1::IndexDefinitions InForce(const v1::Schema& schema);
// For a file whose timestamp was issued between the reads of `before` and `after`: the indexes of
// `after`, and the constraints that were in force all the time.
std::vector<graph::IndexDefinition> InForceThroughout(const v1::Schema& before,
                                                      const v1::Schema& after);

// What the hold of an export records of them. Every report of a shard lists its holds, so a long
// list is replaced by its digest.
v1::IndexDefinitions ForHold(const std::vector<graph::IndexDefinition>& definitions);

// The definitions that did not come with the file that was imported or restored last. Includes
// constraints that are still being created.
std::vector<graph::IndexDefinition> OwnIndexes(const v1::MetaStateView& meta);

// Makes `definitions`, which are sorted by name, those of `next`, and returns whether that changes
// it. The constraints are trusted to hold, and their unique keys are retired but for the sets
// in `kept`. `next` already has its new revision.
bool Replace(const std::vector<graph::IndexDefinition>& definitions, v1::Schema* next,
             const std::set<uint64_t>& kept = {});

}  // namespace graphdb::cluster::schema
