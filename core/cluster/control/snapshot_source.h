// SnapshotSource: the whole graph at one timestamp, page by page, read through
// the shards' leaders like any other reader, so that no transaction is seen in
// part (P7, docs/rules.md). It is done only after CopyCheck has confirmed the totals.
//
// Deterministic thread only.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "core/cluster/control/context.h"
#include "core/cluster/control/copy_check.h"
#include "core/env/task.h"
#include "core/shard/shard_map.h"
#include "core/snapshot/snapshot_record.h"

namespace graphdb::cluster::control {

class SnapshotSource {
 public:
  // `map` has a shard. A cursor is that of a source with the same map and timestamp.
  SnapshotSource(const Context& context, shard::ShardMap map, Timestamp at,
                 const v1::SnapshotCursor& from = {});

  // `full` is asked after each element, on the worker. If it is true, the page ends there.
  void PauseWhen(std::function<bool()> full) { full_ = std::move(full); }
  // Each page becomes a step of the budget for background work.
  void YieldToClients() { yields_ = true; }
  // Every shard has applied all commits up to the timestamp, so its role does not matter.
  void ReadInAnyRole() { any_role_ = true; }
  // Requires !done().
  v1::SnapshotCursor Cursor() const;

  using Visit = std::function<absl::Status(const snapshot::SnapshotRecord&)>;
  // Reads the next page and visits its elements, on a worker. The last calls visit nothing, and
  // return kDataLoss if the pages were not complete. Requires !done().
  Task<absl::Status> Next(Visit visit);
  bool done() const { return phase_ == Phase::kDone; }
  const char* phase() const { return phase_ == Phase::kNodes ? "nodes" : "relationships"; }
  // 0 to 1. Slots are a hash of the id, so the position among them measures progress.
  double PhaseDone() const;

 private:
  enum class Phase { kNodes, kRelationships, kCheck, kDone };

  Task<absl::Status> CopyPage(Visit visit);
  Task<absl::Status> ReadPage();
  Task<absl::Status> VisitPage(Visit visit);
  storage::Tag tag() const {
    return phase_ == Phase::kNodes ? storage::Tag::kNode : storage::Tag::kEdge;
  }
  std::string BeginOfRange() const;
  std::string EndOfRange() const;
  void NextRange();

  const Context& context_;
  const shard::ShardMap map_;
  const Timestamp at_;
  const Instant begun_;
  CopyCheck check_;
  std::function<bool()> full_;
  bool yields_ = false;
  bool any_role_ = false;
  Phase phase_ = Phase::kNodes;
  size_t shard_ = 0;
  size_t span_ = 0;
  v1::ShardResponse response_;  // kept for its memory
  std::string resume_;          // empty: at the begin of the range
};

}  // namespace graphdb::cluster::control
