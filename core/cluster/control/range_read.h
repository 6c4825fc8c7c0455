// Reads one page of a range of logical keys that may span shards.
//
// Deterministic thread only.
#pragma once

#include "core/cluster/control/context.h"
#include "core/cluster/control/copy_check.h"
#include "core/storage/keys.h"

namespace graphdb::cluster::control {

// Whether `key` may bound a range of keys with this tag.
bool IsBound(storage::Tag tag, absl::string_view key);

// Reads from the beginning of `*range` with the timestamp and flags of `read`, and advances
// `range->begin` past the page. The range is finished when it is empty. Requires valid bounds.
// Without a limit, a page has as many entries as one of a snapshot. `check` is told of the page.
Task<absl::StatusOr<v1::ReadRangeResult>> ReadPage(const Context& context, v1::ReadRequest read,
                                                   storage::KeyRange* range, uint32_t limit = 0,
                                                   CopyCheck* check = nullptr);

}  // namespace graphdb::cluster::control
