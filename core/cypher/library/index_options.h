// The OPTIONS of an index or a constraint, as CREATE takes them and SHOW reports them.
//
// Pure functions; thread-safe.
#pragma once

#include "absl/status/status.h"
#include "core/cypher/value/datum.h"
#include "core/graph/schema.h"

namespace graphdb::cypher {

// Sets the settings of `index`, whose kind is set, from a map or null. Settings that only tune an
// approximate or delayed index are accepted and have no effect. An ArgumentError names the entry.
absl::Status ApplyOptions(const Datum& options, graph::IndexDefinition& index);

// The definition without properties stands for the label index.
absl::string_view ProviderOf(const graph::IndexDefinition& index);
// Null for a constraint without an index.
Datum OptionsOf(const graph::IndexDefinition& index);
// Without the analyzer version, so that a statement made from them creates the newest.
DatumMap SettingsOf(const graph::IndexDefinition& index);

}  // namespace graphdb::cypher
