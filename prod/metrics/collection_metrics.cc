#include "prod/metrics/collection_metrics.h"

#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace graphdb::prod {

void AddCollection(const v1::RaftStats& raft, Families* out) {
  using prometheus::MetricType;
  using Stats = v1::CollectionStats;
  const auto per_shard = [&](const char* name, const char* help, MetricType type, auto value_of) {
    for (const v1::RaftGroupStats& group : raft.groups()) {
      if (!group.has_collection()) continue;
      out->Add(name, help, type, {{"group", absl::StrCat(group.group())}},
               static_cast<double>(value_of(group.collection())));
    }
  };
  per_shard("graphdb_collection_backlog", "Writes whose garbage has yet to be removed",
            MetricType::Gauge, [](const Stats& stats) { return stats.backlog(); });
  per_shard("graphdb_collection_age_seconds", "Age of the oldest write in the backlog",
            MetricType::Gauge,
            [](const Stats& stats) { return static_cast<double>(stats.age_ms()) / 1e3; });
  per_shard("graphdb_collection_walking", "1 while the shard is searched for unlisted garbage",
            MetricType::Gauge, [](const Stats& stats) { return stats.walking() ? 1 : 0; });
  per_shard("graphdb_collection_versions_total", "Versions that this replica has removed",
            MetricType::Counter, [](const Stats& stats) { return stats.collected(); });
  for (const v1::RaftGroupStats& group : raft.groups()) {
    if (!group.has_collection()) continue;
    for (int cause = Stats::RETENTION; cause <= Stats::Wait_MAX; ++cause) {
      const std::string name =
          absl::AsciiStrToLower(Stats::Wait_Name(static_cast<Stats::Wait>(cause)));
      out->Add("graphdb_collection_waiting", "1 for what the oldest garbage waits for",
               MetricType::Gauge, {{"group", absl::StrCat(group.group())}, {"cause", name}},
               group.collection().waits_for() == cause ? 1 : 0);
    }
  }
}

}  // namespace graphdb::prod
