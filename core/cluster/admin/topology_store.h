// Reads and changes the parts of the meta state that exist since cluster version 4.
//
// Deterministic thread only.
#pragma once

#include <functional>

#include "core/cluster/control/context.h"

namespace graphdb::cluster::admin {

// Waits a few seconds for a cluster that is about to reach that version.
Task<absl::StatusOr<v1::MetaStateView>> MetaWithTopology(const control::Context& context);

// Offers what `edit` makes of the topology, until it leaves the stored one as it is. Returns the
// state at that point.
using TopologyEdit = std::function<absl::Status(const v1::MetaStateView&, v1::Topology*)>;
Task<absl::StatusOr<v1::MetaStateView>> UpdateTopology(const control::Context& context,
                                                       v1::MetaStateView meta, TopologyEdit edit);

}  // namespace graphdb::cluster::admin
