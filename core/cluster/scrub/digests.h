// Digests: hashes of this node's replicas, each at the log index that a comparison asks for.
//
// Replicas that have applied the same entries hold the same bytes, so a hash of all keys and values
// covers indexes, counts and old versions as well as the graph. It leaves out only the unique keys
// that compaction may have removed (rule X15).
//
// Applying an entry must therefore write the same bytes in every release that can share a cluster
// version. Otherwise a scrub reports damage.
//
// Invariants:
//   1. A hash is that of an engine snapshot whose applied record has exactly the requested index.
//   2. There is at most one digest for each group, and it ends when nobody polls it any more.
//   3. All digests together read at most at scrub.rate, unless earlier ones were interrupted.
//
// Deterministic thread only. The reading is done on workers, within the budget for background work.
#pragma once

#include <map>
#include <memory>

#include "core/cluster/control/context.h"
#include "core/cluster/replica/group_table.h"
#include "core/cluster/replica/kv_guard.h"
#include "core/cluster/scrub/throttle.h"
#include "proto/peer.pb.h"

namespace graphdb::cluster::scrub {

// Work that restarts keep interrupting runs faster each time, so that it ends at last.
uint64_t RateAfter(uint64_t bytes_per_second, uint32_t interruptions);

class Digests {
 public:
  Digests(const control::Context& context, KvGuard& engine, const GroupTable& groups)
      : options_(context.options),
        env_(context.env),
        budget_(context.background),
        engine_(engine),
        groups_(groups) {}

  // Replaces the group's digest. The state is captured when the replica reaches `index`.
  void Capture(ShardId group, uint64_t round, LogIndex index);
  // Takes part in the round without reading anything.
  void Abstain(ShardId group, uint64_t round);
  // Starts the reading, if the state has been captured. Returns whether this call started it.
  bool Start(ShardId group, uint64_t round, uint32_t interruptions);
  v1::ReplicaDigest Poll(ShardId group, uint64_t round);
  bool Has(ShardId group, uint64_t round) const { return Find(group, round) != nullptr; }
  bool IsStarted(ShardId group) const;
  void End(ShardId group) { jobs_.erase(group); }
  void DropAbandoned();

 private:
  class Hasher;
  struct Job {
    uint64_t round = 0;
    LogIndex index;
    Instant begun;
    Instant polled;
    bool awaits_index = false;
    std::unique_ptr<env::KvReader> captured;
    std::shared_ptr<Hasher> hasher;  // while it reads
    bool started = false;
    uint64_t bytes_per_second = 0;
    v1::ReplicaDigest result;
  };

  Job& Reset(ShardId group, uint64_t round);
  std::shared_ptr<Job> Find(ShardId group, uint64_t round) const;
  void OnWrite(ShardId group, LogIndex index);
  void Step(const std::weak_ptr<Job>& weak);
  void RunStep(const std::weak_ptr<Job>& weak, Instant admitted);
  void OnStepped(const std::weak_ptr<Job>& weak);

  const NodeOptions& options_;
  env::Env& env_;
  BackgroundBudget& budget_;
  KvGuard& engine_;
  const GroupTable& groups_;
  std::map<ShardId, std::shared_ptr<Job>> jobs_;
  Throttle throttle_;
};

}  // namespace graphdb::cluster::scrub
