// CompactingPair: two replicas of a LoneShard. Compaction removes dropped unique keys from only one
// of them, so an entry that depends on such a key has different effects on the two (rule X15).
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>

#include "absl/functional/function_ref.h"
#include "core/shard/index/load_writer.h"
#include "sim/check/history.h"
#include "sim/replica_trials/lone_shard.h"

namespace graphdb::sim {

class CompactingPair {
 public:
  using MakeWriter = absl::FunctionRef<std::unique_ptr<shard::LoadWriter>(
      std::unique_ptr<env::KvReader> snapshot, std::unique_ptr<env::SortedLoad> out)>;

  explicit CompactingPair(uint32_t cluster_version);

  shard::ApplyResult Apply(const v1::ShardCommand& command);
  // Both replicas get the load that the writer produces.
  void Ingest(MakeWriter make_writer);
  void Compact();

  const env::KvReader& compacted() const { return compacted_.engine(); }
  v1::ShardStateRecord state() const { return compacted_.state(); }
  // Of the first entry whose effects have differed.
  const MaybeViolation& difference() const { return difference_; }

 private:
  LoneShard compacted_;
  LoneShard whole_;
  MaybeViolation difference_;
};

}  // namespace graphdb::sim
