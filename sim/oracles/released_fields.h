// Which fields of log entries each release knows. The table comes from the .proto files of the
// releases, so it is independent of the cluster versions that core declares.
//
// Pure function; thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/ids.h"

namespace graphdb::sim {

// The name of a field in the command that the oldest release with cluster version `version` lacks,
// and must not ignore. Empty if there is none.
std::string FieldUnknownAt(uint32_t version, ShardId group, absl::string_view command);

}  // namespace graphdb::sim
