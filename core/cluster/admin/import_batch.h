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
// Named limit "import.batch_pages_max".
inline constexpr int kImportBatchPagesMax = 64;

// What the versions of an import must satisfy.
struct VersionBounds {
  uint64_t timestamp_min = 0;
  uint64_t timestamp_max = 0;
  size_t bytes_max = 0;
};
VersionBounds BoundsOf(const control::Context& context, const v1::CopyState& copy);

// These three are thread-safe. `key` of CheckRecord is that of a node or an out edge.
absl::Status CheckBounds(const VersionBounds& bounds, uint64_t timestamp, size_t bytes);
absl::Status CheckRecord(absl::string_view key, absl::string_view record);
absl::Status CannotImport(absl::string_view key, const absl::Status& why);

// Stores the batch of the job's request. kInvalidArgument if it is malformed, and
// kFailedPrecondition if another import has taken over. Fills `written` and `removed`.
Task<absl::StatusOr<v1::ImportProgress>> StoreBatch(control::JobRef job, v1::CopyState copy);

absl::Status ImportReplacedError();

}  // namespace graphdb::cluster::admin
