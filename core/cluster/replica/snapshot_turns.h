// SnapshotTurns: lets a node receive large shards one after another, so that its staged files take
// the space of two shards at most (rule L9).
//
// Every transfer may stage an allowance. To go beyond it, its shard needs a turn. Without one the
// transfer is declined, and the first piece of the next gets no answer until the turn has come. A
// sender repeats that piece and soon begins again with a newer state, so a transfer that has waited
// is not outdated. That needs nothing of the sender that any release lacks.
//
// Invariants:
//   1. A shard gets a turn only while no other is being received and at most one is being
//      installed. One whose sender has fallen silent does not count.
//   2. Shards get their turns in the order in which they began to wait.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "core/base/ids.h"
#include "core/env/time.h"
#include "proto/peer.pb.h"

namespace graphdb::cluster {

class SnapshotTurns {
 public:
  enum class Verdict : uint8_t { kTake, kWait, kDecline };
  struct Waiting {
    NodeId from;
    v1::SnapshotPiece first;
    Instant heard;
  };

  // `receives` tells whether a replica is staging or installing a snapshot.
  explicit SnapshotTurns(std::function<bool(ShardId)> receives) : receives_(std::move(receives)) {}

  Verdict Judge(NodeId from, const v1::SnapshotPiece& piece, Instant now);
  // A piece that has waited, and that Judge would now let pass.
  std::optional<Waiting> Due(Instant now);

 private:
  struct Turn {
    Instant heard;
    uint64_t transfer = 0;
    bool received = false;  // its last piece has arrived
  };

  bool HasRoom(Instant now);

  const std::function<bool(ShardId)> receives_;
  std::map<ShardId, Turn> turns_;
  std::set<ShardId> large_;      // have exceeded the allowance without a turn
  std::deque<Waiting> waiting_;  // at most one for each shard
};

}  // namespace graphdb::cluster
