// The families graphdb_collection_*.
//
// Pure function.
#pragma once

#include "prod/metrics/families.h"
#include "proto/client.pb.h"

namespace graphdb::prod {

void AddCollection(const v1::RaftStats& raft, Families* out);

}  // namespace graphdb::prod
