#include "prod/cli/activity.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"

namespace graphdb::cli {

void Operations::Add(const v1::OperationCounts& now, const v1::OperationCounts& before,
                     double seconds) {
  for (int i = 0; i < now.counts_size(); ++i) {
    const uint64_t added = now.counts(i) - (i < before.counts_size() ? before.counts(i) : 0);
    const bool bounded = i < now.bounds_us_size();
    by_bound_ms[bounded ? static_cast<double>(now.bounds_us(i)) / 1000 : HUGE_VAL] += added;
    count += added;
    per_second += static_cast<double>(added) / seconds;
  }
}

std::optional<double> Operations::P99Ms() const {
  uint64_t seen = 0;
  for (const auto& [bound, added] : by_bound_ms) {
    seen += added;
    if (count > 0 && seen * 100 >= count * 99) return bound;
  }
  return std::nullopt;
}

std::string Operations::P99Text() const {
  const std::optional<double> p99 = P99Ms();
  if (!p99.has_value()) return "-";
  if (std::isfinite(*p99) || by_bound_ms.size() < 2) return absl::StrCat(*p99, " ms");
  return absl::StrCat(">", std::next(by_bound_ms.rbegin())->first, " ms");
}

void Activity::Add(const v1::MetricsAnswer& now, const v1::MetricsAnswer& before) {
  const double seconds =
      static_cast<double>(std::max<uint64_t>(now.uptime_ms() - before.uptime_ms(), 1)) / 1000;
  reads.Add(now.reads(), before.reads(), seconds);
  writes.Add(now.writes(), before.writes(), seconds);
  const uint64_t failed = now.reads().errors() - before.reads().errors() + now.writes().errors() -
                          before.writes().errors();
  errors += failed;
  errors_per_second += static_cast<double>(failed) / seconds;
  const uint64_t hits = now.cache_hits() - before.cache_hits();
  cache_hits += hits;
  cache_lookups += hits + now.cache_misses() - before.cache_misses();
  // Every node sees the same elections, so they are not summed.
  elections = std::max(elections, now.elections() - before.elections());
  memory_bytes += now.resident_bytes();
}

std::vector<Activity> ActivityBetween(const std::map<std::string, v1::OperatorAnswer>& before,
                                      const std::vector<NodeReply>& now) {
  std::vector<Activity> all;
  Activity total;
  total.name = "Total";
  for (const NodeReply& reply : now) {
    Activity& node = all.emplace_back();
    node.name = reply.node;
    node.error = reply.error;
    if (!reply.error.empty()) continue;
    const auto earlier = before.find(reply.node);
    const bool same =
        earlier != before.end() && earlier->second.process() == reply.answer.process();
    const v1::MetricsAnswer base = same ? earlier->second.metrics() : v1::MetricsAnswer();
    node.Add(reply.answer.metrics(), base);
    total.Add(reply.answer.metrics(), base);
  }
  all.push_back(std::move(total));
  return all;
}

}  // namespace graphdb::cli
