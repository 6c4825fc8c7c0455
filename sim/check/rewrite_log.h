// RewriteLog: the writes that the shards of a run have left without a version (rule T12).
//
// A shard may or may not give a version to a write that changes nothing, so a model cannot know the
// timestamp of such an element by itself. It still has to check that the value is unchanged.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <tuple>

#include "core/base/ids.h"

namespace graphdb::sim {

class RewriteLog {
 public:
  // All databases of a run share one. It ends with its last holder.
  static std::shared_ptr<RewriteLog> OfRun();

  void Add(Timestamp commit, bool relationship, uint64_t id) {
    rewrites_.emplace(commit, relationship, id);
  }
  bool Has(Timestamp commit, bool relationship, uint64_t id) const {
    return rewrites_.contains({commit, relationship, id});
  }

 private:
  std::set<std::tuple<Timestamp, bool, uint64_t>> rewrites_;
};

}  // namespace graphdb::sim
