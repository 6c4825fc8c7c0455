// What the server and the CLI share for showing a ClusterHealth.
//
// Thread-safe (no state).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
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

inline constexpr char kFaultyLinkText[] =
    "messages to or from it are lost; run `graphdb-cli cluster connectivity`, and check the MTU";

// For example "slow_disk"; empty for a fit node.
inline std::string FaultName(v1::NodeFitness::Fault fault) {
  if (fault == v1::NodeFitness::NONE) return "";
  return absl::AsciiStrToLower(v1::NodeFitness::Fault_Name(fault));
}

// `offset_ms` is as in NodeFitness.
inline std::string ClockOffsetText(int64_t offset_ms) {
  return absl::StrCat("its clock is ", (offset_ms < 0 ? -offset_ms : offset_ms) / 1000, " s ",
                      offset_ms < 0 ? "behind" : "ahead of",
                      " those of its peers, which makes the times of backups and of reads of the "
                      "past wrong; check its time service");
}

inline bool IsUnavailable(const v1::GroupHealth& group) {
  return group.state() == v1::GroupHealth::NO_MAJORITY || group.state() == v1::GroupHealth::STALLED;
}

}  // namespace graphdb::cluster
