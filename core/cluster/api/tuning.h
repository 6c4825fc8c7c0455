// Tuning: sizes of a node's pages, pieces and windows. No answer depends on one
// of them, but for refusals by a limit; they are here so that the simulator can draw them at their
// extremes, where pages end and windows are full. The server keeps the defaults.
//
// Plain values; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/shard/shard_pages.h"

namespace graphdb::cluster {

struct Tuning {
  // Raft: one append message, the window of a follower, entries of one Ready.
  size_t append_bytes_max = 1u << 20;
  size_t inflight_messages_max = 256;
  size_t apply_bytes_max = 4u << 20;
  uint32_t log_pace_us = 2'000;  // between the blocks of a busy log; 0: each begins at once
  // The followers of a node apply their entries together, at this interval; 0: at once.
  uint32_t follower_apply_ms = 20;
  // Followers validate one in so many of the entries that their leader has found valid. With 0, a
  // leader does not name those entries.
  uint32_t verdict_sample = 16;
  // Snapshots between nodes: a message, and what is ingested at once.
  size_t snapshot_piece_bytes = 256u << 10;
  uint64_t install_step_bytes = 256u << 10;
  uint32_t snapshot_window = 8;   // pieces in flight, since cluster version 4
  bool ingests_snapshots = true;  // by env::SortedLoad instead of batches
  bool sends_runs = true;  // imports and backfills store sorted runs, since cluster version 10
  size_t link_probe_bytes = 10'000;  // more than a jumbo frame
  // Reads: a range, a response, a page of a scan, a request.
  uint32_t read_entries_max = 10'000;
  size_t read_bytes_max = 4u << 20;
  uint32_t scan_page_nodes = 1'000;
  size_t read_keys_per_request = 2'000;
  size_t read_ranges_per_request = 500;
  size_t adjacency_list_edges_max = 4096;  // longer ones are not cached
  uint32_t count_step_entries = 2'000;     // of a replica, between two pauses of a count
  uint32_t inline_read_steps = 256;   // of the engine; a read that needs more moves to a worker
  uint32_t build_step_entries = 500;  // of one log entry that builds an index
  // Statements.
  size_t result_backlog_bytes = 1u << 20;     // sent and not yet read, before a statement waits
  uint64_t inline_expression_work = 100'000;  // of one batch, before it moves to a worker
  uint32_t batch_rows = 1024;
  uint32_t yield_rows = 4096;
  uint32_t task_rows = 8192;
  // The read cache: a block has 2 to the power of so many rows, and a statement takes an image
  // after it has read this many elements for each shard and for 8 more.
  uint32_t image_block_bits = 10;
  uint32_t image_reads_per_shard = 8;
  uint32_t rows_per_response = 256;
  uint32_t plans_kept = 1'000;
  // Transactions.
  uint32_t commit_attempts_max = 6;
  uint32_t dedupe_retention_periods = 1200;      // of half a second
  uint32_t version_retention_periods = 1320;     // likewise
  uint32_t session_retention_periods = 172'800;  // likewise
  uint32_t expired_sessions_max = 100'000;       // txn.expired_sessions_max
  uint32_t collect_entries_max = 2'000;
  uint64_t oracle_bound_window = 1'000'000;  // how far ahead the bound is persisted
  uint32_t id_block = 1'000;                 // counters a gateway takes at once
  size_t write_keys_max = 1'000'000;         // txn.write_keys_max
  size_t write_bytes_max = 256u << 20;       // txn.write_bytes_max
  size_t read_keys_max = 3'000'000;          // txn.read_keys_max
  size_t read_ranges_max = 3'000'000;        // txn.read_ranges_max
  // Keys and ranges, and their bytes, in one piece of a prepare; keys of a one-shard commit.
  size_t piece_keys = 2'000;
  size_t piece_bytes = 1u << 20;
  size_t one_shard_keys = 8'000;
  // txn.commit_bytes_max: what one log entry reads and writes.
  size_t commit_bytes_max = (8u << 20) - (64u << 10);
  // What waits at a leader, and how often a commit tries to get above the reads.
  size_t shard_queue_max = 4096;
  size_t oracle_queue_max = 10'000;
  uint32_t commit_ts_attempts_max = 16;
  // Of an entry: the same on all nodes of a cluster.
  shard::ShardPages shard_pages;

  friend bool operator==(const Tuning&, const Tuning&) = default;
};

}  // namespace graphdb::cluster
