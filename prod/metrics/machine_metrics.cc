#include "prod/metrics/machine_metrics.h"

#include <prometheus/text_serializer.h>

#include "prod/metrics/families.h"

namespace graphdb::prod {
namespace {

prometheus::Histogram& Seconds(prometheus::Registry& registry, const char* name, const char* help) {
  const prometheus::Histogram::BucketBoundaries bounds{
      0.0005, 0.001, 0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10};
  return prometheus::BuildHistogram().Name(name).Help(help).Register(registry).Add({}, bounds);
}

}  // namespace

MachineMetrics::MachineMetrics()
    : sync_(Seconds(registry_, "graphdb_fsync_seconds", "Duration of a sync of the Raft log")),
      loop_delay_(Seconds(registry_, "graphdb_loop_delay_seconds",
                          "How late the event loop ran a periodic timer")) {}

std::string MachineMetrics::Text(const MachineSample& sample) const {
  Families out;
  const auto gauge = [&out](const char* name, const char* help, uint64_t value) {
    out.Gauge(name, help, static_cast<double>(value));
  };
  const auto counter = [&out](const char* name, const char* help, uint64_t value) {
    out.Counter(name, help, static_cast<double>(value));
  };
  out.Gauge("graphdb_loop_blocked_seconds", "How long the event loop has been overdue",
            sample.loop_blocked_seconds);
  gauge("graphdb_disk_free_bytes", "Free space of the fuller of the data and log file systems",
        sample.disk_free_bytes);
  gauge("graphdb_disk_min_free_bytes", "The value of storage.min_free", sample.disk_min_free_bytes);
  counter("graphdb_failed_logins_total", "Requests with missing or wrong credentials",
          sample.failed_logins);
  counter("graphdb_log_lines_dropped_total", "Log lines that standard error did not accept",
          sample.log_lines_dropped);
  gauge("graphdb_rocksdb_table_bytes", "Size of the table files", sample.table_bytes);
  gauge("graphdb_rocksdb_level0_files", "Table files in level 0", sample.level0_files);
  gauge("graphdb_rocksdb_memtable_bytes", "Memory of the write buffers", sample.memtable_bytes);
  gauge("graphdb_rocksdb_block_cache_bytes", "Memory of the block cache", sample.block_cache_bytes);
  gauge("graphdb_rocksdb_pending_compaction_bytes", "Bytes that compaction has yet to rewrite",
        sample.pending_compaction_bytes);
  gauge("graphdb_rocksdb_running_compactions", "Compactions in progress",
        sample.running_compactions);
  counter("graphdb_rocksdb_compactions_total", "Completed compactions", sample.compactions);
  counter("graphdb_rocksdb_stalls_total", "Times that RocksDB began to delay or stop writes",
          sample.stalls);
  counter("graphdb_rocksdb_deferred_reads_total",
          "Reads and log entries that the event loop left to a worker because they needed the disk",
          sample.deferred_reads);
  for (const auto& [key, seconds] : sample.certificates_expire) {
    out.Add("graphdb_certificate_expiry_timestamp_seconds", "When the certificate in use expires",
            prometheus::MetricType::Gauge, {{"key", key}}, static_cast<double>(seconds));
  }
  return out.ToString() + prometheus::TextSerializer().Serialize(registry_.Collect());
}

}  // namespace graphdb::prod
