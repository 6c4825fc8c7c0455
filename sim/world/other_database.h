// In a standard migration two worlds take turns, and their nodes have the same names. A recording
// shows the change as crashes and starts with this text. They are not faults.
#pragma once

#include "absl/strings/string_view.h"

namespace graphdb::sim {

inline constexpr absl::string_view kOtherDatabase = "the run turns to the other database";

}  // namespace graphdb::sim
