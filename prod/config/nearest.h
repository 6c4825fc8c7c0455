// The suggestions of core/base/nearest.h under the names that the config reader uses.
//
// Thread-safe (no state).
#pragma once

#include "core/base/nearest.h"

namespace graphdb::config {

using ::graphdb::EditDistance;
using ::graphdb::Nearest;

}  // namespace graphdb::config
