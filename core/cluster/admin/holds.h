// Access to holds by their ids, for the jobs that did not take them.
//
// Deterministic thread only.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/cluster/control/hold.h"

namespace graphdb::cluster::admin {

using HoldViews = Task<absl::StatusOr<std::vector<control::HoldView>>>;

// Oldest first.
HoldViews ListHolds(const control::Context& context);
// Returns the holds that remain. An unknown id is no error.
HoldViews ReleaseHold(const control::Context& context, std::string id);

}  // namespace graphdb::cluster::admin
