// RunOptions: everything that decides a run beside the program itself. Two runs
// with equal options have equal traces.
//
// Plain values; deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/env/time.h"
#include "core/shard/cluster_version.h"
#include "core/shard/shard_pages.h"
#include "sim/env/choices.h"
#include "sim/env/sim_disk.h"
#include "sim/env/sim_fabric.h"
#include "sim/env/sim_kv.h"
#include "sim/scenario/fault_plan.h"
#include "sim/scenario/migration_plan.h"

namespace graphdb::sim {

struct WorkloadSpec {
  std::string name;  // of MakeWorkload (sim/workload/generators.h)
  uint32_t clients = 1;

  friend bool operator==(const WorkloadSpec&, const WorkloadSpec&) = default;
};

// What goes wrong between clients and gateways. Rates per million attempts.
struct ClientFaults {
  uint32_t lost_ppm = 0;  // the request or its answer is lost, the connection breaks in time
  uint32_t late_ppm = 0;  // the request arrives when its client may have given it up
  Duration late_max = Duration::Seconds(5);
  uint32_t impatient_ppm = 0;  // the client gives up early and asks another gateway
  uint32_t patient_ppm = 0;    // of requests: it waits ten times as long as others
  uint32_t tardy_ppm = 0;      // of retries: they come up to tardy_max later
  Duration tardy_max = Duration::Seconds(30);
  uint32_t anonymous_ppm = 0;    // of writes: sent without a session, so never asked for again
  uint32_t stepwise_ppm = 0;     // of requests: made as a transaction of several steps
  uint32_t new_session_ppm = 0;  // of writes: the first of a new session, as those of the CLI are
  uint32_t dated_ppm = 0;        // of writes: they carry their time of issue
  Duration clock_offset_max;     // by which that time may be wrong

  friend bool operator==(const ClientFaults&, const ClientFaults&) = default;
};

// A link that is slower than the others as long as faults go on.
struct SlowLink {
  NodeId from, to;
  Duration delay_mean;

  friend bool operator==(const SlowLink&, const SlowLink&) = default;
};

// Sizes of a node that are small here, so that short runs roll segments over,
// flush, compact and send snapshots.
struct NodeKnobs {
  uint64_t log_segment_bytes = 512 << 10;
  uint64_t log_bytes_max = 4 << 20;
  uint64_t log_entries_kept = 256;
  uint32_t append_entries_max = 64;
  uint64_t adjacency_cache_lists = 1000;
  uint32_t txn_life_periods = 60;  // of half a second

