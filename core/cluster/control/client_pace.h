// ClientPace: makes a background copy leave room for clients, and lets it run at full speed while
// there are none.
//
// Deterministic thread only.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/base/cover.h"
#include "core/cluster/control/client_sensor.h"
#include "core/cluster/control/context.h"

namespace graphdb::cluster::control {

class ClientPace {
 public:
  explicit ClientPace(const Context& context)
      : context_(context), sampled_at_(context.env.clock.Monotonic()) {}

  uint32_t PageEntries(uint32_t full_speed) const {
    return busy_ ? std::min(full_speed, kBusyPageEntries) : full_speed;
  }

  // While there are clients, it pauses for as long as the page has taken.
  Task<void> AfterPage(Duration took) {
    const Instant now = context_.env.clock.Monotonic();
    if (now - sampled_at_ >= kSampleEvery) {
      const absl::StatusOr<Timestamp> sample = co_await context_.router.GetTimestamp();
      if (sample.ok()) Note(*sample, now);
    }
    if (!busy_) co_return;
    GRAPHDB_COVER("cluster.copy_yields");
    co_await context_.router.Sleep(std::min(took, kPauseMax));
  }

 private:
  static constexpr Duration kSampleEvery = Duration::Milliseconds(250);
  static constexpr Duration kPauseMax = Duration::Milliseconds(100);
  static constexpr uint32_t kBusyPageEntries = 500;
  // More than the cluster's own jobs take.
  static constexpr uint64_t kBusyTimestampsPerSecond = 20;

  void Note(Timestamp sample, Instant now) {
    const auto elapsed_ms = static_cast<uint64_t>((now - sampled_at_).milliseconds());
    clients_.Note(sample, kBusyTimestampsPerSecond * elapsed_ms / 1000, now);
    busy_ = clients_.SeesClients(now);
    sampled_at_ = now;
  }

  const Context& context_;
  ClientSensor clients_;
  Instant sampled_at_;
  bool busy_ = false;
};

}  // namespace graphdb::cluster::control
