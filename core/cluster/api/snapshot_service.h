// The seam between a node and core/migrate's snapshot files: what a node reads
// of the cluster, and what turns it into the bytes of a file. The programs fill
// NodeOptions::make_snapshot_writer with migrate's writer, so that this package
// does not know the format.
//
// Deterministic thread only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/graph/backup_contents.h"
#include "core/graph/schema.h"

namespace graphdb::cluster {

struct SnapshotHeader {
  std::string cluster_id;  // 16 bytes
  Timestamp at;            // S: the state is that of this timestamp, exactly
  uint16_t num_shards = 0;
  uint64_t id_bound = 0;    // ids of the elements are at or below it
  std::string snapshot_id;  // 32 hex digits
  // A delta holds every change with a commit timestamp in (from, at].
  bool delta = false;
  Timestamp from;
  std::string base_id;  // snapshot_id of the file whose timestamp is `from`; may be empty
  std::vector<graph::IndexDefinition> indexes = {};  // in force at `at`, sorted by name
  graph::History history = {};
  // Sorted by name. Unset if the file is not to state who the users are.
  std::optional<std::vector<graph::UserRecord>> users = {};
};

// One version of a node, or of a relationship under its out edge, as the engine stores it.
struct ElementVersion {
  absl::string_view key;  // a logical key
  Timestamp timestamp;
  absl::string_view record;  // docs/formats/element.md; empty if deleted
  bool deleted = false;      // in a delta only
};

// A full snapshot is given all nodes and then all relationships, each in key order. A delta is
// given its versions in any order, and may be given several versions of one element.
class SnapshotFileWriter {
 public:
  virtual ~SnapshotFileWriter() = default;
  // Each appends the bytes that are complete to `out`.
  virtual absl::Status Begin(const SnapshotHeader& header, std::string* out) = 0;
  virtual absl::Status Add(const ElementVersion& element, std::string* out) = 0;
  virtual absl::Status Finish(std::string* out) = 0;
  // Completes the bytes of all elements so far. Returns the state with which another writer of a
  // full snapshot continues, after its Begin.
  virtual std::string Save(std::string* out) = 0;
  // False if the state is damaged or of another version of the program.
  virtual bool Restore(absl::string_view state) = 0;
};

using MakeSnapshotWriter = std::function<std::unique_ptr<SnapshotFileWriter>()>;

}  // namespace graphdb::cluster
