// HoldWatch: the oracle `holds`. It checks each entry of a shard against the holds that are stored
// before and after it (rules C1 and C3).
//
//   - The read floor does not pass a hold that keeps versions.
//   - While a hold keeps changes, every written element is logged, and no record that it needs
//   goes. The hold of a backup needs no element after the switch that has ended it.
//   - The hold of a backup does not pass the backup's checkpoint.
//   - A hold ends when its time or budget is used up, frees what it kept, and does not come back.
//   - The hold clock runs no faster than time.
//   - The epoch of the write fence does not fall, and its timestamp waits for prepared
//     transactions. No client writes behind it (rule M2).
//
// What it does not see: a hold clock that stands still, and a client that forgets to release.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/env/kv_engine.h"
#include "core/env/time.h"
#include "proto/shard.pb.h"
#include "sim/check/history.h"

namespace graphdb::sim {

class HoldWatch {
 public:
  // After a replica of the meta group has applied an entry.
  void OnMeta(const v1::MetaStateView& meta);
  // For the first replica that applies an entry. `before` does not have the batch yet.
  MaybeViolation OnEntry(ShardId shard, const env::KvReader& before, const env::KvBatch& batch,
                         Duration now);

 private:
  struct Shard {
    std::set<std::string> ended;
    std::optional<Duration> first_hold_at;
    uint64_t first_clock_ms = 0;
  };

  std::map<ShardId, Shard> shards_;
  uint64_t backup_revision_ = 0;
  std::string backup_hold_;
  uint64_t checkpoint_ = 0;  // the highest that a backup has had
};

}  // namespace graphdb::sim
