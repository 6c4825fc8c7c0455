// ApocHeader: the header that the procedures apoc.export.csv.* of Neo4j write, with or without
// their option useTypes. Nodes and relationships share one table:
//
//   "_id","_labels","name","_start","_end","_type","since"
//   "0",":Person:Admin","Ann",,,,
//   ,,,"0","1","KNOWS","1993"
//
// Value type.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "prod/cli/csv_import/header.h"

namespace graphdb::cli::csv {

class ApocHeader {
 public:
  // Unset for any other header.
  static std::optional<ApocHeader> Recognize(const Row& row);

  // Whether the header has the columns that rows of this kind need.
  bool Describes(Kind kind) const;
  Kind KindOf(const Row& row) const;
  // What the columns mean in the rows of options.kind. An error is like those of ParseHeader.
  absl::StatusOr<std::vector<Column>> Columns(const HeaderOptions& options) const;

 private:
  Column ColumnAt(size_t index) const;

  std::vector<std::string> titles_;
  std::vector<Role> roles_;                   // by column
  std::vector<size_t> relationship_columns_;  // _start, _end and _type
  bool typed_ = false;
};

}  // namespace graphdb::cli::csv
