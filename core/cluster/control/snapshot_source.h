// SnapshotSource: the whole graph at one timestamp, page by page, read through
// the shards' leaders like any other reader, so that no transaction is seen in
// part (P7, docs/rules.md).
//
// Deterministic thread only.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "core/cluster/api/snapshot_service.h"
#include "core/cluster/topology/router.h"
#include "core/env/task.h"
#include "core/shard/shard_map.h"

namespace graphdb::cluster::control {

class SnapshotSource {
 public:
  // `map` has a shard.
  SnapshotSource(Router& router, env::Workers* workers, shard::ShardMap map, Timestamp at,
                 uint32_t page_entries)
      : router_(router),
        workers_(workers),
        map_(std::move(map)),
        at_(at),
        page_entries_(page_entries) {}

  using Visit = std::function<absl::Status(const ElementVersion&)>;
  // Reads the next page and visits its elements, on a worker. Requires !done().
  Task<absl::Status> Next(Visit visit);
  bool done() const { return phase_ == Phase::kDone; }
  const char* phase() const { return phase_ == Phase::kNodes ? "nodes" : "relationships"; }
  // 0 to 1. Slots are a hash of the id, so the position among them measures progress.
  double PhaseDone() const;

 private:
  enum class Phase { kNodes, kRelationships, kDone };

  std::string BeginOfRange() const;
  std::string EndOfRange() const;
  void NextRange();

  Router& router_;
  env::Workers* const workers_;
  const shard::ShardMap map_;
  const Timestamp at_;
  const uint32_t page_entries_;
  Phase phase_ = Phase::kNodes;
  size_t shard_ = 0;
  size_t span_ = 0;
  v1::ShardResponse response_;  // kept for its memory
  std::string resume_;          // empty: at the begin of the range
};

}  // namespace graphdb::cluster::control
