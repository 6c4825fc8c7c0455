#include "prod/metrics/sample.h"

#include "absl/strings/str_cat.h"
#include "prod/metrics/collection_metrics.h"
#include "prod/metrics/families.h"
#include "prod/metrics/health_metrics.h"
#include "prod/metrics/scrub_metrics.h"

namespace graphdb::prod {
namespace {

using prometheus::MetricType;

constexpr uint32_t kMetaNumber = 65535;

void AddRaft(const v1::RaftStats& raft, Families* out) {
  const auto per_group = [&](const std::string& name, const std::string& help, auto value_of) {
    for (const v1::RaftGroupStats& group : raft.groups()) {
      const std::string label = group.group() == kMetaNumber ? "meta" : absl::StrCat(group.group());
      out->Add(name, help, MetricType::Gauge, {{"group", label}},
               static_cast<double>(value_of(group)));
    }
  };
  using Group = v1::RaftGroupStats;
  per_group("graphdb_raft_leader", "1 if this node leads the group",
            [](const Group& g) { return g.role() == "leader" ? 1 : 0; });
  per_group("graphdb_raft_term", "Current term", [](const Group& g) { return g.term(); });
  per_group("graphdb_raft_commit_index", "Commit index", [](const Group& g) { return g.commit(); });
  per_group("graphdb_raft_applied_index", "Index applied to the state machine",
            [](const Group& g) { return g.applied(); });
  per_group("graphdb_raft_last_index", "Last index of the log",
            [](const Group& g) { return g.last_index(); });
  per_group("graphdb_raft_lag_entries", "Committed entries that this replica has not applied",
            [](const Group& g) { return g.lag(); });
  per_group("graphdb_raft_has_leader", "1 if this replica knows a leader",
            [](const Group& g) { return g.leader().empty() ? 0 : 1; });
  out->Gauge("graphdb_raft_log_bytes", "Bytes of the node-wide log",
             static_cast<double>(raft.log_bytes()));
  out->Gauge("graphdb_raft_log_segments", "Segments of the node-wide log",
             static_cast<double>(raft.log_segments()));
}

// A cluster that has never had a backup, or whose backup was stopped, has only the first family.
void AddBackup(const v1::BackupStatus& backup, Families* out) {
  out->Gauge("graphdb_backup_running", "1 while a continuous backup is running",
             backup.running() ? 1 : 0);
  if (!backup.running()) return;
  out->Gauge("graphdb_backup_restorable", "1 while some moment can be restored",
             backup.has_newest() ? 1 : 0);
  out->Gauge("graphdb_backup_age_seconds",
             "Age of the newest restorable moment, or else time since the backup was started",
             static_cast<double>(backup.age_ms()) / 1e3);
  out->Gauge("graphdb_backup_flush_interval_seconds", "The value of --flush-every",
             static_cast<double>(backup.settings().flush_every_ms()) / 1e3);
  out->Gauge("graphdb_backup_failing", "1 while the backup is retrying after an error",
             backup.problem().empty() ? 0 : 1);
  out->Counter("graphdb_backup_gaps_total", "Times that the backup had to begin again",
               static_cast<double>(backup.gaps()));
  out->Counter("graphdb_backup_losses_total", "Times that pieces were found missing or damaged",
               static_cast<double>(backup.losses()));
  out->Gauge("graphdb_backup_missing_rights", "Of the rights to list and to delete, those missing",
             static_cast<double>(backup.warnings_size()));
  out->Gauge("graphdb_backup_waiting", "1 while the backup waits for a migration's cutover",
             backup.waiting().empty() ? 0 : 1);
}

void AddWork(const Sample& sample, Families* out) {
  out->Gauge("graphdb_requests_running", "Statements and batches that this node is running",
             static_cast<double>(sample.requests_running));
  out->Gauge("graphdb_requests_waiting_for_memory",
             "Requests that wait for room in query.memory_budget",
             static_cast<double>(sample.requests_waiting_for_memory));
  out->Gauge("graphdb_statements_deferred", "Statements that wait for overloaded workers",
             static_cast<double>(sample.statements_deferred));
  out->Gauge("graphdb_query_memory_bytes", "Memory that requests have reserved",
             static_cast<double>(sample.request_memory_bytes));
  out->Gauge("graphdb_query_memory_peak_bytes", "Highest reservation since the process started",
             static_cast<double>(sample.request_memory_peak_bytes));
  out->Gauge("graphdb_query_memory_budget_bytes", "The value of query.memory_budget",
             static_cast<double>(sample.memory_budget_bytes));
  out->Counter("graphdb_query_memory_refusals_total", "Requests that failed at query.memory_budget",
               static_cast<double>(sample.memory_refusals));
  out->Counter("graphdb_requests_stopped_total",
               "Requests stopped by a timeout, a disconnect or TERMINATE TRANSACTION",
               static_cast<double>(sample.statements_stopped));
  out->Counter("graphdb_writes_forwarded_total",
               "Writes of this node's clients that the leader of their shard has run",
               static_cast<double>(sample.writes_forwarded));
  out->Gauge("graphdb_background_share",
             "Processors that background jobs may use beside clients; 0 if there is no limit",
             static_cast<double>(sample.background_percent) / 100);
  out->Counter("graphdb_background_wait_seconds_total",
               "Time for which background jobs have waited for their share",
               static_cast<double>(sample.background_waited_ns) / 1e9);
  out->Counter("graphdb_slow_statements_total",
               "Statements that took at least query.slow_threshold",
               static_cast<double>(sample.slow_statements));
  out->Counter("graphdb_transaction_conflicts_total", "Attempts to commit that lost a conflict",
               static_cast<double>(sample.conflicts));
  out->Counter("graphdb_transaction_reservations_total",
               "Requests that reserved their data after a conflict",
               static_cast<double>(sample.reservations));
  out->Gauge("graphdb_requests_waiting_for_turn", "Requests that wait after a conflict",
             static_cast<double>(sample.requests_waiting_for_turn));
  out->Counter("graphdb_turn_wait_seconds_total", "Time that requests have waited after conflicts",
               static_cast<double>(sample.waited_for_turn_ns) / 1e9);
  out->Gauge("graphdb_read_cache_bytes", "Memory of the read cache; 0 while it is empty",
             static_cast<double>(sample.read_cache_bytes));
  out->Counter("graphdb_read_cache_loads_total", "Times that the read cache has read the graph",
               static_cast<double>(sample.read_cache_loads));
  out->Counter("graphdb_read_cache_statements_total", "Statements that used the read cache",
               static_cast<double>(sample.read_cache_statements));
  out->Gauge("graphdb_read_cache_disk_bytes", "Disk space of the read cache",
             static_cast<double>(sample.read_cache_disk_bytes));
  out->Counter("graphdb_read_cache_reuses_total",
               "Times that a saved or outdated read cache was brought up to date",
               static_cast<double>(sample.read_cache_reuses));
  out->Counter("graphdb_read_cache_waits_total", "Statements that waited for the read cache",
               static_cast<double>(sample.read_cache_waits));
  out->Counter("graphdb_read_cache_misses_total",
               "Statements that had to do without the read cache",
               static_cast<double>(sample.read_cache_misses));
  out->Counter("graphdb_statements_spilled_total", "Statements that used temporary files",
               static_cast<double>(sample.statements_spilled));
  out->Gauge("graphdb_worker_jobs_queued", "Jobs that wait for a worker thread",
             static_cast<double>(sample.worker_jobs_queued));
  out->Gauge("graphdb_storage_write_stall", "1 while applying waits for flushes or compactions",
             sample.write_stall ? 1 : 0);
}

}  // namespace

std::string SampleText(const Sample& sample) {
  Families out;
  out.Add("graphdb_build_info", "Version and node id, always 1", MetricType::Gauge,
          {{"version", sample.version}, {"node", sample.node}}, 1);
  out.Gauge("graphdb_ready", "1 if /readyz succeeds",
            sample.ready && sample.problem.empty() ? 1 : 0);
  AddRaft(sample.raft, &out);
  AddCollection(sample.raft, &out);
  AddHealthMetrics(sample.health, &out);
  AddFitnessMetrics(sample.fitness, &out);
  out.Gauge("process_start_time_seconds", "When the process started, in seconds since 1970",
            static_cast<double>(sample.started_unix_s));
  out.Counter("graphdb_raft_elections_total", "New terms in all groups since the process started",
              static_cast<double>(sample.elections));
  out.Counter("graphdb_peer_messages_sent_total", "Messages sent to peers",
              static_cast<double>(sample.peer_messages_sent));
  out.Counter("graphdb_peer_messages_received_total", "Messages received from peers",
              static_cast<double>(sample.peer_messages_received));
  out.Counter("graphdb_peer_messages_dropped_total",
              "Messages dropped because a queue was full or a connection was lost",
              static_cast<double>(sample.peer_messages_dropped));
  out.Gauge("graphdb_peers_connected", "Peers to which this node is connected",
            static_cast<double>(sample.peers_connected));
  out.Gauge("graphdb_peers", "Other members of the cluster",
            static_cast<double>(sample.peers_configured));
  out.Counter("graphdb_loop_events_total", "Events run by the event loop",
              static_cast<double>(sample.loop_events));
  out.Gauge("graphdb_loop_longest_event_seconds",
            "Duration of the longest event since the process started",
            static_cast<double>(sample.loop_longest_event_us) / 1e6);
  out.Counter("graphdb_loop_busy_seconds_total", "Time that the event loop has spent in events",
              sample.loop_busy_seconds);
  out.Counter("graphdb_loop_cpu_seconds_total", "Processor time of the event loop's thread",
              sample.loop_cpu_seconds);
  out.Gauge("graphdb_gateway_loops", "Further event loops that serve the clients",
            sample.gateway_loops);
  out.Counter("graphdb_gateway_loops_cpu_seconds_total",
              "Processor time of the gateway loops' threads", sample.gateway_cpu_seconds);
  out.Counter("process_cpu_seconds_total", "Processor time of all threads", sample.cpu_seconds);
  out.Gauge("process_resident_memory_bytes", "Resident memory",
            static_cast<double>(sample.resident_bytes));
  out.Counter("graphdb_adjacency_cache_hits_total", "Adjacency lists found in the cache",
              static_cast<double>(sample.adjacency_hits));
  out.Counter("graphdb_adjacency_cache_misses_total", "Adjacency lists read from the engine",
              static_cast<double>(sample.adjacency_misses));
  out.Gauge("graphdb_adjacency_cache_lists", "Adjacency lists in the cache",
            static_cast<double>(sample.adjacency_lists));
  out.Gauge("graphdb_adjacency_cache_bytes", "Bytes of the adjacency lists in the cache",
            static_cast<double>(sample.adjacency_bytes));
  AddWork(sample, &out);
  AddBackup(sample.backup, &out);
  AddScrub(sample.scrub, &out);
  out.Gauge("graphdb_upgrade_held", "1 while this node holds the cluster version back",
            sample.holds_upgrade ? 1 : 0);
  AddMigration(sample.migration, &out);
  return out.ToString();
}

}  // namespace graphdb::prod
