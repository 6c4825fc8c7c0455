#include "prod/metrics/scrub_metrics.h"

#include "absl/algorithm/container.h"

namespace graphdb::prod {

void AddScrub(const v1::NodeScrub& scrub, Families* out) {
  out->Gauge("graphdb_scrub_damaged",
             "1 while a file or a replica of this node is known to be damaged",
             scrub.record().damage().ByteSizeLong() == 0 ? 0 : 1);
  out->Gauge("graphdb_scrub_repaired",
             "1 from an automatic rebuild of this node until `cluster scrub acknowledge`",
             scrub.repaired() ? 1 : 0);
  const auto is_disputed = [](const v1::NodeScrub::Held& held) { return held.disputed(); };
  out->Gauge("graphdb_scrub_disputed_groups",
             "Groups whose replicas differ while nothing shows which is intact",
             static_cast<double>(absl::c_count_if(scrub.replicas(), is_disputed)));
  out->Gauge("graphdb_scrub_age_seconds", "Time since all files and replicas were last checked",
             static_cast<double>(scrub.age_ms()) / 1e3);
  out->Gauge("graphdb_scrub_period_seconds", "The value of scrub.period",
             static_cast<double>(scrub.period_ms()) / 1e3);
}

}  // namespace graphdb::prod
