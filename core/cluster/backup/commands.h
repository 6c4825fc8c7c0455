// The job behind the `backup` commands, and its half on the other nodes.
//
// Deterministic thread only.
#pragma once

#include "core/cluster/control/context.h"

namespace graphdb::cluster::backup {

control::JobResult RunCommand(control::JobRef job);

// Whether this node can read the marker of the target and write there, and which rights it lacks.
Task<v1::NodeResponse> Probe(const control::Context& context, v1::ProbeTarget probe);

}  // namespace graphdb::cluster::backup
