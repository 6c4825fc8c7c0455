// What the server and the CLI share for showing a ClusterHealth.
//
// Thread-safe (no state).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/ids.h"
#include "proto/client.pb.h"

namespace graphdb::cluster {

// For example "shard 3", or "the meta group and shards 2, 7".
inline std::string GroupListText(std::vector<uint32_t> groups) {
  const bool meta = std::erase(groups, uint32_t{kMetaGroup.value()}) > 0;
  if (groups.empty()) return meta ? "the meta group" : "";
  return absl::StrCat(meta ? "the meta group and " : "", groups.size() == 1 ? "shard " : "shards ",
                      absl::StrJoin(groups, ", "));
}

inline bool IsUnavailable(const v1::GroupHealth& group) {
  return group.state() == v1::GroupHealth::NO_MAJORITY || group.state() == v1::GroupHealth::STALLED;
}

}  // namespace graphdb::cluster
