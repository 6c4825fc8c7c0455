// ThreadPool: env::Workers on threads that have a lower priority than the event loop.
//
// Thread-safe. Stop must return before anything that the jobs refer to is destroyed.
#pragma once

#include <array>
#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <mutex>
#include <thread>
#include <vector>

#include "core/env/time.h"
#include "core/env/workers.h"
#include "prod/env/event_loop.h"

namespace graphdb::prod {

class ThreadPool final : public env::Workers {
 public:
  static constexpr Duration kSlice = Duration::Milliseconds(5);

  // `loop` outlives the pool.
  ThreadPool(EventLoop* loop, uint32_t threads);
  ~ThreadPool() override { Stop(); }

  void Run(Lane lane, const char* kind, Job work, Job done) override;
  size_t threads() const override { return threads_.size(); }
  bool SliceIsOver() override;
  int64_t AddReservedBytes(int64_t bytes) override {
    return reserved_bytes_.fetch_add(bytes, std::memory_order_relaxed) + bytes;
  }

  // Waits for the running jobs and destroys the queued ones.
  void Stop();
  size_t queued() const;

 private:
  struct Queued {
    const char* kind;
    Job work;
    Job done;
  };

  void Serve();
  // Waits for a job. Returns false once the pool stops.
  bool Take(Queued* job);

  EventLoop* const loop_;
  std::atomic<int64_t> reserved_bytes_{0};
  mutable std::mutex mutex_;
  std::condition_variable wake_;
  std::array<std::deque<Queued>, kLaneCount> lanes_;  // guarded by mutex_, as are the next three
  size_t queued_ = 0;
  size_t next_lane_ = 0;
  bool stopped_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace graphdb::prod
