// RowEncoder: turns the rows of a bulk load into stored elements, and checks them against the
// database's constraints. DuplicateFinder checks what no single row shows: that values are unique.
//
// A violation is kFailedPrecondition "FILE: line N: " with the message that a transaction gives.
//
// RowEncoder is immutable and thread-safe. DuplicateFinder is not synchronised.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/env/sorter.h"
#include "core/graph/element.h"
#include "core/migrate/transfer/version_sorter.h"
#include "proto/shard.pb.h"

namespace graphdb::migrate {

// Rows of one file. Their versions have no timestamp yet.
struct EncodedRows {
  struct UniqueValue {
    std::string key;  // the number of the constraint, the exact value and the element's id
    uint64_t line = 0;
    std::string properties;  // those that the constraint names, encoded
  };

  std::string file;
  SortEntries entries;
  std::vector<UniqueValue> unique_values;
  std::string record;  // a buffer for the row that is being encoded
};

class RowEncoder {
 public:
  explicit RowEncoder(const v1::IndexDefinitions& constraints);

  // `op` creates a node with its id, or a relationship, which gets `relationship`.
  absl::Status Add(const v1::ElementOp& op, RelationshipId relationship, uint64_t line,
                   EncodedRows* rows) const;

 private:
  absl::Status AddNode(const v1::CreateNode& create, uint64_t line, EncodedRows* rows) const;
  absl::Status AddRelationship(const v1::CreateEdge& create, RelationshipId id, uint64_t line,
                               EncodedRows* rows) const;
  absl::Status Constrain(const graph::Node& element, bool relationship, uint64_t line,
                         EncodedRows* rows) const;

  v1::Schema schema_;
  std::array<bool, 2> constrains_ = {};  // nodes, and relationships
};

class DuplicateFinder {
 public:
  DuplicateFinder(v1::IndexDefinitions constraints, std::unique_ptr<env::Sorter> sorter);

  // Ids ascend with the rows.
  absl::Status Add(const EncodedRows& rows);
  // Reports the first row that repeats a value. Call it once.
  absl::Status Finish();

 private:
  absl::Status Describe(absl::string_view key, absl::string_view value,
                        absl::string_view earlier_key, absl::string_view earlier_value) const;

  const v1::IndexDefinitions constraints_;
  const std::unique_ptr<env::Sorter> sorter_;
  std::vector<std::string> files_;
};

}  // namespace graphdb::migrate
