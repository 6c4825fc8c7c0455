// Puts the health of the groups into words for an operator: what is wrong, and the way out.
//
// Pure function.
#pragma once

#include <vector>

#include "core/cluster/admin/health.h"

namespace graphdb::cluster::admin {

// Fills `problems` and `remedies` from `groups`, the most urgent first.
void AddAdvice(const v1::MetaStateView& meta, const std::vector<NodeReport>& nodes,
               v1::ClusterHealth* health);

}  // namespace graphdb::cluster::admin
