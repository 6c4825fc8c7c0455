// WorkerShares: divides the workers' time for statements among the priorities of env::Workers.
//
// Invariants:
//   1. While all priorities have waiting jobs, preferred statements get 90 % of the time, normal
//      ones 7.5 % and deferred ones 2.5 %.
//   2. A priority without waiting jobs leaves its time to the others, and saves up at most kCredit.
//
// Not thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/env/time.h"
#include "core/env/workers.h"

namespace graphdb::env {

class WorkerShares {
 public:
  enum Priority : uint8_t { kPreferred, kNormal, kDeferred };
  static constexpr size_t kPriorityCount = 3;

  void Set(Workers::Priorities priorities) { priorities_ = std::move(priorities); }

  Priority Of(Workers::Owner owner) const {
    if (std::ranges::binary_search(priorities_.preferred, owner)) return kPreferred;
    return std::ranges::binary_search(priorities_.deferred, owner) ? kDeferred : kNormal;
  }

  // The priority whose job runs next. `waiting` says which priorities have one.
  std::optional<Priority> Next(const std::array<bool, kPriorityCount>& waiting) {
    std::optional<Priority> next;
    for (const Priority priority : {kPreferred, kNormal, kDeferred}) {
      if (waiting[priority] && (!next.has_value() || used_[priority] < used_[*next])) {
        next = priority;
      }
    }
    if (!next.has_value()) return next;
    const Duration least = used_[*next];
    for (Duration& used : used_) used = std::clamp(used - least, Duration() - kCredit, kDebtMax);
    return next;
  }

  void Charge(Priority priority, Duration time) {
    used_[priority] = used_[priority] + time * kCosts[priority];
  }

 private:
  static constexpr std::array<int64_t, kPriorityCount> kCosts = {1, 12, 36};  // of the same time
  static constexpr Duration kCredit = Duration::Milliseconds(40);
  // A single job that never pauses must not shut its priority out for long.
  static constexpr Duration kDebtMax = Duration::Milliseconds(400);

  Workers::Priorities priorities_;
  std::array<Duration, kPriorityCount> used_{};  // weighted, and relative to the last choice
};

}  // namespace graphdb::env
