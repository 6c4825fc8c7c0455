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
// What this program knows. Raise it with the first behaviour that depends on it.
inline constexpr uint32_t kNewestClusterVersion = 11;
// N + 1 for tests: its commands are counted in the shard's state. Only the simulator runs
// programs that say they know it, so no real cluster ever switches to it.
inline constexpr uint32_t kTestClusterVersion = kNewestClusterVersion + 1;

// What a cluster version allows. Code tests a feature, and never compares versions.
struct Features {
  uint32_t version = kFirstClusterVersion;

  bool migration = version >= 2;  // the change log, holds, the write fence and imports
  // Indexes, constraints, maintained counts and transactions that span several log entries.
  bool indexes = version >= 3;
  bool membership = version >= 4;       // the topology, the cluster key and users
  bool temporal_values = version >= 5;  // and points, as properties
  bool histories = version >= 6;        // and founding a cluster with the users of a backup
  bool unique_keys = version >= 7;      // and exact validation of equality searches; reservations
  // Indexes and constraints other than range indexes and uniqueness constraints on nodes.
  bool index_kinds = version >= 8;
  // Time marks, continuous backup, the change feed, zones, automatic repair and key rotation.
  bool operations = version >= 9;

  // Deleted values in change records, the change feed on the follower of a live migration, and the
  // recount on request.
  bool integrity = version >= 10;
  bool lookup_indexes = version >= 10;   // they can be dropped and created
  bool later_analyzers = version >= 10;  // full-text indexes with analyzer version 2
  bool turns = version >= 10;  // explicit transactions reserve data and move to a later timestamp
  bool sorted_runs = version >= 10;     // they enter the engine as table files
  bool sorted_imports = version >= 10;  // and the bulk load of rows
  // Indexes are built by sorted tables, and a constraint is checked in the order of its index.
  bool sorted_builds = version >= 10;
  // Garbage is collected through a queue, the clock of retention is stored, and session marks
  // expire.
  bool garbage_queue = version >= 10;
  // An import that extends a copy keeps the counts and the unique keys, the follower of a live
  // migration keeps counts, and a member stages Raft snapshots compressed.
  bool delta_counts = version >= 10;
  bool resumed_backups = version >= 10;  // the backup stores the checkpoint of a full snapshot
  // Shards scan for changes, search relationships by type alone, and rank full-text matches.
  bool large_queries = version >= 10;

  // The chains of a backup end and begin exactly at the switches of a live migration (rule B11).
  bool backup_switch = version >= 11;
  bool yielding_loads = version >= 11;  // a bulk load of rows yields to a client's write
  // A shard records how far expired session marks reach before it removes them (rule T7).
  bool forgotten_sessions = version >= 11;
  bool wide_vector_indexes = version >= 11;  // with several labels, or with properties for filters
  // More than 256 indexes and constraints, and a large schema in many records (rule X14).
  bool large_schemas = version >= 11;
  bool large_results = version >= 11;  // a write may return more than is kept for retries (rule T7)
  bool link_probes = version >= 11;    // nodes test the links between them (rule H4)
  bool clock_steps = version >= 11;    // the time marks record them (rule B5)
  bool backup_claims = version >= 11;  // a backup target has one writer (rule B12)
  bool repair_records = version >= 11;  // a finding of damage outlives automatic repair (rule D3)
  bool import_ids = version >= 11;      // the allocator skips the ids of CSV imports
  // Writes that change nothing store no version (rule T12), and the journal validates edges.
  bool bulk_writes = version >= 11;
  bool forwarded_writes = version >= 11;   // a write of one node runs at its leader (rule T14)
  bool background_budget = version >= 11;  // a program paces the digest itself (rule W6)
  // An index and a set of unique keys are each built by one sort (rules X1 and X7).
  bool whole_builds = version >= 11;
  bool dropped_keys = version >= 11;  // compaction removes the keys of a former set (rule X15)
  bool digest_scans = version >= 11;  // workers compute the digest of a live migration (rule M3)
};

// Of the state of a shard or of the meta group, in any of its forms.
template <typename State>
constexpr Features FeaturesOf(const State& state) {
  if constexpr (requires { state.cluster_version(); }) {
    return {state.cluster_version()};
  } else {
    return {state.cluster_version};
  }
}

// The first version that has the feature, as in VersionWith(&Features::indexes).
constexpr uint32_t VersionWith(bool Features::* feature) {
  Features features;
  while (!(features.*feature)) features = {features.version + 1};
  return features.version;
}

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
