// What a node shows of itself to metrics and to the simulator's oracles.
//
// Plain values. The pointers of a GroupView are valid only during the visit that receives it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>

#include "core/base/ids.h"

namespace graphdb::image {
struct GraphImage;
}

namespace graphdb::raft {
class Group;
}

namespace graphdb::shard {
class TimestampOracle;
}

namespace graphdb::storage {
class AdjacencyCache;
class NodeCache;
}  // namespace graphdb::storage

namespace graphdb::v1 {
class MetaStateView;
}

namespace graphdb::txn {
class ShardLeader;
}

namespace graphdb::cluster {

// What oracles and statistics see of one group on this node.
struct GroupView {
  ShardId group;
  const raft::Group* raft = nullptr;
  LogIndex applied;
  const shard::TimestampOracle* oracle = nullptr;  // of the meta group
  const txn::ShardLeader* serving = nullptr;       // of a shard
  size_t unanswered = 0;                           // requests of other nodes and of this one
  uint32_t generation = 0;                         // replicas of the group deleted since the start
  uint64_t disagreements = 0;                      // with a leader's verdicts, since the start
};

class RecordCache;

// What a node keeps in memory about its engine and its requests. Valid until its next event.
struct MemoryView {
  const v1::MetaStateView& meta;
  const storage::AdjacencyCache& adjacency;
  const storage::NodeCache& nodes;
  const RecordCache& records;
  bool installs_snapshot = false;  // the caches are cleared when that ends
  size_t open_transactions = 0;
  // As in txn::TransactionManager::Usage.
  size_t transactions = 0;
  size_t kept_alive = 0;
  size_t turns = 0;
};

// Receives each image that the read cache has loaded or moved to a timestamp.
using ImageListener = std::function<void(const image::GraphImage&, Timestamp)>;

// Of this node's cache of adjacency lists.
struct AdjacencyStats {
  uint64_t hits = 0;
  uint64_t misses = 0;
  uint64_t lists = 0;
  uint64_t bytes = 0;
};

struct ReadCacheStats {
  uint64_t bytes = 0;  // of memory
  uint64_t disk_bytes = 0;
  uint64_t loads_total = 0;
  uint64_t reuses_total = 0;  // of an image that was saved or had fallen behind
  uint64_t statements_total = 0;
  uint64_t waits_total = 0;
  uint64_t misses_total = 0;
};

// Of the client requests that this node runs. The totals count from its start.
struct WorkStats {
  uint64_t running = 0;
  uint64_t running_for_peers = 0;     // of those, the writes that other nodes have forwarded
  uint64_t waiting_for_memory = 0;    // to begin
  uint64_t waiting_to_run_again = 0;  // for memory too, but they hold that of their request
  uint64_t deferred = 0;              // because the workers are overloaded
  uint64_t memory_bytes = 0;
  uint64_t memory_bytes_peak = 0;
  uint64_t memory_budget_bytes = 0;
  uint64_t memory_refusals_total = 0;
  uint64_t stopped_total = 0;  // by a timeout, a disconnect or TERMINATE TRANSACTION
  uint64_t slow_total = 0;
  uint64_t forwarded_total = 0;  // writes that the leader of their shard has run (rule T14)
  // As in txn::ContentionStats.
  uint64_t conflicts_total = 0;
  uint64_t reservations_total = 0;
  uint64_t waiting_for_turn = 0;
  uint64_t waited_for_turn_ns_total = 0;
  uint64_t spilled_total = 0;
  // Of the background jobs (rule W6).
  uint64_t background_percent = 0;
  uint64_t background_waited_ns_total = 0;
  ReadCacheStats read_cache;
};

}  // namespace graphdb::cluster
