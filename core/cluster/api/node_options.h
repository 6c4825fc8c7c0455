// NodeOptions: everything that a program tells a node before it starts.
//
// Plain values; thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/cluster/api/founding_state.h"
#include "core/cluster/api/tuning.h"
#include "core/env/kv_engine.h"
#include "core/env/time.h"
#include "core/graph/backup_contents.h"
#include "core/graph/schema.h"
#include "core/shard/cluster_version.h"

namespace graphdb::cypher {
class ProcedureRegistry;
}

namespace graphdb::cluster {

struct PeerSpec {
  std::string name;            // node_id
  std::string raft_address;    // as configured: part of what all nodes must agree on
  std::string client_address;  // sharding.cluster_nodes; shown to clients as leader hint
  bool removed = false;        // it has left the cluster; only its number is kept
};

// How long holds last and how much they may keep.
struct HoldOptions {
  // A finished snapshot keeps the changes since its timestamp for this long. 0: it keeps none.
  Duration retention = Duration::Seconds(int64_t{48} * 3600);
  // A hold whose reader has stopped renewing it ends after this time.
  Duration lease = Duration::Seconds(3600);
  // A hold ends when the changes since it was taken exceed this size, divided among the shards.
  uint64_t budget_bytes = uint64_t{10} << 30;
};

// How far back clients can read and follow changes.
struct HistoryOptions {
  Duration retention = Duration::Seconds(600);  // history.retention; 0: the past cannot be read
  Duration changes_retention = Duration::Seconds(int64_t{24} * 3600);  // 0: there is no feed
  // No result depends on these two.
  size_t backup_part_bytes = 8u << 20;   // before compression
  size_t feed_buffer_bytes = 16u << 20;  // of the changes that one stream is sorting
};

// The background search for damage.
struct ScrubOptions {
  Duration period;                // scrub.period; 0: only on request
  uint64_t bytes_per_second = 0;  // scrub.rate; 0: no limit
  std::string last_damage;        // why the previous process stopped, if it met damage
};

// Sizes and periods of a live migration. No result depends on them.
struct LiveOptions {
  uint32_t page_keys = 8'000;      // of the backfill
  uint32_t pages_in_flight = 4;    // that the follower applies at once, unless it is throttled
  uint32_t digest_keys = 2'000;    // of one log entry
  uint32_t retry_records = 2'000;  // of one page
  size_t pull_bytes = 2u << 20;    // of the change records of one call
  // The follower asks for changes this often unless a read is waiting.
  Duration pull_period = Duration::Milliseconds(50);
  Duration checkpoint_period = Duration::Seconds(1);
  // A shifted read waits this long for the follower; then the primary answers.
  Duration read_wait = Duration::Milliseconds(250);
  // A cutover or rollback does not begin at a greater lag, and is cancelled if it takes longer.
  Duration lag_max = Duration::Seconds(1);
  Duration switch_max = Duration::Seconds(5);
};

// Answers AskNodesRequest.question for this process. `done` must be called exactly once, on the
// node's thread.
using AnswerQuestion =
    std::function<void(std::string question, absl::AnyInvocable<void(std::string)> done)>;

struct NodeOptions {
  // These two seed the first start. In the node's own copy, Roster keeps them equal to the
  // cluster's members, so `peers` may grow between any two events.
  NodeId self;  // place in `peers`
  std::vector<PeerSpec> peers;
  bool standalone = false;  // Milestone 2 mode: there is no port for peers
  bool bootstrap = false;
  uint32_t replication_factor = 0;         // of a cluster that this node founds; 0: every node
  bool replication_factor_given = false;   // `shard balance` applies it to a cluster that has none
  uint64_t min_free_bytes = 0;             // storage.min_free
  uint64_t transfer_bytes_per_second = 0;  // raft.transfer_rate; 0: no limit
  std::vector<std::string> security_warnings;  // about the config; shown in the cluster status
  std::string warning_without_users;           // likewise, while there is no user
  std::string bolt_address;    // as drivers reach this node; empty: it does not serve Bolt
  std::string zone;            // node.zone; may be empty
  bool holds_upgrade = false;  // upgrade.hold
  uint16_t num_shards = 9;
  uint32_t max_append_entries = 1024;        // raft.max_append_entries
  uint64_t adjacency_cache_lists = 100'000;  // storage.cache_size
  uint64_t node_cache_bytes = 64u << 20;     // storage.node_cache
  Duration heartbeat = Duration::Milliseconds(100);
  Duration election_timeout = Duration::Milliseconds(500);  // randomised up to twice that
  uint64_t log_segment_bytes = 16u << 20;
  uint64_t log_bytes_max = 256u << 20;  // beyond it the engine is asked to flush
  uint64_t log_entries_kept = 1024;     // per group after compaction, for slow followers
  uint32_t txn_life_periods = 60;       // as in txn::ShardLeaderOptions
  // An error refuses the start of a node that is no member yet.
  std::function<absl::StatusOr<FoundingState>(const env::KvReader&)> founding_state =
      ReadFoundingState;
  std::string program = "graphdb";         // as the header of a snapshot file names it
  uint32_t snapshot_page_entries = 2'000;  // read at once
  // The newest cluster version that this program knows: more in the simulator alone.
  uint32_t newest_version = shard::kNewestClusterVersion;
  uint64_t memory_budget_bytes = uint64_t{1} << 30;    // query.memory_budget
  uint64_t read_cache_bytes = uint64_t{1} << 30;       // query.read_cache; 0: there is none
  uint64_t read_cache_disk_bytes = uint64_t{1} << 40;  // query.read_cache_disk
  uint64_t statement_memory_bytes = 512u << 20;        // query.statement_memory
  uint64_t statement_disk_bytes = uint64_t{1} << 40;   // query.statement_disk
  Duration slow_statement = Duration::Seconds(1);      // query.slow_threshold; 0: none is logged
  bool checks_statements = false;                      // txn.check_constraints is `statement`
  HoldOptions holds;
  LiveOptions live;
  HistoryOptions history;
  ScrubOptions scrub;
  AnswerQuestion answer_question;  // null: questions are refused
  // Procedures beside the built-in ones, for tests. May be null.
  const cypher::ProcedureRegistry* procedures = nullptr;
  Tuning tuning;
};

// The peers that have not been removed, in order.
inline std::vector<NodeId> AllPeers(const NodeOptions& options) {
  std::vector<NodeId> nodes;
  for (uint32_t i = 0; i < options.peers.size(); ++i) {
    if (!options.peers[i].removed) nodes.emplace_back(i);
  }
  return nodes;
}

inline std::vector<NodeId> OtherPeers(const NodeOptions& options) {
  std::vector<NodeId> nodes = AllPeers(options);
  std::erase(nodes, options.self);
  return nodes;
}

}  // namespace graphdb::cluster
