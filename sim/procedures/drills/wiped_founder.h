// The founder starts on an empty disk (rule I1). It must not found a second cluster while it can
// reach a peer. If it was cut off and has founded one, it must stop when it meets the first.
//
// Deterministic thread only.
#pragma once

#include "sim/deployment/deployment.h"

namespace graphdb::sim {

// Returns false if the run has ended.
bool WipeFounder(Deployment& deployment, bool cut_off);

}  // namespace graphdb::sim
