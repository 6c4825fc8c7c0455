// RowConverter: checks the rows under one header, and turns them into operations of a batch.
//
// Every row is given to Check in the first pass over the files, nodes before relationships, and to
// Convert in the second. The message of an error continues "FILE: line N".
// Not synchronised, but after FixTypes any number of threads may call the const methods.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "prod/cli/csv_import/header.h"
#include "prod/cli/csv_import/node_numbers.h"
#include "proto/client.pb.h"

namespace graphdb::cli::csv {

// The id of a node, or those of the nodes that a relationship connects.
struct RowIds {
  uint64_t node = 0;
  uint64_t start = 0;
  uint64_t end = 0;
};

class RowConverter {
 public:
  // `names` are the labels or the type from the command line.
  RowConverter(Kind kind, std::vector<std::string> names, std::vector<Column> columns,
               const CellOptions& options);
  // Call this first. `numbers` outlives the converter.
  absl::Status Bind(NodeNumbers* numbers);

  // `number` counts the nodes of the whole import from 0. It is not used for a relationship.
  absl::Status Check(const Row& row, uint32_t number);
  // Ends the first pass. Returns the inferred types, for example "age: integer", or "" if the
  // header declares them.
  std::string FixTypes();
  // The columns without a name in which a row has had a value, numbered from 1.
  const std::set<size_t>& skipped_columns() const { return skipped_columns_; }
  absl::Status Convert(const Row& row, const RowIds& ids, v1::ElementOp* op) const;
  // The error for a fault of the row's id, or of the id of its start or end.
  absl::Status IdError(const Row& row, NodeNumbers::Fault fault, bool at_end = false) const;

  // About how many bytes the row takes in a batch.
  size_t Weight(const Row& row) const { return row.bytes().size() + names_bytes_; }

 private:
  // The columns that together hold a node's id, or the id of one end of a relationship.
  struct IdColumns {
    std::vector<size_t> indexes;
    NodeNumbers::Space space;
  };

  IdColumns* IdColumnsOf(Role role);
  absl::Status CheckWidth(const Row& row) const;
  absl::Status CheckSize(const Row& row) const;
  absl::Status CheckCell(const Row& row, size_t index);
  absl::Status AddIds(const Row& row, uint32_t number);
  // Each takes null to check the cell only.
  absl::Status AddLabels(const Row& row, size_t index, v1::CreateNode* node) const;
  absl::Status SetType(const Row& row, size_t index, v1::CreateEdge* edge) const;
  bool HasValue(const Row& row, size_t index) const;
  absl::Status ParseValue(const Row& row, size_t index, v1::Value* value) const;
  absl::Status Error(const Row& row, size_t index, absl::string_view problem) const;
  absl::Status Error(const Row& row, const IdColumns& id, absl::string_view problem) const;

  const Kind kind_;
  const std::vector<std::string> names_;
  std::vector<Column> columns_;
  std::vector<size_t> stored_;        // the columns with a property, sorted by its name
  std::vector<CellOptions> options_;  // by column
  std::vector<DecimalMarks> marks_;   // by column
  std::vector<v1::Value> scratch_;    // by column
  NodeNumbers* numbers_ = nullptr;
  IdColumns id_;
  IdColumns start_;
  IdColumns end_;
  size_t names_bytes_ = 0;
  size_t width_min_ = 1;  // of a row, which may omit the unnamed columns at its end
  std::set<size_t> skipped_columns_;
};

}  // namespace graphdb::cli::csv
