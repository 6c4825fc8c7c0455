// What an import and the start of a live migration share: both copy a graph into this cluster.
//
// Pure functions; thread-safe.
#pragma once

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster::control {

// Whether an unfinished import has changed the shards.
inline bool IsPartial(const v1::CopyState& copy) {
  return copy.partial_through() > copy.through() || copy.clear() || copy.unreadable();
}

// The error of a copy that is refused before it has begun.
template <typename... Parts>
absl::Status Refuse(const Parts&... parts) {
  return absl::FailedPreconditionError(absl::StrCat(parts..., "; nothing was changed"));
}

}  // namespace graphdb::cluster::control
