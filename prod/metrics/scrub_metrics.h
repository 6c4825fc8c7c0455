// The families graphdb_scrub_*.
//
// Pure function.
#pragma once

#include "prod/metrics/families.h"
#include "proto/client.pb.h"

namespace graphdb::prod {

void AddScrub(const v1::NodeScrub& scrub, Families* out);

}  // namespace graphdb::prod