  // As in cluster::Tuning (core/cluster/api/tuning.h).
  uint64_t append_bytes_max = 1u << 20;
  uint64_t inflight_messages_max = 256;
  uint64_t apply_bytes_max = 4u << 20;
  uint64_t snapshot_piece_bytes = 256u << 10;
  uint64_t install_step_bytes = 256u << 10;
  uint32_t snapshot_window = 8;
  bool ingests_snapshots = false;          // unlike the server, as follower_apply_ms
  bool sends_runs = false;                 // likewise
  uint64_t transfer_bytes_per_second = 0;  // as in cluster::NodeOptions
  uint32_t read_entries_max = 10'000;
  uint64_t read_bytes_max = 4u << 20;
  uint32_t scan_page_nodes = 1'000;
  uint64_t read_keys_per_request = 2'000;
  uint64_t read_ranges_per_request = 500;
  uint64_t adjacency_list_edges_max = 4096;
  uint32_t batch_rows = 1024;
  uint32_t yield_rows = 4096;
  uint64_t read_cache_bytes = 0;  // as in cluster::NodeOptions, but off unlike the server's
  uint32_t task_rows = 8192;
  uint32_t image_block_bits = 10;
  uint32_t image_reads_per_shard = 8;
  uint32_t rows_per_response = 256;
  uint32_t commit_attempts_max = 6;
  uint32_t dedupe_retention_periods = 1200;
  uint32_t version_retention_periods = 1320;
  uint32_t session_retention_periods = 172'800;
  uint32_t expired_sessions_max = 100'000;
  bool checks_statements = false;  // as in cluster::NodeOptions
  uint32_t collect_entries_max = 2'000;
  uint64_t oracle_bound_window = 1'000'000;
  uint32_t id_block = 1'000;
  uint64_t write_keys_max = 20'000;
  uint64_t write_bytes_max = 8u << 20;
  uint64_t read_keys_max = 100'000;
  uint64_t read_ranges_max = 10'000;
  uint64_t commit_bytes_max = (8u << 20) - (64u << 10);
  uint64_t piece_keys = 2'000;
  uint64_t piece_bytes = 1u << 20;
  uint64_t one_shard_keys = 8'000;
  uint64_t shard_queue_max = 4096;
  uint64_t oracle_queue_max = 10'000;
  uint32_t commit_ts_attempts_max = 16;
  uint32_t count_step_entries = 2'000;
  uint32_t plans_kept = 1'000;
  uint32_t inline_read_steps = 256;
  uint32_t follower_apply_ms =
      0;                         // unlike the server, so that older scenarios keep their schedules
  uint32_t log_pace_us = 0;      // likewise
  uint32_t verdict_sample = 0;   // likewise
  uint32_t write_back_keys = 0;  // likewise; as in storage::WriteBackLimits, and 0 means no table
  uint32_t gateway_loops = 0;
  uint64_t inline_expression_work = 100'000;
  uint64_t result_backlog_bytes = 1u << 20;
  uint64_t memory_budget_bytes = 1u << 30;  // as in cluster::NodeOptions
  uint32_t edge_entries_per_look = shard::ShardPages().edge_entries;
  uint32_t records_dropped_max = shard::ShardPages().records_dropped;
  // As in cluster::HoldOptions and cluster::HistoryOptions.
  uint64_t hold_budget_bytes = uint64_t{10} << 30;
  uint32_t history_seconds = 0;  // unlike the server, as follower_apply_ms
  uint32_t changes_seconds = 24 * 3600;
  uint64_t backup_part_bytes = 8u << 20;
  uint64_t feed_buffer_bytes = 16u << 20;
  uint32_t scrub_ms = 0;  // scrub.period
  // By name (sim/scenario/thresholds.h). Those of RunOptions apply to all nodes for the whole run.
  std::map<std::string, uint64_t> thresholds;

  friend bool operator==(const NodeKnobs&, const NodeKnobs&) = default;
};

// What is done after the final reads, when all is calm. To the founder: a run that lost a
// disk could no longer be judged by what its replicas hold.
enum class Epilogue : uint8_t {
  kNone,
  kWipeFounder,        // its disk is emptied; it has to ask first, and is refused
  kWipeCutOffFounder,  // as above, and it can't ask anybody for a while (rule I1)
  kRestore,  // the graph is restored into another cluster (sim/procedures/drills/restore_trial.h)
  kRaft,     // random runs of single Raft groups (sim/procedures/drills/raft_trial.h)
  kNeo4j     // another cluster copies a model of Neo4j (sim/procedures/drills/neo4j_trial.h)
};

// A procedure that an operator carries out under load (sim/procedures/drills/drills.h).
enum class Drill : uint8_t {
  kNone,
  kUsers,
  kMembers,
  kRecover,
  kRebuild,
  kTransfer,
  kStatements,
  kBackup,
  kZones,
  kUpgrade,
  kAbandon,
  kHealth,
  kScrub,
  kSlowDisk,
  kStalledEngine,
  kLossyNode,
  kLossyLink,
  kFreezes,
  kGray,
  kClockJump,
  kClockRepeat,
  kNodeCopy,
  kMovedCopy,
  kTwinCopy,
  kExec,
  kOutage,
  kBusy,
  kLostBeats,
  kOnlyBeats,
  kBackground
};

// An operator's, in the config of one node: the last but for the founder. It is mended when the
// node starts again, so it has to stop before anybody admits it (rule I1).
enum class Mistake : uint8_t {
  kNone,
  kPeers,     // another address of a peer
  kShards,    // another number of shards
  kBootstrap  // `bootstrap: true`; it starts once the others have formed a cluster
};

// What a client does of its operations, each at its own time; the others it
// leaves out.
struct ClientOperations {
  uint32_t client = 0;            // of the run, from 0
  std::vector<uint64_t> numbers;  // rising

