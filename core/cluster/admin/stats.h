// Counts and digests of the graph, from a scan of each shard's leader or of all its replicas.
// The scans run at the same time, a few on each node.
//
// Deterministic thread only.
#pragma once

#include "core/cluster/control/context.h"

namespace graphdb::cluster::admin {

// A node that does not answer for this long is not waited for.
inline constexpr Duration kSilentFor = Duration::Milliseconds(2'000);

struct ScanScope {
  bool all_replicas = false;
  bool counts_only = false;  // as in StatsRequest
  bool structure = false;    // as in StatsRequest
  bool newest = false;       // as in ReplicaScanRequest
  bool recount = false;      // as in ReplicaScanRequest
};

bool SameContent(const v1::ShardStats& a, const v1::ShardStats& b);

// kDataLoss if a replica is damaged (rule K1).
Task<absl::StatusOr<v1::Stats>> ScanReplicas(control::JobRef job, ScanScope scope);

}  // namespace graphdb::cluster::admin
