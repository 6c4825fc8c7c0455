// Which definitions of indexes and constraints are valid, and how messages name them.
//
// Errors: kInvalidArgument names the field, and kResourceExhausted the limit.
// Pure functions; thread-safe.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/graph/schema.h"

namespace graphdb::graph {

inline constexpr char kLabelIndexName[] = "labels";

// As files and JSON name the kind: "index", "unique", "fulltext" and so on.
absl::string_view KindName(const IndexDefinition& definition);
// Sets `kind` and `unique`. Returns false for an unknown name.
bool SetKind(absl::string_view name, IndexDefinition* definition);
// For messages, such as "uniqueness constraint".
absl::string_view KindTitle(const IndexDefinition& definition);

absl::Status ValidateDefinition(const IndexDefinition& definition);
// Also requires distinct names in ascending order, other than that of the label index.
absl::Status ValidateDefinitions(const std::vector<IndexDefinition>& definitions);
// kResourceExhausted if that many definitions may not take that many bytes (schema.bytes_max).
absl::Status CheckSchemaBytes(size_t count, size_t bytes);

// For example "constraint `email` on (:Person {email})". Control characters are not escaped.
std::string Describe(const IndexDefinition& definition);

// The definitions of `these` that `others` lacks or has in another form.
std::vector<IndexDefinition> Without(const std::vector<IndexDefinition>& these,
                                     const std::vector<IndexDefinition>& others);

}  // namespace graphdb::graph
