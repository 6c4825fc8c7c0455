// FaultLines: what stands behind `at TIME` and `when EVENT` in a scenario file: one fault,
// its target and its details (scenarios/README.md).
//
//   "crash leader shard=2 process", "cut node1 -> node2", "slow-link node1 -> node2 40ms"
//
// Errors: kInvalidArgument with file, line, column and what was expected.
#pragma once

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sim/scenario/fault_plan.h"
#include "sim/scenario/line_reader.h"
#include "sim/scenario/run_options.h"
#include "sim/scenario/whole_file.h"

namespace graphdb::sim {

class FaultLines {
 public:
  // Both outlive it. What only the whole file can tell to be wrong is noted in `whole`.
  FaultLines(const RunOptions& options, WholeFile& whole) : options_(options), whole_(whole) {}

  // The file has said how many nodes there are.
  void NoteNodesKnown() { nodes_known_ = true; }
  bool nodes_known() const { return nodes_known_; }

  // The rest of the line, behind its time or event, which `action` has.
  absl::Status Action(LineReader& in, FaultAction action, FaultPlan* plan);
  // "node2"
  absl::StatusOr<NodeId> Node(LineReader& in);
  // "meta", "shard=2"
  absl::StatusOr<ShardId> Group(LineReader& in);
  // "node1 -> node2"
  absl::Status Link(LineReader& in, FaultAction* action);

 private:
  absl::Status Forever(LineReader& in, FaultAction* action);
  absl::Status Details(LineReader& in, FaultAction* action);
  absl::Status Target(LineReader& in, FaultTarget* target);
  absl::Status Groups(LineReader& in, FaultAction* action);
  absl::Status LinkEnd(LineReader& in, FaultAction* action);
  absl::Status LinksForATime(LineReader& in, FaultAction* action);
  absl::Status FullDisk(LineReader& in, FaultAction* action);
  absl::Status Transfer(LineReader& in, FaultAction* action);
  absl::Status Rates(LineReader& in, NetworkRates* rates);

  const RunOptions& options_;
  WholeFile& whole_;
  bool nodes_known_ = false;
};

}  // namespace graphdb::sim
