// The metrics that can be read without the event loop, so that they are current while it is busy.
//
// MachineMetrics is thread-safe.
#pragma once

#include <prometheus/histogram.h>
#include <prometheus/registry.h>

#include <cstdint>
#include <map>
#include <string>

namespace graphdb::prod {

struct MachineSample {
  double loop_blocked_seconds = 0;
  uint64_t disk_free_bytes = 0;
  uint64_t disk_min_free_bytes = 0;
  uint64_t failed_logins = 0;
  uint64_t log_lines_dropped = 0;
  uint64_t table_bytes = 0;
  uint64_t level0_files = 0;
  uint64_t memtable_bytes = 0;
  uint64_t block_cache_bytes = 0;
  uint64_t pending_compaction_bytes = 0;
  uint64_t running_compactions = 0;
  uint64_t compactions = 0;
  uint64_t stalls = 0;
  uint64_t deferred_reads = 0;
  std::map<std::string, int64_t> certificates_expire;  // config key to Unix seconds
};

class MachineMetrics {
 public:
  MachineMetrics();

  void NoteSync(double seconds) { sync_.Observe(seconds); }
  void NoteLoopDelay(double seconds) { loop_delay_.Observe(seconds); }
  std::string Text(const MachineSample& sample) const;

 private:
  prometheus::Registry registry_;
  prometheus::Histogram& sync_;
  prometheus::Histogram& loop_delay_;
};

}  // namespace graphdb::prod
