// Keeps a chain of deltas from using up the holds (rule C5).
//
// A hold has the changes after every later file too, so the hold of a delta is needed only to keep
// them for longer than its predecessor does. Of many such holds, a few that are spread over the
// retention period are enough.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/cluster/control/hold.h"

namespace graphdb::cluster::admin {

// Named limit "holds.deltas_max".
inline constexpr size_t kDeltaHoldsMax = 32;
// The holds of this many of the latest deltas stay, so that their ids can name a base.
inline constexpr size_t kLatestDeltaHolds = 8;

// The ids of the holds to release before another delta takes one. `holds` is oldest first, and
// the hold `base_id` stays.
std::vector<std::string> ChooseSpareHolds(std::vector<control::HoldView> holds,
                                          const std::string& base_id);

Task<absl::Status> ReleaseSpareHolds(const control::Context& context, std::string base_id);

}  // namespace graphdb::cluster::admin
