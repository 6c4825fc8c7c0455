#include "prod/proxy/proxy_metrics.h"

#include <limits>

#include "core/base/program_version.h"
#include "prod/metrics/families.h"

namespace graphdb::prod {
namespace {

using migrate::kProxyLatencyBoundsUs;
using migrate::ProxySideCounters;
using prometheus::MetricType;

void AddLatency(const char* side, const ProxySideCounters& counters, Families* out) {
  prometheus::ClientMetric::Histogram& histogram =
      out->AddLine("graphdb_proxy_side_seconds", "Duration of the requests sent to a side",
                   MetricType::Histogram, {{"side", side}})
          .histogram;
  for (size_t i = 0; i < counters.latency_buckets.size(); ++i) {
    histogram.sample_count += counters.latency_buckets[i];
    const double bound = i < kProxyLatencyBoundsUs.size()
                             ? static_cast<double>(kProxyLatencyBoundsUs[i]) / 1e6
                             : std::numeric_limits<double>::infinity();
    histogram.bucket.push_back({histogram.sample_count, bound});
  }
  histogram.sample_sum = static_cast<double>(counters.latency_sum_us) / 1e6;
}

void AddSides(const ProxySample& sample, Families* out) {
  const auto flag = [out](const char* name, const char* help, bool source, bool cluster) {
    out->Add(name, help, MetricType::Gauge, {{"side", "source"}}, source ? 1 : 0);
    out->Add(name, help, MetricType::Gauge, {{"side", "cluster"}}, cluster ? 1 : 0);
  };
  const auto count = [&](const char* name, const char* help, uint64_t ProxySideCounters::* field) {
    out->Add(name, help, MetricType::Counter, {{"side", "source"}},
             static_cast<double>(sample.counters.source.*field));
    out->Add(name, help, MetricType::Counter, {{"side", "cluster"}},
             static_cast<double>(sample.counters.cluster.*field));
  };
  const bool to_source = sample.view.primary == migrate::ProxySide::kSource;
  flag("graphdb_proxy_side_primary", "1 for the side that gets the writes", to_source, !to_source);
  flag("graphdb_proxy_side_up", "1 if the side answers the proxy's polls",
       sample.view.source_reachable, sample.view.cluster_reachable);
  count("graphdb_proxy_side_requests_total", "Statements and batches sent to a side",
        &ProxySideCounters::requests);
  count("graphdb_proxy_side_errors_total",
        "Requests for which a side was unreachable or unavailable", &ProxySideCounters::errors);
  count("graphdb_proxy_side_refusals_total", "Requests that a side refused because of its role",
        &ProxySideCounters::refusals);
  AddLatency("source", sample.counters.source, out);
  AddLatency("cluster", sample.counters.cluster, out);
}

}  // namespace

std::string ProxyMetricsText(const ProxySample& sample) {
  const migrate::WriteProxyCounters& counters = sample.counters;
  Families out;
  const auto counter = [&out](const char* name, const char* help, uint64_t value) {
    out.Counter(name, help, static_cast<double>(value));
  };
  const auto gauge = [&out](const char* name, const char* help, uint64_t value) {
    out.Gauge(name, help, static_cast<double>(value));
  };
  out.Add("graphdb_proxy_build_info", "Version, always 1", MetricType::Gauge,
          {{"version", kProgramVersion}}, 1);
  AddSides(sample, &out);
  gauge("graphdb_proxy_read_percent", "Share of reads sent to the shadow",
        sample.view.read_percent);
  counter("graphdb_proxy_shadow_reads_total", "Reads that the shadow answered",
          counters.shifted_reads);
  counter("graphdb_proxy_shadow_errors_total", "Reads that the shadow was sent and could not serve",
          counters.shadow_errors);
  counter("graphdb_proxy_resends_total", "Requests sent again after a broken connection",
          counters.resends);
  gauge("graphdb_proxy_held_requests", "Requests that are being held", counters.held_now);
  gauge("graphdb_proxy_held_bytes", "Bytes of the held requests", counters.held_bytes_now);
  counter("graphdb_proxy_held_total", "Requests that were held", counters.held);
  counter("graphdb_proxy_held_timeouts_total", "Held requests that timed out or were cancelled",
          counters.held_timeouts);
  counter("graphdb_proxy_held_overflows_total", "Requests that failed at a limit on held requests",
          counters.held_overflows);
  out.Gauge("graphdb_proxy_longest_hold_seconds", "Longest hold since the process started",
            static_cast<double>(counters.longest_hold.nanoseconds()) / 1e9);
  gauge("process_resident_memory_bytes", "Resident memory", sample.resident_bytes);
  if (sample.view.status.has_value()) AddMigration(*sample.view.status, &out);
  return out.ToString();
}

}  // namespace graphdb::prod
