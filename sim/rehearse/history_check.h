// The oracles that compare what the clients were told with what the databases have stored.
//
//   - A write that was reported as failed has not committed, and an acknowledged one has committed
//     at the timestamp that it reported.
//   - Timestamps follow real time.
//   - Each comparable statement returned the rows, and made the changes, that it does on a model of
//     the graph at its timestamp. Together with the above, this is strict serializability.
//   - A migration has carried every element to the cluster.
//
// They do not see the order of rows, or an error that the model shares (model_graph.h).
//
// Deterministic thread only.
#pragma once

#include "sim/rehearse/clients.h"
#include "sim/rehearse/site.h"

namespace graphdb::sim::rehearse {

// Requires that the first node of each side holds every shard and has applied everything. Marks the
// compared requests in the timeline.
MaybeViolation CheckHistory(Site& site, const Clients& clients);

}  // namespace graphdb::sim::rehearse
