// The history of a database, and the fork with which `cluster recover` begins a new one (rule C4).
//
// A recovery can lose commits that a backup already holds. With timestamps alone, a later delta
// could continue that backup and produce a state that never existed. No survivor knows which
// commits were lost, so every recovery requires a full snapshot. A new cluster id would separate
// the files too, but it is part of every node's identity.
//
// Invariant: every timestamp of an earlier history is below the fork, or at it after a restore.
// A base that is named only by its timestamp is therefore recognized too.
//
// Deterministic thread only.
#pragma once

#include "absl/status/statusor.h"
#include "core/cluster/control/context.h"
#include "core/cluster/control/past.h"
#include "core/graph/backup_contents.h"

namespace graphdb::cluster::admin {

using control::HistoryOf;

// Needs the meta group, but no shard. Below cluster version 6 nothing is stored, and the result
// has a fork timestamp but no id.
Task<absl::StatusOr<graph::History>> BeginHistory(const control::Context& context);

// Releases the holds that keep changes and were taken before `fork`, that of a live migration
// included. Needs every shard.
Task<absl::Status> ReleaseHoldsBefore(const control::Context& context, Timestamp fork);

}  // namespace graphdb::cluster::admin
