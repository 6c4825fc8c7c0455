// Families: builds the Prometheus text of values that were read at one moment.
//
// Not synchronised.
#pragma once

#include <prometheus/metric_family.h>

#include <string>
#include <vector>

#include "proto/client.pb.h"

namespace graphdb::prod {

class Families {
 public:
  using Labels = std::vector<prometheus::ClientMetric::Label>;

  void Gauge(const std::string& name, const std::string& help, double value);
  void Counter(const std::string& name, const std::string& help, double value);
  // The lines of one family must be added one after another.
  void Add(const std::string& name, const std::string& help, prometheus::MetricType type,
           Labels labels, double value);
  prometheus::ClientMetric& AddLine(const std::string& name, const std::string& help,
                                    prometheus::MetricType type, Labels labels);
  std::string ToString() const;

 private:
  std::vector<prometheus::MetricFamily> families_;
};

// Adds the families graphdb_migration_*, unless the phase is MIGRATION_NONE.
void AddMigration(const v1::MigrationStatus& status, Families* out);

}  // namespace graphdb::prod