  friend bool operator==(const ClientOperations&, const ClientOperations&) = default;
};

struct RunOptions {
  std::string name = "swarm";
  uint64_t seed = 1;
  uint32_t nodes = 3;
  uint32_t shards = 3;
  uint32_t founder = 1;                       // the number in its name: at most `nodes`
  Duration duration = Duration::Seconds(30);  // of load, after the cluster has formed
  Duration lull;         // the end of the duration, in which faults go on and clients begin nothing
  bool warm_up = false;  // the load waits a few seconds at most for the final cluster version
  std::vector<WorkloadSpec> workloads;
  Duration think_mean = Duration::Milliseconds(500);
  LinkProfile network;
  std::vector<SlowLink> slow_links;
  ClientFaults clients;
  DiskFaults disk;
  KvFaults kv;
  NodeKnobs knobs;
  Duration hop_max = Duration::Microseconds(20);
  Duration worker_delay_max = Duration::Milliseconds(5);  // before and after the work of a job
  int64_t clock_error_ppb_max = 200'000;
  // A node that halted by itself is started again after this long.
  Duration supervisor_delay = Duration::Milliseconds(1000);
  // node1 is there from the beginning, the others as many times later as they
  // have nodes before them.
  Duration join_delay;
  // A node that would be lost for good, with the majority of a group, is lost when the group
  // can do without it: liveness can be asked of that alone.
  bool spares_majorities = false;
  // Mean time between an operator's changes of the members (sim/procedures/drills/reshaper.h); 0:
  // none.
  Duration reshape_mean;
  uint32_t replication_factor = 0;  // at founding, if members are changed; 0: every node
  bool reshapes_founder = false;    // the operator also replaces and removes the founder
  bool users = false;               // the database has users, so every client has to log in
  // If not 0, a backup that keeps this period, a change feed and reads of the past run beside the
  // load (sim/history/history_clients.h).
  Duration backup_keep;
  uint32_t bucket_fault_ppm = 0;  // of the calls to the backup's target
  // How often each node may lose power while it writes its identity file.
  uint32_t identity_crashes = 0;
  Mistake mistake = Mistake::kNone;
  // The newest cluster version that the program of every node knows at first.
  uint32_t version = shard::kFirstClusterVersion;
  std::vector<std::string> buggify;  // the sites that are on (sim/env/buggify.h)
  FaultPlan forming_plan;            // from the first start on
  FaultPlan plan;                    // from the begin of the load on
  // What exceptional things happen beside the plans; without it the rates above
  // and the seed decide.
  std::optional<Tape> tape;
  std::vector<ClientOperations> operations;  // of clients that don't do all of theirs
  // Instead of all that has to do with workloads and plans: one node, its snapshot and the
  // cluster that is restored from it (//sim/procedures). Rates and knobs count there as well.
  std::optional<MigrationPlan> migration;
  Epilogue epilogue = Epilogue::kNone;
  Drill drill = Drill::kNone;
  std::string mutant;
  // Limits in virtual time; beyond them the cluster has lost its liveness.
  Duration form_limit = Duration::Seconds(60);
  Duration final_limit = Duration::Seconds(60);
  // From the end of the faults on: 20 election timeouts at their longest.
  Duration ack_limit = Duration::Seconds(20);
  uint64_t events_max = 20'000'000;  // beyond it the run is undecided
  uint64_t versions_max = 0;         // that an engine may hold at the end; 0: any number

  friend bool operator==(const RunOptions&, const RunOptions&) = default;
};

// One line, of what is not as it always is: "duration=10s network.drop=2% bank=3 faults=12"
std::string ToText(const RunOptions& options);

}  // namespace graphdb::sim
