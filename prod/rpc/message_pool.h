// MessagePool: the part of query.memory_budget that large requests take before they run, and that
// unread results take afterwards.
//
// Invariants:
//   1. Its holders together have at most half of the budget, so that their requests can run.
//   2. It leaves an eighth of the budget to small requests, as large statements do.
//
// Thread-safe.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "core/bolt/memory.h"
#include "core/env/workers.h"

namespace graphdb::prod {

class MessagePool final : public bolt::MemoryPool {
 public:
  // `workers` has the node's count of reserved memory, and outlives every hold. It is null in the
  // write proxy.
  MessagePool(uint64_t budget_bytes, env::Workers* workers)
      : budget_bytes_(budget_bytes), workers_(workers) {}

  absl::Status Resize(size_t from, size_t to) override;

 private:
  // Returns whether both sums are then within their limits.
  bool Add(int64_t bytes);

  const uint64_t budget_bytes_;
  env::Workers* const workers_;
  std::atomic<int64_t> held_bytes_{0};
};

}  // namespace graphdb::prod
