// Header: the meaning of each column of a node or relationship file. It is read from a header of
// neo4j-admin (`id:ID(Person),age:int`), of Gremlin's CSV format (`~id,~label`) or with plain
// names.
//
// Thread-safe (no state).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "prod/cli/csv_import/cell.h"
#include "prod/files/csv/row_reader.h"

namespace graphdb::cli::csv {

using prod::csv::Row;

enum class Kind : uint8_t { kNodes, kRelationships };
enum class Role : uint8_t {
  kProperty,
  kIgnored,
  kUnnamed,
  kOfOtherKind,  // in a table of both nodes and relationships, it is empty in this kind of row
  kId,           // several columns of this role, or of one of the next two, form one id
  kStart,
  kEnd,
  kLabel,
  kType
};

struct Column {
  std::string title;  // as written
  Role role = Role::kProperty;
  std::string property;  // empty if the value is not stored
  std::string id_space;
  Type type = Type::kString;
  bool array = false;
  ValueDefaults defaults;
  // The cell "" has no value, labels are separated by colons, and lists are JSON.
  bool from_apoc = false;
  // Set in a header of plain names, until all values of the column have been seen.
  std::optional<TypeInference> inference;
};

struct HeaderOptions {
  Kind kind = Kind::kNodes;
  std::optional<Type> id_type;
  bool needs_ids = false;  // a plain column `id` identifies the nodes
  bool has_type = false;   // the command line gives the relationships' type
};

// The message of an error continues "FILE: line N".
absl::StatusOr<std::vector<Column>> ParseHeader(const Row& row, const HeaderOptions& options);

// Checks that the columns describe the kind of element that `options` names. Errors are as above.
absl::Status CheckColumns(const std::vector<Column>& columns, const HeaderOptions& options);

// The type that a header calls `name`.
std::optional<Type> TypeNamed(absl::string_view name);

// Checks a label, a relationship type or a property key. The message continues "got 'NAME', ".
absl::Status CheckName(absl::string_view name);

}  // namespace graphdb::cli::csv
