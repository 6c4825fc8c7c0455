#include "prod/env/thread_pool.h"

#include <pthread.h>

#include <chrono>
#include <utility>

#include "prod/env/thread_priority.h"

namespace graphdb::prod {
namespace {

using SteadyClock = std::chrono::steady_clock;

thread_local SteadyClock::time_point job_began;

}  // namespace

ThreadPool::ThreadPool(EventLoop* loop, uint32_t threads) : loop_(loop) {
  for (uint32_t i = 0; i < threads; ++i) threads_.emplace_back([this] { Serve(); });
}

void ThreadPool::Run(Lane lane, const char* kind, Job work, Job done) {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    if (stopped_) return;
    lanes_[static_cast<size_t>(lane)].push_back({kind, std::move(work), std::move(done)});
    ++queued_;
  }
  wake_.notify_one();
}

bool ThreadPool::SliceIsOver() {
  return SteadyClock::now() - job_began >= std::chrono::nanoseconds(kSlice.nanoseconds());
}

bool ThreadPool::Take(Queued* job) {
  std::unique_lock<std::mutex> lock(mutex_);
  wake_.wait(lock, [this] { return stopped_ || queued_ > 0; });
  if (stopped_) return false;
  while (lanes_[next_lane_ % lanes_.size()].empty()) ++next_lane_;
  std::deque<Queued>& lane = lanes_[next_lane_++ % lanes_.size()];
  *job = std::move(lane.front());
  lane.pop_front();
  --queued_;
  return true;
}

void ThreadPool::Serve() {
  (void)pthread_setname_np(pthread_self(), "graphdb-worker");
  UseBackgroundPriority();
  for (Queued job; Take(&job);) {
    job_began = SteadyClock::now();
    job.work();
    const char* const kind = job.kind;
    loop_->Post(kind, [finished = std::exchange(job, {})]() mutable { finished.done(); });
  }
}

void ThreadPool::Stop() {
  std::array<std::deque<Queued>, kLaneCount> dropped;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    stopped_ = true;
    dropped.swap(lanes_);
    queued_ = 0;
  }
  wake_.notify_all();
  for (std::thread& thread : std::exchange(threads_, {})) thread.join();
}

size_t ThreadPool::queued() const {
  const std::lock_guard<std::mutex> lock(mutex_);
  return queued_;
}

}  // namespace graphdb::prod
