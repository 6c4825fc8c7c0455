// Decides whether a file may be imported into a cluster (rules M1 and M9).
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster::admin {

// Whether the graph consists of nothing but what was copied from this source.
inline bool IsCopyOf(const v1::CopyState& copy, bool written, const v1::ImportBegin& file) {
  return !written && copy.source() == file.source_cluster();
}

struct TargetFacts {
  bool written = false;  // a client transaction has written to it
  bool empty = false;    // matters only if the graph is not a copy of the file's source
  bool held = false;     // a backup, a change feed or a reader has a hold
  bool read_only = false;
  bool migrates = false;
};

// Whether the import is a bulk load of rows, which are no copy of another cluster.
inline bool IsOfRows(const v1::ImportBegin& file) { return !file.rows_name().empty(); }

inline constexpr char kOtherImportObstacle[] = "another import is unfinished";

// Empty if a bulk load of rows would take nothing away from anybody.
std::string ObstacleToRows(uint32_t cluster_version, const v1::CopyState& copy,
                           const TargetFacts& target);
// kFailedPrecondition if the schema has a constraint that is not among `checked`.
absl::Status CheckRowConstraints(const v1::Schema& schema, const v1::IndexDefinitions& checked);

enum class ImportPlan {
  kNothing,  // the copy already contains the file
  kExtend,   // add the file's versions to the copy
  kReplace,  // remove everything first
  kCompare,  // replace the graph unless it equals the file
};

// kFailedPrecondition, with the command that fits, if the file is refused.
absl::StatusOr<ImportPlan> PlanImport(const v1::CopyState& copy, const TargetFacts& target,
                                      const v1::ImportBegin& file);

// The state in which the shards begin to copy. `plan` is kExtend or kReplace. `file.can_sort` must
// be false below cluster version 10.
v1::CopyState Accept(v1::CopyState copy, ImportPlan plan, const TargetFacts& target,
                     const v1::ImportBegin& file);

}  // namespace graphdb::cluster::admin
