// Whether the cluster would survive the loss of each zone.
//
// Pure function.
#pragma once

#include <vector>

#include "core/base/ids.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster::admin {

// Fills `status->zones()` from the replicas that really vote. `status` already lists the nodes.
void DescribeZones(const v1::MetaStateView& meta, const std::vector<NodeId>& meta_voters,
                   v1::ClusterStatus* status);

}  // namespace graphdb::cluster::admin
