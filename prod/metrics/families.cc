#include "prod/metrics/families.h"

#include <prometheus/text_serializer.h>

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/strip.h"

namespace graphdb::prod {

using prometheus::MetricType;

void Families::Gauge(const std::string& name, const std::string& help, double value) {
  Add(name, help, MetricType::Gauge, {}, value);
}

void Families::Counter(const std::string& name, const std::string& help, double value) {
  Add(name, help, MetricType::Counter, {}, value);
}

void Families::Add(const std::string& name, const std::string& help, MetricType type, Labels labels,
                   double value) {
  prometheus::ClientMetric& metric = AddLine(name, help, type, std::move(labels));
  (type == MetricType::Counter ? metric.counter.value : metric.gauge.value) = value;
}

prometheus::ClientMetric& Families::AddLine(const std::string& name, const std::string& help,
                                            MetricType type, Labels labels) {
  if (families_.empty() || families_.back().name != name) {
    families_.push_back(prometheus::MetricFamily{name, help, type, {}});
  }
  prometheus::ClientMetric& metric = families_.back().metric.emplace_back();
  metric.label = std::move(labels);
  return metric;
}

std::string Families::ToString() const { return prometheus::TextSerializer().Serialize(families_); }

void AddMigration(const v1::MigrationStatus& status, Families* out) {
  if (status.phase() == v1::MIGRATION_NONE) return;
  for (int phase = v1::MIGRATION_STARTING; phase <= v1::MigrationPhase_MAX; ++phase) {
    const std::string name =
        absl::AsciiStrToLower(absl::StripPrefix(v1::MigrationPhase_Name(phase), "MIGRATION_"));
    out->Add("graphdb_migration_phase", "1 for the phase of the live migration", MetricType::Gauge,
             {{"phase", name}}, phase == status.phase() ? 1 : 0);
  }
  out->Gauge("graphdb_migration_cluster_is_primary", "1 after a cutover, 0 after a rollback",
             status.cluster_is_primary() ? 1 : 0);
  out->Gauge("graphdb_migration_lag_seconds", "Age of the oldest write that the follower may lack",
             static_cast<double>(status.lag_ms()) / 1e3);
  out->Gauge("graphdb_migration_lag_records", "Change-log records that the follower lacks",
             static_cast<double>(status.lag_records()));
  out->Counter("graphdb_migration_reads_compared_total", "Shifted reads that ran on both sides",
               static_cast<double>(status.reads_compared()));
  out->Counter("graphdb_migration_reads_not_compared_total",
               "Sampled shifted reads that could not be compared",
               static_cast<double>(status.reads_not_compared()));
  out->Counter("graphdb_migration_read_mismatches_total",
               "Compared reads whose results differed between the sides",
               static_cast<double>(status.read_mismatches()));
}

}  // namespace graphdb::prod
