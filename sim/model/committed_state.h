// CommittedState: what the logs of one side have committed, as a copy of its engine that takes each
// batch when the first replica applies it. Unlike a node's engine it never lags and never crashes,
// so the oracles can compare both sides at any instant.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "proto/records.pb.h"

namespace graphdb::sim {

class CommittedState {
 public:
  // The stored value of each logical key that exists.
  using Content = std::map<absl::string_view, absl::string_view>;

  explicit CommittedState(uint32_t shards) : states_(shards), versions_(shards) {}

  // Returns false if another replica has applied the entry before.
  bool Apply(ShardId group, LogIndex index, const env::KvBatch& batch);

  const std::vector<v1::ShardStateRecord>& shards() const { return states_; }
  const v1::MetaStateView& meta() const { return meta_; }
  // Older versions may have been collected.
  Timestamp ReadFloor() const;

  // The results are valid until the next Apply.
  Content ContentAt(Timestamp at) const;
  void AddContent(ShardId shard, Timestamp at, Content* content) const;
  // One of a shard's own records; null if it does not exist.
  const std::string* Record(const std::string& key) const;

 private:
  std::map<ShardId, LogIndex> applied_;
  v1::MetaStateView meta_;
  std::vector<v1::ShardStateRecord> states_;
  std::vector<std::map<std::string, std::string>> versions_;  // by shard
  std::map<std::string, std::string> records_;
};

// The logical keys that exist on one side only or have different values.
std::vector<std::string> DifferingKeys(const CommittedState::Content& one,
                                       const CommittedState::Content& other);

bool IsVersionKey(absl::string_view key);

}  // namespace graphdb::sim
