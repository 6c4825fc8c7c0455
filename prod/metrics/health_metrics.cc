#include "prod/metrics/health_metrics.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/cluster/api/health_text.h"

namespace graphdb::prod {

void AddFitnessMetrics(const v1::NodeFitness& fitness, Families* out) {
  for (int number = v1::NodeFitness::NONE + 1; number <= v1::NodeFitness::Fault_MAX; ++number) {
    const auto fault = static_cast<v1::NodeFitness::Fault>(number);
    out->Add("graphdb_node_unfit", "1 while this node is unfit for that reason",
             prometheus::MetricType::Gauge, {{"reason", cluster::FaultName(fault)}},
             fitness.fault() == fault ? 1 : 0);
  }
  out->Gauge("graphdb_clock_offset_seconds",
             "By how much the clock is ahead of those of the peers; 0 within 2 s",
             static_cast<double>(fitness.clock_offset_ms()) / 1e3);
}

void AddHealthMetrics(const v1::ClusterHealth& health, Families* out) {
  if (health.groups().empty()) return;
  constexpr auto kGauge = prometheus::MetricType::Gauge;
  using Group = v1::GroupHealth;
  const auto per_group = [&](const std::string& name, const std::string& help, auto value_of) {
    for (const Group& group : health.groups()) {
      const bool meta = group.group() == kMetaGroup.value();
      out->Add(name, help, kGauge, {{"group", meta ? "meta" : absl::StrCat(group.group())}},
               static_cast<double>(value_of(group)));
    }
  };
  per_group("graphdb_group_has_majority", "1 if a majority of the group's voters is running",
            [](const Group& group) { return group.state() == Group::NO_MAJORITY ? 0 : 1; });
  per_group("graphdb_group_available", "1 if the group has a leader and a current majority",
            [](const Group& group) { return cluster::IsUnavailable(group) ? 0 : 1; });
  per_group("graphdb_group_replicas_missing",
            "Replicas that are down, behind, damaged or being rebuilt", [](const Group& group) {
              return std::max(static_cast<int>(group.replicas_wanted()) - group.current_size(),
                              group.down_size() + group.behind_size());
            });
  per_group("graphdb_group_replicas_blocked", "Replicas that wait for a node that is down",
            [](const Group& group) { return group.awaited_size(); });
  for (const v1::NodeDuty& duty : health.nodes()) {
    out->Add("graphdb_member_can_stop", "1 if every group keeps its majority without the member",
             kGauge, {{"member", duty.node()}}, duty.needed_by().empty() ? 1 : 0);
  }
  out->Gauge("graphdb_zones_indispensable", "Zones whose loss would cost a group its majority",
             static_cast<double>(absl::c_count_if(health.zones(), [](const v1::ZoneStatus& zone) {
               return !zone.groups_lost().empty();
             })));
  for (const v1::ZoneStatus& zone : health.zones()) {
    out->Add("graphdb_zone_can_fail", "1 if every group keeps its majority without the zone",
             kGauge, {{"zone", zone.name()}}, zone.groups_lost().empty() ? 1 : 0);
  }
}

}  // namespace graphdb::prod
