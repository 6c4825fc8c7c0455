// The lookup indexes that SHOW INDEXES lists: at most one for labels and one for relationship
// types. They are only entries of the schema. Shards index labels whether or not the first is
// listed, and build nothing for the second, so no plan and no result depends on them.
//
// A lookup index is a definition without label and properties.
//
// Pure functions; thread-safe.
#pragma once

#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/graph/schema.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster::schema {

inline bool IsLookup(const graph::IndexDefinition& definition) {
  return definition.label.empty() && definition.properties.empty() && !definition.is_constraint();
}

// The one for labels comes first.
std::vector<graph::IndexDefinition> LookupsOf(const v1::Schema& schema);
std::optional<graph::IndexDefinition> FindLookup(const v1::Schema& schema, absl::string_view name);

// Returns false if `if_not_exists` applied, and a SchemaError for a conflict with the schema.
absl::StatusOr<bool> AddLookup(const graph::IndexDefinition& wanted, bool if_not_exists,
                               v1::Schema* schema);
// Returns false if no lookup index has that name.
bool RemoveLookup(absl::string_view name, v1::Schema* schema);

}  // namespace graphdb::cluster::schema
