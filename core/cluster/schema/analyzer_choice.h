// The analyzer version of a new full-text index whose statement names none.
//
// Deterministic thread only.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "core/cluster/control/context.h"

namespace graphdb::cluster::schema {

// The newest that all replicas are sure to know. During a live migration that is version 1, because
// the other side adopts the index and may run an earlier release.
Task<absl::StatusOr<uint32_t>> NewAnalyzerVersion(const control::Context& context);

}  // namespace graphdb::cluster::schema
