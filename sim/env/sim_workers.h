// SimWorkers: env::Workers as two events per job, each after a seeded delay. Other events of the
// node therefore run before the work, and between the work and its completion.
//
// The work of a short job takes no virtual time. A statement runs on a fiber, and occupies one of
// the threads for kSlice each time that it pauses. One that keeps working without a pause is
// charged likewise, but keeps its thread. Jobs wait while all threads are occupied.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/env/random.h"
#include "core/env/worker_shares.h"
#include "core/env/workers.h"
#include "sim/env/fiber.h"
#include "sim/env/sim_scheduler.h"

namespace graphdb::sim {

class SimWorkers final : public env::Workers {
 public:
  static constexpr Duration kSlice = Duration::Milliseconds(5);

  // `scheduler` outlives the object.
  SimWorkers(SimScheduler& scheduler, Random random, Duration delay_max)
      : scheduler_(scheduler), random_(random), delay_max_(delay_max) {}

  void Run(Lane lane, const char* kind, Job work, Job done) override;
  void RunFor(Owner owner, const char* kind, Job work, Job done) override;
  void SetPriorities(Priorities priorities) override { shares_.Set(std::move(priorities)); }
  size_t threads() const override { return 1 + delay_max_.nanoseconds() % 3; }
  bool SliceIsOver() override;
  bool Pause(absl::FunctionRef<bool()> wanted) override;
  int64_t AddReservedBytes(int64_t bytes) override { return reserved_bytes_ += bytes; }

  // The running job waits for a device until that virtual time, and then for `latency`. It keeps
  // its thread meanwhile. Of several waits in one step of a job, the longest counts.
  void Block(Duration until, Duration latency);
  // Lets the paused jobs unwind, so that they free their memory. Call it when the node has ended,
  // before its program is destroyed.
  void Stop();
  // Each job of Lane::kBackground from now on keeps its thread for this long.
  void SlowDownBackground(Duration each) { background_job_time_ = each; }
  // How many jobs of that kind have been slowed down.
  uint64_t SlowJobs(absl::string_view kind) const;
  // The jobs that have taken virtual time and have not ended.
  size_t long_jobs() const { return long_jobs_.size(); }
  SimScheduler& scheduler() { return scheduler_; }

 private:
  struct Running;
  using RunningRef = std::shared_ptr<Running>;

  Duration DrawDelay();
  void Submit(Lane lane, Owner owner, const char* kind, Job work, Job done);
  RunningRef TakeNext();  // requires a waiting job
  void Dispatch();
  // Returns true if the work has ended.
  bool Advance(const RunningRef& ref);
  void EndSlice(const RunningRef& job);

  SimScheduler& scheduler_;
  Random random_;
  const Duration delay_max_;
  int64_t reserved_bytes_ = 0;
  std::deque<RunningRef> waiting_;  // for a thread
  env::WorkerShares shares_;
  size_t occupied_ = 0;
  Duration background_job_time_;
  std::map<absl::string_view, uint64_t> slow_jobs_;  // by kind
  Duration blocked_for_;                             // the running job
  std::vector<RunningRef> long_jobs_;
  bool stopped_ = false;
  Running* on_fiber_ = nullptr;
  std::unique_ptr<Fiber> spare_fiber_;
};

}  // namespace graphdb::sim
