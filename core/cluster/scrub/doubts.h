// Doubts: the replicas of this node that have contradicted themselves, for example by holding fewer
// nodes than they have counted (rule K1). Only a comparison shows whether the others are better.
//
// Invariants:
//   1. A doubt is open until a comparison that was requested for it has judged the replica.
//   2. If the other replicas have the same fault, no further doubt is opened for that group. So a
//      command that keeps failing causes one scrub.
//
// Doubts are not stored: after a restart, the next such read raises them again.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/base/ids.h"

namespace graphdb::cluster::scrub {

class Doubts {
 public:
  // `request` is the scrub that will decide. Returns false if that is not news.
  bool Open(ShardId group, std::string finding, uint64_t request) {
    return !shared_.contains(group) &&
           open_.emplace(group, Doubt{std::move(finding), request}).second;
  }
  // A comparison for `request` has found no replica that is better. Returns whether that ends a
  // doubt.
  bool NoteShared(ShardId group, uint64_t request) {
    if (!IsOpen(group) || request < open_.at(group).request) return false;
    open_.erase(group);
    shared_.insert(group);
    return true;
  }
  void Forget(ShardId group) {
    open_.erase(group);
    shared_.erase(group);
  }

  bool IsOpen(ShardId group) const { return open_.contains(group); }
  bool AnyOpen() const { return !open_.empty(); }
  // Of one open doubt; empty if there is none.
  std::string Finding() const { return open_.empty() ? "" : open_.begin()->second.finding; }

 private:
  struct Doubt {
    std::string finding;
    uint64_t request;
  };

  std::map<ShardId, Doubt> open_;
  std::set<ShardId> shared_;
};

}  // namespace graphdb::cluster::scrub
