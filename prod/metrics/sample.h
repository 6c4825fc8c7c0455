// Sample: what the node looks like at the moment of a scrape, and its text in
// Prometheus' format.
//
// Plain value.
#pragma once

#include <cstdint>
#include <string>

#include "proto/client.pb.h"

namespace graphdb::prod {

struct Sample {
  std::string node;
  std::string version;
  bool ready = false;
  v1::RaftStats raft;
  uint64_t elections = 0;  // new terms in all groups since the process started
  uint64_t peer_messages_sent = 0;
  uint64_t peer_messages_received = 0;
  uint64_t peer_messages_dropped = 0;
  uint64_t peers_connected = 0;
  uint64_t loop_events = 0;
  int64_t loop_longest_event_us = 0;
  double loop_busy_seconds = 0;
  double loop_cpu_seconds = 0;
  uint32_t gateway_loops = 0;
  double gateway_cpu_seconds = 0;
  double cpu_seconds = 0;
  uint64_t resident_bytes = 0;
  uint64_t adjacency_hits = 0;
  uint64_t adjacency_misses = 0;
  uint64_t adjacency_lists = 0;
  uint64_t adjacency_bytes = 0;
  uint64_t requests_running = 0;
  uint64_t requests_waiting_for_memory = 0;
  uint64_t statements_deferred = 0;
  uint64_t request_memory_bytes = 0;
  uint64_t request_memory_peak_bytes = 0;
  uint64_t memory_budget_bytes = 0;
  uint64_t memory_refusals = 0;
  uint64_t statements_stopped = 0;
  uint64_t writes_forwarded = 0;
  uint64_t background_percent = 0;
  uint64_t background_waited_ns = 0;
  uint64_t slow_statements = 0;
  uint64_t conflicts = 0;
  uint64_t reservations = 0;
  uint64_t requests_waiting_for_turn = 0;
  uint64_t waited_for_turn_ns = 0;
  uint64_t read_cache_bytes = 0;
  uint64_t read_cache_loads = 0;
  uint64_t read_cache_statements = 0;
  uint64_t read_cache_disk_bytes = 0;
  uint64_t read_cache_reuses = 0;
  uint64_t read_cache_waits = 0;
  uint64_t read_cache_misses = 0;
  uint64_t statements_spilled = 0;
  uint64_t worker_jobs_queued = 0;
  bool write_stall = false;
  std::string problem;  // why the node is not ready; may be empty
  uint64_t peers_configured = 0;
  bool holds_upgrade = false;
  v1::BackupStatus backup;
  v1::ClusterHealth health;  // empty if it is not known
  v1::NodeScrub scrub;
  v1::NodeFitness fitness;
  int64_t started_unix_s = 0;
  v1::MigrationStatus migration;  // empty if there is none, or if it is not known
};

// The exposition text of the sample alone.
std::string SampleText(const Sample& sample);

}  // namespace graphdb::prod
