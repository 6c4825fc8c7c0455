#include "prod/cli/commands/outages.h"

#include <algorithm>
#include <tuple>

#include "absl/algorithm/container.h"

namespace graphdb::cli {
namespace {

bool Overlap(const MergedOutage& a, const MergedOutage& b) {
  return a.began_unix_ms <= b.ended_unix_ms && b.began_unix_ms <= a.ended_unix_ms;
}

std::vector<MergedOutage> Join(std::vector<MergedOutage> reports) {
  absl::c_sort(reports, [](const MergedOutage& a, const MergedOutage& b) {
    return std::tie(a.node, a.began_unix_ms) < std::tie(b.node, b.began_unix_ms);
  });
  std::vector<MergedOutage> joined;
  for (MergedOutage& report : reports) {
    if (joined.empty() || joined.back().node != report.node || !Overlap(joined.back(), report)) {
      joined.push_back(std::move(report));
      continue;
    }
    MergedOutage& last = joined.back();
    last.ended_unix_ms = std::max(last.ended_unix_ms, report.ended_unix_ms);
    last.restarted = last.restarted || report.restarted;
    last.seen_by.merge(report.seen_by);
  }
  return joined;
}

}  // namespace

std::vector<MergedOutage> MergeOutages(const v1::ClusterStatus& status) {
  std::vector<MergedOutage> reports;
  for (const v1::NodeStatus& observer : status.nodes()) {
    for (const v1::Outage& outage : observer.outages()) {
      reports.push_back({outage.node(),
                         outage.began_unix_ms(),
                         outage.ended_unix_ms() == 0 ? kOngoing : outage.ended_unix_ms(),
                         outage.restarted(),
                         {observer.name()}});
    }
  }
  const std::vector<MergedOutage> all = Join(std::move(reports));
  std::vector<MergedOutage> outages;
  for (const MergedOutage& outage : all) {
    const auto was_cut_off = [&](const std::string& observer) {
      return absl::c_any_of(all, [&](const MergedOutage& own) {
        return own.node == observer && Overlap(own, outage) &&
               own.seen_by.size() > outage.seen_by.size();
      });
    };
    if (outage.restarted || !absl::c_all_of(outage.seen_by, was_cut_off)) outages.push_back(outage);
  }
  absl::c_stable_sort(outages, [](const MergedOutage& a, const MergedOutage& b) {
    return a.began_unix_ms < b.began_unix_ms;
  });
  return outages;
}

}  // namespace graphdb::cli
