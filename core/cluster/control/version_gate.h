// The refusal of a feature that needs a higher cluster version.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cluster/control/context.h"

namespace graphdb::cluster::control {

// kFailedPrecondition, with what the operator has to do. `subject` begins the message and ends with
// its verb, as in "this command needs".
absl::Status VersionRefusal(const Context& context, absl::string_view subject, uint32_t needed);

// A linearizable read of the meta state that waits a few seconds for the version, unless it is
// held. It then fails with VersionRefusal.
Task<absl::StatusOr<v1::MetaStateView>> AwaitClusterVersion(const Context& context,
                                                            std::string subject, uint32_t needed);

// A new cluster rises through the versions in its first seconds. This waits for `wanted` as long as
// the version keeps rising, and returns the meta state, whatever its version is then.
Task<absl::StatusOr<v1::MetaStateView>> AwaitRisingVersion(const Context& context, uint32_t wanted);

}  // namespace graphdb::cluster::control
