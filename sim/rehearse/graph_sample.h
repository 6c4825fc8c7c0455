// GraphSample: a snapshot reduced to a size that the simulator can run many times.
//
// The sample grows breadth first from the node with the most relationships, taking turns among the
// label sets. When a connected part is exhausted, the next one begins.
//
// Invariants:
//   1. The sample has every relationship between two of its nodes, and the file's indexes.
//   2. It depends only on the file and the limit.
//
// Pure function; thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace graphdb::sim::rehearse {

struct GraphSample {
  bool complete() const { return nodes == file_nodes; }

  std::string snapshot;  // a snapshot file without users
  uint64_t nodes = 0;
  uint64_t relationships = 0;
  uint64_t parts = 0;  // connected parts
  uint64_t file_nodes = 0;
  uint64_t file_relationships = 0;
};

using ByteSink = absl::FunctionRef<absl::Status(absl::string_view bytes)>;
using ByteSource = absl::FunctionRef<absl::Status(ByteSink)>;

// Reads the file twice. `elements_max` limits nodes and relationships together. The errors are
// those of `file` and of snapshot::SnapshotReader.
absl::StatusOr<GraphSample> SampleGraph(ByteSource file, uint64_t elements_max);
// Stops reading with InvalidArgument as soon as the graph exceeds the limit.
absl::StatusOr<GraphSample> WholeGraph(ByteSource file, uint64_t elements_max);

}  // namespace graphdb::sim::rehearse
