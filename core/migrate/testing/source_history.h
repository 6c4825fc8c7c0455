// SourceHistory: every version that an imaginary source database has committed, and the snapshot
// and delta files that it would write. For tests of whatever consumes those files.
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/graph/element.h"

namespace graphdb::migrate {

class SourceHistory {
 public:
  // `cluster` is one hex digit, which the files repeat to form the cluster id.
  explicit SourceHistory(char cluster = 'c') : cluster_(32, cluster) {}

  // These record what they are told, whether or not the graph stays consistent.
  void PutNode(uint64_t ts, uint64_t id);
  void DeleteNode(uint64_t ts, uint64_t id);
  void PutRelationship(uint64_t ts, uint64_t id, uint64_t start, uint64_t end);
  void DeleteRelationship(uint64_t ts, uint64_t id, uint64_t start, uint64_t end);

  // Fills an empty history with one consistent transaction at each timestamp from 1 to `through`.
  // They create, update and delete, and they reuse the ids of deleted elements.
  void AddRandomTransactions(uint64_t seed, uint64_t through);

  std::string Snapshot(uint64_t at) const;
  std::string Delta(uint64_t from, uint64_t to) const;
  // The snapshot_id of Snapshot(to), or of Delta(from, to).
  static std::string IdOf(uint64_t to, uint64_t from = 0);

 private:
  struct Version {
    std::string key;
    uint64_t ts = 0;
    std::string record;  // empty for a tombstone
  };

  std::string File(bool delta, uint64_t from, uint64_t to,
                   const std::vector<const Version*>& versions) const;

  const std::string cluster_;
  std::vector<Version> versions_;  // in the order of their timestamps
};

}  // namespace graphdb::migrate
