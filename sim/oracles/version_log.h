// VersionLog: the versions that transactions have stored in one database, and the claims that some
// data had no version in some interval. A claim is judged long after it was made, because a
// prepared transaction stores its versions late.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "core/base/lookup_map.h"
#include "sim/check/history.h"
#include "sim/oracles/read_answers.h"

namespace graphdb::sim {

class VersionLog {
 public:
  // In the order of each shard's log. `stored` is the value in the engine.
  void Add(ShardId shard, LogIndex index, absl::string_view key, Timestamp ts,
           absl::string_view stored);
  // A copy has changed the graph, so later versions do not follow those that are known here.
  void NoteCopy() { newest_.Clear(); }

  // No entry after `applied` stores a version of the data at or below `ts`.
  void ClaimRead(ShardId shard, LogIndex applied, Timestamp ts, ReadData data);
  // The data has no version above `start` and at or below `through`.
  void ClaimUnchanged(Timestamp start, Timestamp through, bool commits, ReadData data);

  size_t claims() const { return claims_.size(); }
  // Judges and forgets the oldest `count` claims.
  MaybeViolation Judge(size_t count);

 private:
  struct Version {
    ShardId shard;
    LogIndex index;
    std::string key;
    Timestamp ts;
    std::optional<std::string> record;  // of a live node or relationship
    std::optional<size_t> older;        // the place of the version before it
    Timestamp replaced_at = kMaxTimestamp;
  };
  struct Claim {
    ReadData data;
    Timestamp after;
    Timestamp through;
    std::optional<ShardId> shard;  // set for a read
    LogIndex applied;
    bool commits = false;
  };
  struct ShardLog {
    std::vector<size_t> places;
    std::vector<Timestamp> lowest;  // from each place on; current only during Judge
  };

  bool Contradicts(const Version& version, const Claim& claim) const;
  MaybeViolation JudgeRead(const Claim& claim) const;
  MaybeViolation JudgeUnchanged(const Claim& claim) const;

  std::vector<Version> versions_;
  LookupMap<std::string, size_t> newest_;
  absl::btree_multimap<Timestamp, size_t> by_timestamp_;
  std::map<ShardId, ShardLog> shards_;
  std::vector<Claim> claims_;
};

}  // namespace graphdb::sim
