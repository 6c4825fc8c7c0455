// DiskWatch: the two thresholds of rule L7.
//
// Below storage.min_free, the node gives up leadership, and client writes are refused if some shard
// has no majority with more space. Below half of it, the node's replicas of shards take no more
// entries, so that reads, votes and the meta group can go on.
//
// Leadership goes first, so that one full disk among three does not affect clients. A few entries
// are still accepted where a majority needs them, because a new leader must commit one before it
// serves reads.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/cluster/api/node_options.h"
#include "core/env/env.h"

namespace graphdb::cluster {

class DiskWatch {
 public:
  DiskWatch(const NodeOptions& options, env::Env& env) : options_(options), env_(env) {}

  // Called periodically.
  void Look() {
    const uint64_t min_free = options_.min_free_bytes;
    if (min_free == 0) return;
    free_bytes_ = env_.disk.FreeBytes();
    // The margin keeps a disk at the threshold from changing leaders again and again.
    const bool low = free_bytes_ < min_free + (low_ ? min_free / 8 : 0);
    if (low == low_) return;
    low_ = low;
    GRAPHDB_COVER("cluster.disk_low");
    env_.log.Log(low ? env::LogLevel::kError : env::LogLevel::kInfo, "storage",
                 low ? Text() : "there is enough free disk space again");
  }

  bool low() const { return low_; }
  bool at_reserve() const { return low_ && free_bytes_ < options_.min_free_bytes / 2; }
  std::string Text() const {
    return absl::StrCat("the disk is full: ", free_bytes_ >> 20, " MiB are free, and ",
                        "storage.min_free is ", options_.min_free_bytes >> 20, " MiB");
  }

 private:
  const NodeOptions& options_;
  env::Env& env_;
  uint64_t free_bytes_ = UINT64_MAX;
  bool low_ = false;
};

}  // namespace graphdb::cluster
