// What a report of `cluster scrub` amounts to. The CLI and the simulator's operator share it.
//
// Pure functions.
#pragma once

#include <algorithm>
#include <cstdint>

#include "proto/client.pb.h"

namespace graphdb::cluster {

enum class ScrubVerdict : uint8_t { kRunning, kDamaged, kIncomplete, kIntact };

template <typename Nodes>
uint64_t LatestScrubRequest(const Nodes& nodes) {
  uint64_t request = 0;
  for (const v1::NodeScrub& node : nodes) request = std::max(request, node.record().request());
  return request;
}

// Damage that has been repaired counts if it was found by scrub `request` or later.
inline bool HasFindings(const v1::ScrubReport& report, uint64_t request) {
  const auto is_damaged = [](const v1::NodeScrub& node) { return !node.finding().empty(); };
  const auto is_new = [request](const v1::RepairedDamage& one) { return one.request() >= request; };
  return std::ranges::any_of(report.nodes(), is_damaged) ||
         std::ranges::any_of(report.repaired(), is_new);
}

inline bool IsCompleteScrub(const v1::ScrubReport& report) {
  const uint64_t request = LatestScrubRequest(report.nodes());
  const auto has_answered = [](const v1::NodeScrub& node) {
    return node.error().empty() && node.record().files().error().empty();
  };
  const auto is_compared = [request](const v1::ReplicaCheck& check) {
    return check.ended_unix_ms() != 0 && check.missing().empty() && check.request() >= request;
  };
  return std::ranges::all_of(report.nodes(), has_answered) &&
         std::ranges::all_of(report.groups(), is_compared);
}

// The verdict of the scrub that `first` reports as started, by its `latest` report.
inline ScrubVerdict JudgeScrub(const v1::ScrubReport& first, const v1::ScrubReport& latest) {
  if (latest.running()) return ScrubVerdict::kRunning;
  if (HasFindings(latest, LatestScrubRequest(first.nodes()))) return ScrubVerdict::kDamaged;
  return IsCompleteScrub(latest) ? ScrubVerdict::kIntact : ScrubVerdict::kIncomplete;
}

}  // namespace graphdb::cluster
