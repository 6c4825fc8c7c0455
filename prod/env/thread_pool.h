// ThreadPool: env::Workers on threads that have a lower priority than the event loop.
//
// A job needs one of threads() turns to run. A paused job keeps its thread but not its turn, so the
// pool starts further threads as it needs them. A statement that neither ends nor pauses within
// kOverdue loses its turn too, and runs beside the others.
//
// Thread-safe. Stop must return before anything that the jobs refer to is destroyed.
#pragma once

#include <pthread.h>

#include <array>
#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <set>
#include <utility>
#include <vector>

#include "core/env/time.h"
#include "core/env/worker_shares.h"
#include "core/env/workers.h"
#include "prod/env/event_loop.h"

namespace graphdb::prod {

class ThreadPool final : public env::Workers {
 public:
  static constexpr Duration kSlice = Duration::Milliseconds(5);
  static constexpr Duration kOverdue = Duration::Milliseconds(100);
  static constexpr size_t kExtraThreadsMax = 1024;  // query.extra_threads_max

  class ForLoop;

  // `loop` outlives the pool.
  ThreadPool(EventLoop* loop, uint32_t threads);
  ~ThreadPool() override { Stop(); }

  void Run(Lane lane, const char* kind, Job work, Job done) override;
  void RunFor(Owner owner, const char* kind, Job work, Job done) override;
  void SetPriorities(Priorities priorities) override;
  size_t threads() const override { return turns_max_; }
  bool SliceIsOver() override;
  bool Pause(absl::FunctionRef<bool()> wanted) override;
  int64_t AddReservedBytes(int64_t bytes) override {
    return reserved_bytes_.fetch_add(bytes, std::memory_order_relaxed) + bytes;
  }

  // Waits for the running and the paused jobs, and destroys the queued ones.
  void Stop();
  size_t queued() const;

 private:
  struct Turn;
  struct Paused;
  struct Queued {
    Owner owner = 0;
    const char* kind = nullptr;
    Job work;
    Job done;
    EventLoop* loop = nullptr;  // on which it pauses and ends
    Paused* paused = nullptr;   // if set, this job has begun, and has no callbacks here
  };
  // Paused jobs have a lane of their own, so that a new job waits for only one of them.
  static constexpr size_t kPausedLane = kLaneCount;
  // These two hold the new and the paused jobs of their priority.
  static constexpr size_t kPreferredLane = kLaneCount + 1;
  static constexpr size_t kDeferredLane = kLaneCount + 2;
  using Lanes = std::array<std::deque<Queued>, kDeferredLane + 1>;

  static Turn& TurnOfThisThread();
  void Serve();
  void Submit(Lane lane, Queued job);
  // Ends the thread's turn and waits for a job. Returns false once the pool stops.
  bool Take(bool had_job, Queued* job);

  // These require mutex_.
  bool AddThread();
  bool HasFreeTurn();
  size_t LaneOfStatement(const Queued& job) const;
  size_t NextLane();  // requires a queued job
  void BeginTurn(Turn& turn);
  void EndTurn(const Turn& turn);
  void ResumeAllQueued();
  void Resume(Paused& paused);
  void Requeue(Paused& paused);
  void WakeIfUseful();

  EventLoop* const loop_;
  const size_t turns_max_;
  std::atomic<int64_t> reserved_bytes_{0};
  mutable std::mutex mutex_;
  std::condition_variable wake_;
  Lanes lanes_;  // guarded by mutex_, as are all that follow
  size_t queued_ = 0;
  size_t next_lane_ = 0;
  env::WorkerShares shares_;
  std::vector<const Turn*> turns_;
  std::set<Paused*> paused_;
  size_t idle_ = 0;      // threads without a job
  size_t watching_ = 0;  // those of them that wait for a turn to become overdue
  bool stopped_ = false;
  std::vector<pthread_t> threads_;
};

// The pool for the jobs of another loop, which outlives the pool's threads.
class ThreadPool::ForLoop final : public env::Workers {
 public:
  ForLoop(ThreadPool& pool, EventLoop& loop) : pool_(pool), loop_(loop) {}

  void Run(Lane lane, const char* kind, Job work, Job done) override {
    pool_.Submit(lane, {0, kind, std::move(work), std::move(done), &loop_});
  }
  void RunFor(Owner owner, const char* kind, Job work, Job done) override {
    pool_.Submit(Lane::kStatement, {owner, kind, std::move(work), std::move(done), &loop_});
  }
  void SetPriorities(Priorities priorities) override { pool_.SetPriorities(std::move(priorities)); }
  size_t threads() const override { return pool_.threads(); }
  bool SliceIsOver() override { return pool_.SliceIsOver(); }
  bool Pause(absl::FunctionRef<bool()> wanted) override { return pool_.Pause(wanted); }
  int64_t AddReservedBytes(int64_t bytes) override { return pool_.AddReservedBytes(bytes); }

 private:
  ThreadPool& pool_;
  EventLoop& loop_;
};

}  // namespace graphdb::prod
