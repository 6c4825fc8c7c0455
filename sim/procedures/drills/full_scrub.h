// A drill's scrub of the whole cluster.
#pragma once

#include "sim/procedures/drills/procedures.h"

namespace graphdb::sim {

// The scrub has ended, and every running node has taken part in it.
v1::ScrubReport ScrubFully(Console& console);
// Such a scrub must find no damage.
void ExpectAllEqual(Console& console);

}  // namespace graphdb::sim
