// The primary's end of a backfill, with the check of its totals (rule K1).
//
// Deterministic thread only.
#pragma once

#include "core/cluster/live/side.h"

namespace graphdb::cluster::live {

// As ReadCopyPage. If the request has a tally, the reply has the next one, and is `done` only
// after the check has passed; pages without keys may precede it. kDataLoss if the check fails.
SideResult ReadCheckedPage(const control::Context& context, v1::ReadCopyPage page);

}  // namespace graphdb::cluster::live
