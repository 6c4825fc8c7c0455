// RestoreTrial: a snapshot of the run's cluster goes into the engine of another node, and
// the cluster that it founds has to hold the same graph, as an operator would find it:
// every element at its own timestamp, both lists of every node, nothing given out twice.
//
//   if (auto violation = RestoreTrial(options, factory, file).Run()) ...
//
// Before that a copy that is damaged is refused, or the machine dies while it restores this
// snapshot or another, and no node starts on what that leaves. After it only the same file is
// taken again. The other node is a world of its own, without faults.
//
// Every other trial adds a user to the file, whom the cluster must require from its start.
//
// What it does not see: a cluster of several nodes that forms around what was restored
// (//sim/migrate plays that).
//
// Deterministic thread only.
#pragma once

#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "core/env/random.h"
#include "sim/model/snapshot_graph.h"
#include "sim/world/restore_program.h"
#include "sim/world/world.h"

namespace graphdb::sim {

// What `node` answers in the end; unset where it doesn't, within the time of a restore.
std::optional<v1::ClientResponse> AskUntilAnswered(World& world, NodeId node,
                                                   const v1::ClientRequest& request);

class RestoreTrial {
 public:
  RestoreTrial(const RunOptions& run, const ProgramFactory& factory, std::string file);
  RestoreTrial(const RestoreTrial&) = delete;
  RestoreTrial& operator=(const RestoreTrial&) = delete;

  MaybeViolation Run();
  uint64_t trace_hash() { return world_.loop().trace_hash().value(); }

 private:
  enum class Runs : uint8_t { kRestore, kNodeIfMarked, kNode };

  std::unique_ptr<Program> Make(const ProgramFactory& factory, const ProgramOptions& options,
                                env::Env& env);
  void Start(Runs runs);
  void CutPower();
  MaybeViolation RestoreDamaged();
  void RestoreCutShort(const std::string& file);
  MaybeViolation RestoreToItsEnd(const std::string& file);
  MaybeViolation RestoreWhole();
  MaybeViolation RestoreAgain();
  MaybeViolation ExpectRefusal(const std::string& file, absl::string_view words);
  MaybeViolation ForceConsistency();
  std::optional<v1::ClientResponse> Ask(v1::ClientRequest request);
  MaybeViolation JudgeAccess();
  MaybeViolation Judge();
  MaybeViolation JudgeReads(const SnapshotGraph& expected);
  MaybeViolation JudgeNews(const SnapshotGraph& expected);

  const bool with_user_;
  const std::string file_;
  Random rng_;
  std::string other_file_;  // another snapshot, of the same cluster mostly
  RestoreJob job_;
  Runs runs_ = Runs::kRestore;
  bool damages_ = false;        // the next restore finds its folder damaged
  bool holds_a_graph_ = false;  // that a restore has finished
  World world_;
};

}  // namespace graphdb::sim
