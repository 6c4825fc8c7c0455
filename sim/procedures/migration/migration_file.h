// MigrationFile: a snapshot or delta that the old database has written, decoded by the shipped
// reader so that the oracles can compare it with the ledger.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/graph/element.h"
#include "core/graph/schema.h"
#include "sim/model/graph_ledger.h"
#include "sim/scenario/migration_plan.h"

namespace graphdb::sim {

struct MigrationFile {
  struct Version {
    std::variant<graph::Node, graph::Relationship> element;  // of a tombstone, only the id
    Timestamp ts;
    bool deleted = false;
  };

  std::string bytes;
  std::string id;
  bool delta = false;
  Timestamp from;  // 0 in a full snapshot
  Timestamp to;
  uint64_t id_bound = 0;
  std::string digest;             // exact, 32 hex digits
  std::vector<Version> versions;  // by timestamp
  std::vector<graph::IndexDefinition> indexes;
  LedgerGraph graph;  // the ledger's graph at `to`, once the file has been checked
};

// Verifies and decodes a file. The errors are those of snapshot::SnapshotReader.
absl::StatusOr<MigrationFile> ReadMigrationFile(std::string bytes);

// `graph` with the file's versions through the timestamp `through` applied to it.
LedgerGraph Applied(LedgerGraph graph, const MigrationFile& file, Timestamp through);

// The bytes with the plan's damage.
std::string Damaged(const MigrationPlan& plan, const std::string& bytes);

// A valid file with the same content and timestamps that names another source database.
std::string FromAnotherSource(const MigrationFile& file);

}  // namespace graphdb::sim
