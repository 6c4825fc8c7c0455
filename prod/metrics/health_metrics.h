// The metrics of the health of the shards.
//
// Pure function.
#pragma once

#include "prod/metrics/families.h"
#include "proto/client.pb.h"

namespace graphdb::prod {

// Adds nothing if `health` is empty.
void AddHealthMetrics(const v1::ClusterHealth& health, Families* out);
void AddFitnessMetrics(const v1::NodeFitness& fitness, Families* out);

}  // namespace graphdb::prod
