// ResultWatch: what shards answer and gateways receive in one world, held against the versions
// that the engines store.
//
//   - `read-result`: an answer shows the versions at its timestamp (read_answers.h), and no entry
//     that its replica had not applied stores a version that it should have shown (rules T2, T3).
//   - `refresh`: when a transaction moves to a later timestamp or commits, nothing that it has
//     received was written in between (rules T1, T11). Its reads are taken from the answers, so
//     those that are missing in its read set count too.
//
// So a wrong read is found whether or not a client can tell. The verdict is given last in a run,
// because a report of the harm that a client has seen is easier to follow.
//
// What it does not see: the versions of imports, migrations and sorted builds of unique keys, and
// anything after an engine was corrupted or a log was forked by `cluster recover`.
//
// Invariant: a run has the same trace with and without it, and the same recorded read faults.
//
// Deterministic thread only.
#pragma once

#include <memory>

#include "proto/shard.pb.h"
#include "sim/check/history.h"
#include "sim/world/world.h"

namespace graphdb::sim {

// Whether the batch continues a load of keys. Such a batch may add keys below answered reads: the
// set is still incomplete, so no reader relies on their absence (rule X7).
bool AdvancesKeyLoad(ShardId shard, const v1::ShardStateRecord& before, const env::KvBatch& batch);

class ResultWatch {
 public:
  // `world` outlives it, and has no other.
  explicit ResultWatch(World& world);
  ~ResultWatch();

  // `batch` is not in the node's engine yet.
  void OnBatch(NodeId node, ShardId group, LogIndex index, const env::KvBatch& batch);
  // The first violation that the watch of this world has found.
  static MaybeViolation VerdictOn(const World& world);

 private:
  class Impl;
  class Listener;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace graphdb::sim
