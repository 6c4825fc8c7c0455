#include "prod/env/thread_pool.h"

#include <chrono>
#include <utility>

#include "core/base/check.h"
#include "prod/env/thread_priority.h"

namespace graphdb::prod {

struct ThreadPool::Turn {
  bool HasLasted(Duration time) const {
    return std::chrono::steady_clock::now() - began >= std::chrono::nanoseconds(time.nanoseconds());
  }

  std::chrono::steady_clock::time_point began;
  bool of_statement = false;
};

struct ThreadPool::Paused {
  Turn* turn = nullptr;
  std::condition_variable wake;
  bool wanted = false;
  bool resumed = false;
  std::atomic<bool> abandoned{false};  // the pool has stopped, and may be gone
};

ThreadPool::Turn& ThreadPool::TurnOfThisThread() {
  thread_local Turn turn;
  return turn;
}

ThreadPool::ThreadPool(EventLoop* loop, uint32_t threads) : loop_(loop), turns_max_(threads) {
  const std::lock_guard<std::mutex> lock(mutex_);
  for (uint32_t i = 0; i < threads; ++i) {
    const bool started = AddThread();
    GRAPHDB_CHECK(started) << "cannot start a worker thread; lower query.worker_threads";
  }
}

bool ThreadPool::AddThread() {
  if (threads_.size() >= turns_max_ + kExtraThreadsMax) return false;
  const auto serve = [](void* pool) -> void* {
    static_cast<ThreadPool*>(pool)->Serve();
    return nullptr;
  };
  pthread_t thread = {};
  if (pthread_create(&thread, nullptr, serve, this) != 0) return false;
  threads_.push_back(thread);
  ++idle_;
  return true;
}

void ThreadPool::Run(Lane lane, const char* kind, Job work, Job done) {
  std::unique_lock<std::mutex> lock(mutex_);
  if (stopped_) return;
  lanes_[static_cast<size_t>(lane)].push_back({kind, std::move(work), std::move(done)});
  ++queued_;
  const bool wakes = turns_.size() < turns_max_ || watching_ == 0;
  lock.unlock();
  if (wakes) wake_.notify_one();
}

void ThreadPool::WakeIfUseful() {
  if (queued_ > 0 && (turns_.size() < turns_max_ || watching_ == 0)) wake_.notify_one();
}

bool ThreadPool::SliceIsOver() { return TurnOfThisThread().HasLasted(kSlice); }

bool ThreadPool::Pause(absl::FunctionRef<bool()> wanted) {
  const auto paused = std::make_shared<Paused>();
  paused->turn = &TurnOfThisThread();
  std::unique_lock<std::mutex> lock(mutex_);
  if (stopped_) return false;
  paused_.insert(paused.get());
  std::erase(turns_, paused->turn);
  WakeIfUseful();
  lock.unlock();
  loop_->Post("worker.pause", [this, paused, wanted] {
    if (paused->abandoned) return;
    const std::lock_guard<std::mutex> held(mutex_);
    if (stopped_) return;
    paused->wanted = wanted();
    Requeue(*paused);
  });
  lock.lock();
  paused->wake.wait(lock, [&] { return paused->resumed || stopped_; });
  paused_.erase(paused.get());
  paused->abandoned = true;
  return paused->wanted && !stopped_;
}

// A job that is not wanted only has to end. Without an idle thread, nobody would pass a turn on.
void ThreadPool::Requeue(Paused& paused) {
  if (!paused.wanted || idle_ == 0 || (queued_ == 0 && turns_.size() < turns_max_)) {
    return Resume(paused);
  }
  lanes_[kPausedLane].emplace_back().paused = &paused;
  ++queued_;
  WakeIfUseful();
}

void ThreadPool::Resume(Paused& paused) {
  BeginTurn(*paused.turn);
  paused.resumed = true;
  paused.wake.notify_one();
}

void ThreadPool::BeginTurn(Turn& turn) {
  turn.began = std::chrono::steady_clock::now();
  turns_.push_back(&turn);
}

bool ThreadPool::HasFreeTurn() {
  if (turns_.size() < turns_max_) return true;
  std::erase_if(turns_,
                [](const Turn* turn) { return turn->of_statement && turn->HasLasted(kOverdue); });
  return turns_.size() < turns_max_;
}

bool ThreadPool::Take(bool had_job, Queued* job) {
  Turn& turn = TurnOfThisThread();
  std::unique_lock<std::mutex> lock(mutex_);
  std::erase(turns_, &turn);
  if (had_job) ++idle_;
  size_t lane = kPausedLane;
  while (lane == kPausedLane) {
    wake_.wait(lock, [this] { return stopped_ || queued_ > 0; });
    if (stopped_) return false;
    if (!HasFreeTurn()) {
      ++watching_;
      wake_.wait_for(lock, std::chrono::nanoseconds(kOverdue.nanoseconds() / 2));
      --watching_;
      continue;
    }
    while (lanes_[next_lane_ % lanes_.size()].empty()) ++next_lane_;
    lane = next_lane_++ % lanes_.size();
    *job = std::move(lanes_[lane].front());
    lanes_[lane].pop_front();
    --queued_;
    if (lane == kPausedLane) Resume(*job->paused);
  }
  turn.of_statement = lane == static_cast<size_t>(Lane::kStatement);
  BeginTurn(turn);
  // One thread stays idle, to use or pass on the turn of a job that pauses or is overdue.
  if (--idle_ == 0 && !AddThread()) {
    queued_ -= lanes_[kPausedLane].size();
    for (const Queued& one : std::exchange(lanes_[kPausedLane], {})) Resume(*one.paused);
  }
  WakeIfUseful();
  return true;
}

void ThreadPool::Serve() {
  (void)pthread_setname_np(pthread_self(), "graphdb-worker");
  UseBackgroundPriority();
  Queued job;
  for (bool had_job = false; Take(had_job, &job); had_job = true) {
    job.work();
    const char* const kind = job.kind;
    loop_->Post(kind, [finished = std::exchange(job, {})]() mutable { finished.done(); });
  }
}

void ThreadPool::Stop() {
  Lanes dropped;
  std::vector<pthread_t> threads;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    stopped_ = true;
    dropped.swap(lanes_);
    threads.swap(threads_);
    queued_ = 0;
    turns_.clear();
    for (Paused* const paused : paused_) paused->wake.notify_one();
  }
  wake_.notify_all();
  for (const pthread_t thread : threads) (void)pthread_join(thread, nullptr);
}

size_t ThreadPool::queued() const {
  const std::lock_guard<std::mutex> lock(mutex_);
  return queued_;
}

}  // namespace graphdb::prod
