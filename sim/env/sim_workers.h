// SimWorkers: env::Workers as two events per job, each after a seeded delay. Other events of the
// node therefore run before the work, and between the work and its completion.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <utility>

#include "core/env/random.h"
#include "core/env/workers.h"
#include "sim/env/sim_scheduler.h"

namespace graphdb::sim {

class SimWorkers final : public env::Workers {
 public:
  // `scheduler` outlives the object.
  SimWorkers(SimScheduler& scheduler, Random random, Duration delay_max)
      : scheduler_(scheduler), random_(random), delay_max_(delay_max) {}

  void Run(Lane lane, const char* kind, Job work, Job done) override {
    scheduler_.Complete(
        DrawDelay(), kind, 0, [this, work = std::move(work), done = std::move(done)]() mutable {
          work();
          scheduler_.Complete(
              DrawDelay(), "worker.done", 0,
              [work = std::move(work), done = std::move(done)]() mutable { done(); });
        });
  }
  size_t threads() const override { return 1 + delay_max_.nanoseconds() % 3; }
  bool SliceIsOver() override { return random_.Chance(1, 4); }
  int64_t AddReservedBytes(int64_t bytes) override { return reserved_bytes_ += bytes; }

 private:
  // Most jobs find an idle thread.
  Duration DrawDelay() {
    const Duration most = random_.Chance(1, 32) ? delay_max_ : delay_max_ / 100;
    return random_.UniformDuration(most + Duration::Nanoseconds(1));
  }

  SimScheduler& scheduler_;
  Random random_;
  const Duration delay_max_;
  int64_t reserved_bytes_ = 0;
};

}  // namespace graphdb::sim
