#include "core/cluster/members/peer_vitals.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <vector>

namespace graphdb::cluster {
namespace {

constexpr size_t kReportsKept = 6;
constexpr Duration kHeardWithin = Duration::Seconds(1);
constexpr int64_t kHarmlessOffsetMs = 2000;  // Named limit "cluster.clock_offset_max".

}  // namespace

void PeerVitals::Add(NodeId from, const v1::Vitals& vitals) {
  Reports& reports = peers_[from];
  if (reports.size() == kReportsKept) reports.pop_front();
  const auto offset = static_cast<uint64_t>(clock_.WallUnixMilliseconds()) - vitals.unix_ms();
  reports.push_back({clock_.Monotonic(), vitals, static_cast<int64_t>(offset)});
}

bool PeerVitals::IsHeard(const Reports& reports) const {
  return clock_.Monotonic() - reports.back().at <= kHeardWithin;
}

Duration PeerVitals::TypicalSyncTime() const {
  constexpr uint64_t kSyncUsMax = 3'600'000'000;
  std::vector<uint64_t> times;
  for (const auto& [node, reports] : peers_) {
    uint64_t longest = 0;
    for (const Report& report : reports) longest = std::max(longest, report.vitals.sync_us());
    if (longest > 0 && IsHeard(reports)) times.push_back(std::min(longest, kSyncUsMax));
  }
  if (times.empty()) return Duration();
  std::ranges::sort(times);
  return Duration::Microseconds(static_cast<int64_t>(times[times.size() / 2]));
}

bool PeerVitals::AreEnginesRunning() const {
  bool heard = false;
  for (const auto& [node, reports] : peers_) {
    if (!IsHeard(reports)) continue;
    heard = true;
    const auto stalled = [](const Report& report) { return report.vitals.engine_stalled(); };
    if (std::ranges::any_of(reports, stalled)) return false;
  }
  return heard;
}

bool PeerVitals::WaitsToLead(NodeId node) const {
  const auto peer = peers_.find(node);
  if (peer == peers_.end()) return false;
  return !IsHeard(peer->second) || peer->second.back().vitals.waits_to_lead();
}

BackgroundBudget::Load PeerVitals::BackgroundLoad() const {
  BackgroundBudget::Load load;
  for (const auto& [node, reports] : peers_) {
    if (!IsHeard(reports)) continue;
    const v1::Vitals& vitals = reports.back().vitals;
    load.has_clients = load.has_clients || vitals.has_clients();
    const uint32_t percent = vitals.background_percent();
    if (percent != 0 && (load.percent == 0 || percent < load.percent)) load.percent = percent;
  }
  return load;
}

int64_t PeerVitals::ClockOffsetMs() const {
  std::optional<int64_t> closest;
  for (const auto& [node, reports] : peers_) {
    // Messages that have queued up arrive together, and all seem old.
    if (!IsHeard(reports) || reports.size() < kReportsKept ||
        reports.back().at - reports.front().at < kHeardWithin) {
      continue;
    }
    const int64_t offset = std::ranges::min(reports, {}, &Report::offset_ms).offset_ms;
    if (!closest.has_value() || std::abs(offset) < std::abs(*closest)) closest = offset;
  }
  return std::abs(closest.value_or(0)) > kHarmlessOffsetMs ? closest.value_or(0) : 0;
}

}  // namespace graphdb::cluster
