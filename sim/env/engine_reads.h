// EngineReads: what a read of the modelled engine finds beside its data: damage, or a block
// that is not in memory.
//
// A read fails once, by a rate, and the next one is right; or it meets a stretch of keys
// that can't be read any more, as in a file with a broken block. Both are kDataLoss.
//
// Invariants:
//   1. Only the node's own reads fail: an oracle sees what is there.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/env/kv_engine.h"
#include "core/env/random.h"
#include "sim/env/engine_store.h"
#include "sim/env/sim_scheduler.h"

namespace graphdb::sim {

// What outlives the node.
struct EngineDamage {
  // The keys that can't be read, both ends among them; empty: none.
  std::string first, last;
  uint64_t reads = 0;  // of all lives: names the questions to Choices

  bool Covers(absl::string_view key) const { return !last.empty() && key >= first && key <= last; }
};

class EngineReads {
 public:
  // All references outlive it; `faults` may change.
  EngineReads(SimScheduler& scheduler, EngineDamage& damage, Random random, const KvFaults& faults)
      : scheduler_(scheduler), damage_(damage), random_(random), faults_(faults) {}

  // While the node runs somebody else reads: a watcher, in the middle of a call.
  void SetWatching(bool watching) { watching_ = watching; }

  bool met_damage() const { return met_damage_; }

  // As env::KvEngine::AvoidDisk.
  bool AvoidDisk(bool avoid);

  // A read that looks for `key` begins.
  absl::Status Begin(absl::string_view key) {
    if (watching_) return absl::OkStatus();
    ++damage_.reads;
    if (IsOnDisk()) return Refusal();
    const bool quiet = faults_.read_error_ppm == 0 && !scheduler_.loop().choices().replaying();
    if (quiet && damage_.last.empty()) return absl::OkStatus();
    return Look(key, /*begins=*/true);
  }
  // It comes to `key`.
  absl::Status Reach(absl::string_view key) {
    if (!watching_ && IsOnDisk()) return Refusal();
    const bool sound = watching_ || damage_.last.empty();
    return sound ? absl::OkStatus() : Look(key, /*begins=*/false);
  }

 private:
  absl::Status Look(absl::string_view key, bool begins);
  bool FailsOnce();
  bool IsOnDisk() { return steps_in_memory_ > 0 && --steps_in_memory_ == 0; }
  absl::Status Refusal();

  SimScheduler& scheduler_;
  EngineDamage& damage_;
  Random random_;
  const KvFaults& faults_;
  bool watching_ = false;
  bool met_damage_ = false;
  bool avoids_disk_ = false;
  bool refused_ = false;
  uint64_t steps_in_memory_ = 0;  // including the one that is refused; 0: none is
  uint64_t left_ = 0;             // until the next read that fails by the rate; 0: not drawn yet
};

}  // namespace graphdb::sim
