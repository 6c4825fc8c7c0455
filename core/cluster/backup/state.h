// The backup's state in the meta group, and the marker by which a node recognizes its target.
//
// Deterministic thread only.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/cluster/backup/listing.h"
#include "core/cluster/backup/period.h"
#include "core/cluster/control/context.h"
#include "core/cluster/control/meta_cell.h"
#include "core/env/object_store.h"
#include "core/shard/time_marks.h"

namespace graphdb::cluster::backup {

using Edit = control::CellEdit<v1::BackupState>;
using StoreRef = std::shared_ptr<env::ObjectStore>;

Task<absl::StatusOr<v1::MetaStateView>> Update(const control::Context& context,
                                               v1::MetaStateView meta, Edit edit);

v1::BackupStatus StatusOf(const v1::MetaStateView& meta, int64_t now_unix_ms);

// Whether no moment from the horizon on needs the piece.
bool IsExpired(const v1::MetaStateView& meta, const std::string& history, bool full, Timestamp to);

// Describes the holes in the period that is kept.
std::vector<std::string> HolesOf(const v1::MetaStateView& meta);

absl::StatusOr<StoreRef> OpenStore(const control::Context& context, const std::string& url);
// Outlasts about half a minute of failures. `context` outlives the result.
Retry RetryOnNode(const control::Context& context);
// Makes the answer of a target fit for the state: short, and valid UTF-8.
std::string Printable(absl::string_view text);

// The marker shows that a node sees the same target as the others, and has the same key.
std::string MarkerName(const std::string& token);
Task<absl::Status> WriteMarker(StoreRef store, std::string token);
// kNotFound if the target does not have it.
Task<absl::Status> ReadMarker(StoreRef store, std::string token);

// The version of the indexes and users that is in force at `from`, followed by those up to `to`.
// The meta group keeps them from the checkpoint on.
absl::StatusOr<std::vector<v1::CatalogVersion>> ReadCatalogs(const control::Context& context,
                                                             const v1::MetaStateView& meta,
                                                             Timestamp from, Timestamp to);

// Returns the marks from the one that has `from` through the one that has `to`, as far as they are
// known. The last one is at or above `to`. `clock_ms` receives a reading of PastState.clock_ms.
Task<absl::StatusOr<std::vector<shard::TimeMark>>> ReadMarks(const control::Context& context,
                                                             Timestamp from, Timestamp to,
                                                             uint64_t* clock_ms);

}  // namespace graphdb::cluster::backup
