// The file in which a cluster node that stops because of damage tells its next process why. It is
// advice only: every error in reading or writing it is ignored.
//
// Thread-safe (no state). Blocks.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "prod/config/config.h"

namespace graphdb::prod {

// Named limit "scrub.stops_max". With this pause, a node stays below systemd's start limit.
inline constexpr int64_t kDamageStopsMax = 4;
inline constexpr int kDamagePauseSeconds = 120;

struct DamageNote {
  int64_t stops = 0;  // each within ten minutes of the one before
  int64_t last_unix_seconds = 0;
  std::string message;  // empty once the node has become ready again
};

DamageNote ReadDamageNote(const config::Config& config);
bool KeepsStopping(const DamageNote& note);
// Does nothing unless `reason` is damage of this node's own store, and the node has peers.
void NoteDamage(const config::Config& config, const absl::Status& reason);
void SettleDamageNote(const config::Config& config);
void RemoveDamageNote(const config::Config& config);

}  // namespace graphdb::prod
