// The start of a live migration: what the two sides must be like, and where its first stream
// begins.
//
// Deterministic thread only.
#pragma once

#include <string>

#include "core/cluster/live/link.h"
#include "core/cluster/live/state.h"

namespace graphdb::cluster::live {

// Named limits "migration.source_bytes_max" and "migration.source_addresses_max".
inline constexpr size_t kSourceBytesMax = 4096;
inline constexpr size_t kSourceAddressesMax = 64;

// Checks both sides without changing them. Returns the first state of the new migration, without an
// audit entry. kFailedPrecondition says what the operator must do first.
Task<absl::StatusOr<v1::LiveState>> PlanMigration(const Context& context, Link& link,
                                                  v1::LiveState previous, std::string source);

// In the phase MIGRATION_STARTING: stops this cluster's clients, checks its graph again now that it
// cannot change, and commits the first stream or the end of the migration.
Task<absl::Status> ChooseFirstStream(const Context& context, StateStore& store, Link& link,
                                     v1::LiveState state);

}  // namespace graphdb::cluster::live
