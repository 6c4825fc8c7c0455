// The cluster's version: which behaviour the commands in the logs mean. It is state of
// meta and, once switched there, of each shard; a program knows all versions through its
// newest (docs/adr/0032-cluster-version.md).
//
// Invariants:
//   1. A command does what the version in the shard's own state says, whatever the program
//      that applies it knows beyond that: so replicas of different programs stay equal.
//   2. A program never goes on with state or commands above its newest.
//
// Pure functions.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace graphdb::shard {

// The version of the first release, and of state that names none.
inline constexpr uint32_t kFirstClusterVersion = 1;
// Adds the change log, holds, the write fence and imports.
inline constexpr uint32_t kMigrationClusterVersion = 2;
// Adds indexes, constraints, maintained counts and transactions that span several log entries.
inline constexpr uint32_t kIndexClusterVersion = 3;
// Adds the topology, the cluster key and users.
inline constexpr uint32_t kMembershipClusterVersion = 4;
// Allows temporal values and points as properties.
inline constexpr uint32_t kTemporalClusterVersion = 5;
// Adds histories, and founding a cluster with the users of a backup.
inline constexpr uint32_t kHistoryClusterVersion = 6;
// Adds unique keys, exact validation of equality searches, and reservations.
inline constexpr uint32_t kKeysClusterVersion = 7;
// Adds indexes and constraints other than range indexes and uniqueness constraints on nodes.
inline constexpr uint32_t kIndexKindsClusterVersion = 8;
// Adds time marks, continuous backup, the change feed, zones, automatic repair and key rotation.
inline constexpr uint32_t kOperationsClusterVersion = 9;
// Adds deleted values to change records, the change feed on the follower of a live migration, and
// the recount on request.
inline constexpr uint32_t kIntegrityClusterVersion = 10;
// Ends and begins the chains of a backup exactly at the switches of a live migration (rule B11).
inline constexpr uint32_t kBackupSwitchClusterVersion = 11;
// Allows lookup indexes to be dropped and created.
inline constexpr uint32_t kLookupClusterVersion = 10;
// Adds full-text indexes with analyzer version 2.
inline constexpr uint32_t kAnalyzersClusterVersion = 10;
// Lets explicit transactions reserve data and move to a later timestamp.
inline constexpr uint32_t kTurnsClusterVersion = 10;
// Adds sorted runs, which enter the engine as table files.
inline constexpr uint32_t kRunsClusterVersion = 10;
// Collects garbage through a queue, stores the clock of retention, and lets session marks expire.
inline constexpr uint32_t kGarbageQueueClusterVersion = 10;
// Lets an import that extends a copy keep the counts and the unique keys, the follower of a live
// migration keep counts, and a member stage Raft snapshots compressed.
inline constexpr uint32_t kDeltaClusterVersion = 10;
// Adds sorted imports and the bulk load of rows.
inline constexpr uint32_t kSortedImportClusterVersion = 10;
// Lets a bulk load of rows yield to a client's write.
inline constexpr uint32_t kYieldingLoadClusterVersion = 11;
// Builds indexes by sorted tables, and checks a constraint in the order of its index.
inline constexpr uint32_t kSortedBuildsClusterVersion = 10;
// Stores the checkpoint of a full snapshot in the state of the backup.
inline constexpr uint32_t kResumedBackupClusterVersion = 10;
// Shards scan for changes, search relationships by type alone, and rank full-text matches.
inline constexpr uint32_t kLargeQueriesClusterVersion = 10;
// Records how far expired session marks reach before it removes them (rule T7).
inline constexpr uint32_t kForgottenSessionsClusterVersion = 11;
// What this program knows. Raise it with the first behaviour that depends on it.
inline constexpr uint32_t kNewestClusterVersion = 11;
// N + 1 for tests: its commands are counted in the shard's state. Only the simulator runs
// programs that say they know it, so no real cluster ever switches to it.
inline constexpr uint32_t kTestClusterVersion = kNewestClusterVersion + 1;

inline uint32_t VersionOf(uint32_t stored) {
  return stored < kFirstClusterVersion ? kFirstClusterVersion : stored;
}

// FailedPrecondition where `version` is above `newest`: names both and what to do.
// `what`: whose version it is.
absl::Status CheckClusterVersion(absl::string_view what, uint32_t version, uint32_t newest);
// Whether that was it.
bool IsTooOld(const absl::Status& status);

// Ends the refusal of a feature that needs a higher version. `held`: this node holds the version.
// It does not learn of a hold in the config of another node.
absl::string_view UpgradeAdvice(bool held);

}  // namespace graphdb::shard
