// What an import and the start of a live migration both ask of a cluster that holds a copy.
//
// Pure functions; thread-safe.
#pragma once

#include "proto/shard.pb.h"

namespace graphdb::cluster::control {

// Whether an unfinished import has changed the shards.
inline bool IsPartial(const v1::CopyState& copy) {
  return copy.partial_through() > copy.through() || copy.clear() || copy.unreadable();
}

}  // namespace graphdb::cluster::control
