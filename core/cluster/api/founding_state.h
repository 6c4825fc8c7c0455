// Reads what a restore has left in a node's engine.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/graph/backup_contents.h"
#include "core/graph/schema.h"

namespace graphdb::cluster {

// What a founder starts from: 0 on a fresh disk; on a disk that was restored
// into, above everything restored (rule M1).
struct FoundingState {
  bool restored = false;  // the engine holds a snapshot's data, and no cluster has it yet
  uint64_t oracle_bound = 0;
  uint64_t id_bound = 0;
  std::string source_cluster;                   // of the restored file, 32 hex digits
  Timestamp source_through;                     // its timestamp
  std::vector<graph::IndexDefinition> indexes;  // of the restored file
  std::string source_history = {};              // empty for the source's first history
  std::vector<graph::UserRecord> users = {};
  bool without_garbage = false;  // each key has one version, which is live
};

// kFailedPrecondition for an unfinished restore.
absl::StatusOr<FoundingState> ReadFoundingState(const env::KvReader& reader);

}  // namespace graphdb::cluster
