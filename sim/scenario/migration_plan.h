// MigrationPlan: one migration from an old database to a cluster of three nodes, with all its
// faults, as data that can be drawn, shrunk, printed and parsed. sim/run/run.h runs
// it, and scenarios/README.md lists the fields.
//
//   "seed=7 clients=2 ids=9 load_ms=700 source=crash:1@300+200 restore_crashes=400,90"
//
// Fields that are at their default are left out of the text, so that a shrunk
// plan shows what matters.
//
// Invariants:
//   1. ParsePlan(PlanText(plan)) gives the plan again.
//
// Plain values; thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sim/scenario/fault_plan.h"

namespace graphdb::sim {

// A fault and its end: a crashed node starts again, a partition heals. Written
// KIND:NODE@AT+FOR in milliseconds, for example "partition:2@900+1500".
struct PlannedFault {
  enum class Kind : uint8_t {
    kPowerCut,
    kKill,
    kPartition,  // the node from all others, both ways
    kDeaf,       // the node hears nobody
    kSlowDisk,   // for: what a sync may take
    kPause,
    kFailSync,  // until the node has restarted; it does so by itself
    kFailWrite,
    kLossy,     // every link
    kRarePath,  // a power cut just after the node's next rarely executed code path
    kMidWrite,  // a power cut during a write to the log
    kMidFlush,  // a power cut during a flush of the engine
    kFullDisk,
    kUpgrade,  // of all nodes in turn, beginning with this one
  };
  Kind kind = Kind::kPowerCut;
  uint32_t node = 0;  // from 0; modulo the nodes there are
  uint32_t at_ms = 0;
  uint32_t for_ms = 100;

  friend bool operator==(const PlannedFault&, const PlannedFault&) = default;
};
inline constexpr int kPlannedFaultKinds = 14;
// The first kinds, which fit any run. An upgrade needs a cluster at an earlier version.
inline constexpr int kDrawnFaultKinds = 13;
const char* PlannedFaultName(PlannedFault::Kind kind);

struct MigrationPlan {
  // To the copy of the file that the restore is given.
  enum class Damage : uint8_t { kNone, kFlip, kTruncate, kDropLine, kRepeatLine, kSwapLines };
  // How the graph reaches the cluster. kSnapshot is Type 1 of the migration guide, kLive is
  // Type 3, and the others are Type 2.
  enum class Transfer : uint8_t {
    kSnapshot,       // restore one full snapshot
    kRestore,        // restore the snapshot and its deltas, then start the cluster
    kImport,         // import every file into a running, empty cluster
    kRestoreImport,  // restore the snapshot, start the cluster, import the other files
    kLive,           // the cluster follows the old database, which stays in use
  };
  // A file that the operator takes after the first snapshot.
  enum class File : uint8_t {
    kDefault,  // a delta without --base; it overlaps the earlier deltas
    kChained,  // a delta based on the last file that the cluster will receive
    kFull,     // a full snapshot: a scheduled backup, or the last file of an import
  };

  uint64_t seed = 1;  // in RunOptions it stays 1: the run's own counts
  // The Milestone 2 node.
  uint32_t clients = 2;
  uint32_t ids = 16;       // node ids that clients choose
  uint32_t load_ms = 500;  // before the snapshot begins
  uint32_t think_ms = 4;   // at most, between two transactions of a client
  uint32_t page = 2000;    // entries of a page of the snapshot
  std::vector<PlannedFault> source;
  std::vector<uint32_t> snapshot_crashes;  // the i-th attempt: after so many events of the node
  // The restore on node1.
  Damage damage = Damage::kNone;
  uint32_t damage_at = 0;                 // which byte or line, modulo their number
  uint32_t batch = 512;                   // elements of a batch; pieces and steps are as small
  std::vector<uint32_t> restore_crashes;  // the i-th start: after so many thousandths of its events
  bool start_unfinished = false;          // node1 is started on what a crash left
  bool restore_derives = false;           // otherwise it restores as release 775458e does
  uint32_t read_error_percent = 0;        // of reads of the file
  uint32_t flush_error_percent = 0;       // of flushes of all engines
  uint32_t write_error_percent = 0;       // of writes to all engines; an engine that failed is lost
  // The cluster.
  uint32_t shards = 3;
  uint32_t target_clients = 1;
  uint32_t writes = 15;   // that must be acknowledged after the cutover, and after a rollback
  uint32_t node2_ms = 0;  // from the start of node1
  uint32_t node3_ms = 0;
  std::vector<PlannedFault> forming;

  // Both databases.
  bool buggify = false;            // switches on half of the buggify sites, chosen by the seed
  uint32_t lost_percent = 0;       // of client and operator requests, and of their answers
  uint32_t retention_periods = 0;  // how long old versions are kept; 0: as in the run's options
  // At most, between two statements that create or drop an index or constraint; 0: there are none.
  uint32_t schema_ms = 0;
  uint32_t lease_ms = 0;          // how long a hold lasts that nobody renews; 0: the default
  bool inspect = false;           // the operator also checks what does not affect the graph
  bool abandon_commands = false;  // the operator abandons some commands and gives others
  // The old database.
  uint32_t source_nodes = 1;
  uint32_t source_shards = 1;
  uint32_t purge_percent = 0;  // of the nodes, deleted just before the first snapshot

  // The remaining fields apply to Type 2 only. Fault times count from the start of their step.
  Transfer transfer = Transfer::kSnapshot;
  std::vector<File> rounds;  // each round: writes for round_ms, then one file
  uint32_t round_ms = 200;
  std::vector<PlannedFault> round_faults;  // injected in every round
  uint32_t late_purge_percent = 0;         // of the nodes, deleted just before the fence
  uint32_t hold_ms = 0;                    // retention of a finished hold; 0: the default
  uint32_t hold_bytes = 0;                 // budget of a hold; 0: the default
  bool release_hold = false;               // the operator releases the first snapshot's hold
  std::vector<PlannedFault> fence_faults;
  uint32_t fence_restarts = 0;  // power cuts of the whole old database after the fence
  File last = File::kDefault;   // the file that is taken after the fence
  std::vector<PlannedFault> delta_faults;
  bool wrong_files = false;      // first offer a delta with a gap and one of another source
  bool read_only_first = false;  // the cluster is read-only until the cutover
  // The i-th attempt at each import is interrupted after so many requests.
  std::vector<uint32_t> import_stops;
  // If not 0, an import of another file is first abandoned after so many requests.
  uint32_t import_switch = 0;
  bool import_abort = false;  // an interrupted import is aborted before it is run again
  std::vector<PlannedFault> import_faults;  // injected in every import
  bool repair = false;                      // import a full copy with --force-consistency
  std::vector<PlannedFault> compare_faults;
  std::vector<PlannedFault> cutover_faults;
  bool rollback = false;
  std::vector<PlannedFault> rollback_faults;

  // Type 3 only: the fields of a LivePlan (live_plan.h), as LivePlanText writes them.
  std::string live;

  uint64_t fault_count() const;
  friend bool operator==(const MigrationPlan&, const MigrationPlan&) = default;
};

std::string PlanText(const MigrationPlan& plan);
// The same without the seed: what a scenario file has behind `migration`.
std::string PlanFields(const MigrationPlan& plan);
// kInvalidArgument names the field and its value.
absl::StatusOr<MigrationPlan> ParsePlan(absl::string_view text);

// The faults as the world plays them, their ends included, in order of time.
FaultPlan ToFaultPlan(const std::vector<PlannedFault>& faults, uint32_t nodes);

}  // namespace graphdb::sim
