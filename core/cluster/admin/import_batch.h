// Stores one batch of an import on the shards.
//
// The three keys of a relationship may lie on three shards. Its out edge is written before the
// other two and deleted after them. An interrupted batch therefore never leaves a visible key
// without a visible out edge, and a later full copy finds everything that it has to delete.
//
// Deterministic thread only.
#pragma once

#include "core/cluster/control/context.h"

namespace graphdb::cluster::admin {

// Named limit "import.batch_elements_max".
inline constexpr int kImportBatchElementsMax = 20'000;

// Stores the batch of the job's request. kInvalidArgument if it is malformed, and
// kFailedPrecondition if another import has taken over. Fills `written` and `removed`.
Task<absl::StatusOr<v1::ImportProgress>> StoreBatch(control::JobRef job, v1::CopyState copy);

absl::Status ImportReplacedError();

}  // namespace graphdb::cluster::admin
