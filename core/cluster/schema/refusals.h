// The errors of CREATE and DROP of indexes and constraints. Each is a SchemaError. Where libraries
// for Neo4j recognize an error by its words, the message begins with those words.
//
// Pure functions; thread-safe.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/graph/schema.h"

namespace graphdb::cluster::schema {

// `rival` has the name of `wanted`, or covers its label and properties.
absl::Status ExistsError(const graph::IndexDefinition& rival, const graph::IndexDefinition& wanted);
absl::Status LookupExistsError(const graph::IndexDefinition& lookup);
absl::Status ReservedNameError();
absl::Status CreationError(bool constraint, std::string message);
// Ends the error of a CREATE that is stopped while it waits for the build.
std::string BuildContinuesText(bool constraint, absl::string_view name);

// `constraint` tells DROP CONSTRAINT from DROP INDEX.
absl::Status NothingToDropError(bool constraint, absl::string_view name);
absl::Status DropOfOtherKindError(bool constraint, absl::string_view name);

}  // namespace graphdb::cluster::schema
