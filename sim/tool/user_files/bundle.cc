#include "sim/tool/user_files/bundle.h"

#include <algorithm>
#include <map>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "core/base/status_macros.h"
#include "nlohmann/json.hpp"

namespace graphdb::sim::rehearse {
namespace {

using Json = nlohmann::json;

// Long enough for elections, and for clients to give up on a node.
constexpr int64_t kPauseMsMax = 4000;
constexpr int64_t kOngoing = INT64_MAX;

struct Period {
  int64_t began_ms;
  int64_t ended_ms;
  Outage outage;
};

// Null if there is no such field.
const Json& Field(const Json& object, const char* name) {
  static const Json* const null = new Json();
  const auto found = object.find(name);
  return found == object.end() ? *null : *found;
}

std::string Text(const Json& object, const char* name) {
  const Json& value = Field(object, name);
  return value.is_string() ? value.get<std::string>() : "";
}

absl::Status Expected(absl::string_view field, absl::string_view what) {
  return absl::InvalidArgumentError(absl::StrCat(field, ": expected ", what));
}

absl::StatusOr<uint32_t> Count(const Json& value, const char* field, uint32_t most) {
  if (value.is_number_unsigned() && value >= 1 && value <= most) return value.get<uint32_t>();
  return Expected(field, absl::StrCat("a number from 1 to ", most, ", the most that is simulated"));
}

absl::Status ReadNodes(const Json& file, Bundle* bundle) {
  const Json& members = Field(Field(file, "cluster"), "nodes");
  if (!members.is_array() || members.empty() || members.size() > kSimulatedNodesMax) {
    return Expected("cluster.nodes", absl::StrCat("1 to ", kSimulatedNodesMax,
                                                  " nodes, the most that is simulated"));
  }
  for (const Json& member : members) {
    Bundle::Node node{Text(member, "node"), Text(member, "zone"), ""};
    if (node.name.empty()) return Expected("cluster.nodes", "the name of each node");
    for (const Json& answer : Field(file, "nodes")) {
      if (Text(answer, "node") == node.name) node.config = Text(answer, "config");
    }
    bundle->nodes.push_back(std::move(node));
  }
  return absl::OkStatus();
}

absl::StatusOr<int64_t> Milliseconds(const Json& outage, const char* name) {
  absl::Time time;
  if (absl::ParseTime(absl::RFC3339_full, Text(outage, name), &time, nullptr) &&
      time >= absl::UnixEpoch() && time < absl::InfiniteFuture()) {
    return absl::ToUnixMillis(time);
  }
  return Expected(absl::StrCat("outages: ", name), "a time such as 2026-01-02T15:04:05Z");
}

absl::StatusOr<std::vector<Period>> ReadPeriods(const Json& file, Bundle* bundle) {
  const Json& outages = Field(file, "outages");
  if (!outages.is_array()) return Expected("outages", "a list");
  std::vector<Period> periods;
  for (const Json& outage : outages) {
    Period period{0, kOngoing, {}};
    GRAPHDB_ASSIGN_OR_RETURN(period.began_ms, Milliseconds(outage, "began"));
    if (!Field(outage, "ended").is_null()) {
      GRAPHDB_ASSIGN_OR_RETURN(period.ended_ms, Milliseconds(outage, "ended"));
    }
    // The two times may come from the clocks of different nodes.
    period.ended_ms = std::max(period.ended_ms, period.began_ms);
    const auto node = absl::c_find_if(
        bundle->nodes, [&](const Bundle::Node& one) { return one.name == Text(outage, "node"); });
    period.outage.node = static_cast<uint32_t>(node - bundle->nodes.begin());
    period.outage.crash = Field(outage, "restarted") == true || period.ended_ms == kOngoing;
    if (node != bundle->nodes.end()) periods.push_back(period);
  }
  absl::c_stable_sort(periods,
                      [](const Period& a, const Period& b) { return a.began_ms < b.began_ms; });
  if (periods.size() > kTimedFaultsMax) periods.erase(periods.begin(), periods.end() - kFaultsMax);
  bundle->outages_left_out = outages.size() - periods.size();
  return periods;
}

std::vector<Outage> Compress(const std::vector<Period>& periods) {
  std::map<int64_t, Duration> times;
  for (const Period& period : periods) times[period.began_ms] = times[period.ended_ms] = Duration();
  Duration now;
  int64_t last_ms = times.empty() ? 0 : times.begin()->first;
  for (auto& [ms, simulated] : times) {
    now = now + Duration::Milliseconds(std::min(ms - last_ms, kPauseMsMax));
    last_ms = ms;
    simulated = now;
  }
  std::vector<Outage> outages;
  for (const Period& period : periods) {
    Outage& outage = outages.emplace_back(period.outage);
    outage.at = times[period.began_ms];
    outage.length = std::max(times[period.ended_ms] - outage.at, Duration::Milliseconds(1));
  }
  return outages;
}

}  // namespace

absl::StatusOr<Bundle> ParseBundle(const std::string& text) {
  const Json file = Json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (Text(file, "format") != "graphdb-bundle") {
    return absl::InvalidArgumentError(absl::StrCat(
        file.is_discarded() ? "it is not valid JSON, or incomplete" : "it is not a bundle",
        "; expected a file from `graphdb-cli debug bundle`"));
  }
  if (Field(file, "version") != 1)
    return Expected("version", "1; use the graphdb-sim of the release that wrote the bundle");
  Bundle bundle;
  GRAPHDB_RETURN_IF_ERROR(ReadNodes(file, &bundle));
  GRAPHDB_ASSIGN_OR_RETURN(bundle.shards, Count(Field(Field(file, "cluster"), "num_shards"),
                                                "cluster.num_shards", kSimulatedShardsMax));
  if (const Json& members = Field(file, "members"); members.is_object()) {
    const Json& factor = Field(members, "replication_factor");
    bundle.replication_factor = static_cast<uint32_t>(bundle.nodes.size());
    if (!factor.is_null()) {
      GRAPHDB_ASSIGN_OR_RETURN(bundle.replication_factor,
                               Count(factor, "members.replication_factor", kSimulatedNodesMax));
    }
  }
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<Period> periods, ReadPeriods(file, &bundle));
  bundle.outages = Compress(periods);
  return bundle;
}

}  // namespace graphdb::sim::rehearse
