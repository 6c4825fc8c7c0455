// The names of indexes and constraints that were created without one. Programs for GraphDB rely on
// its own names and scripts for Neo4j on those of Neo4j, so DROP accepts both.
//
// Pure functions.
#pragma once

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "proto/client.pb.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster::schema {

std::string GeneratedName(v1::IndexDefinition definition);

// Whether it has the form of a generated name.
bool LooksGenerated(absl::string_view name);

// The generated name of the entry of `schema` that Neo4j would have named `name`.
std::optional<std::string> FindByNeo4jName(const v1::Schema& schema, absl::string_view name);

}  // namespace graphdb::cluster::schema
