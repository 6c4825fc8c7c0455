#include "prod/env/thread_pool.h"

#include <chrono>
#include <optional>
#include <utility>

#include "core/base/check.h"
#include "prod/env/thread_priority.h"

namespace graphdb::prod {
namespace {

constexpr auto kStatementLane = static_cast<size_t>(env::Workers::Lane::kStatement);

}  // namespace

struct ThreadPool::Turn {
  Duration Elapsed() const {
    return Duration::Nanoseconds((std::chrono::steady_clock::now() - began).count());
  }
  bool HasLasted(Duration time) const { return Elapsed() >= time; }

  std::chrono::steady_clock::time_point began;
  bool of_statement = false;
  Owner owner = 0;
  EventLoop* loop = nullptr;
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
  Submit(lane, {0, kind, std::move(work), std::move(done), loop_});
}

void ThreadPool::RunFor(Owner owner, const char* kind, Job work, Job done) {
  Submit(Lane::kStatement, {owner, kind, std::move(work), std::move(done), loop_});
}

void ThreadPool::SetPriorities(Priorities priorities) {
  const std::lock_guard<std::mutex> lock(mutex_);
  shares_.Set(std::move(priorities));
  for (const size_t lane : {kDeferredLane, kPreferredLane, kPausedLane, kStatementLane}) {
    for (Queued& job : std::exchange(lanes_[lane], {})) {
      lanes_[LaneOfStatement(job)].push_back(std::move(job));
    }
  }
}

size_t ThreadPool::LaneOfStatement(const Queued& job) const {
  const env::WorkerShares::Priority priority = shares_.Of(job.owner);
  if (priority == env::WorkerShares::kPreferred) return kPreferredLane;
  if (priority == env::WorkerShares::kDeferred) return kDeferredLane;
  return job.paused != nullptr ? kPausedLane : kStatementLane;
}

// The first lanes take turns. The other priorities use the turns of the statements' lane.
size_t ThreadPool::NextLane() {
  const std::optional<env::WorkerShares::Priority> priority =
      shares_.Next({!lanes_[kPreferredLane].empty(),
                    !lanes_[kStatementLane].empty() || !lanes_[kPausedLane].empty(),
                    !lanes_[kDeferredLane].empty()});
  while (true) {
    size_t lane = next_lane_++ % (kPausedLane + 1);
    if (lane == kStatementLane || lane == kPausedLane) {
      if (priority == env::WorkerShares::kPreferred) lane = kPreferredLane;
      if (priority == env::WorkerShares::kDeferred) lane = kDeferredLane;
    }
    if (!lanes_[lane].empty()) return lane;
  }
}

void ThreadPool::Submit(Lane lane, Queued job) {
  std::unique_lock<std::mutex> lock(mutex_);
  if (stopped_) return;
  const size_t index = lane == Lane::kStatement ? LaneOfStatement(job) : static_cast<size_t>(lane);
  lanes_[index].push_back(std::move(job));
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
  EndTurn(*paused->turn);
  WakeIfUseful();
  lock.unlock();
  paused->turn->loop->Post("worker.pause", [this, paused, wanted] {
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
  Queued job;
  job.owner = paused.turn->owner;
  job.paused = &paused;
  lanes_[LaneOfStatement(job)].push_back(std::move(job));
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

void ThreadPool::EndTurn(const Turn& turn) {
  std::erase(turns_, &turn);
  if (turn.of_statement) shares_.Charge(shares_.Of(turn.owner), turn.Elapsed());
}

void ThreadPool::ResumeAllQueued() {
  for (std::deque<Queued>& lane : lanes_) {
    for (const Queued& job : lane) {
      if (job.paused != nullptr) Resume(*job.paused);
    }
    queued_ -= std::erase_if(lane, [](const Queued& job) { return job.paused != nullptr; });
  }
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
  if (had_job) {
    EndTurn(turn);
    ++idle_;
  }
  size_t lane = 0;
  while (true) {
    wake_.wait(lock, [this] { return stopped_ || queued_ > 0; });
    if (stopped_) return false;
    if (!HasFreeTurn()) {
      ++watching_;
      wake_.wait_for(lock, std::chrono::nanoseconds(kOverdue.nanoseconds() / 2));
      --watching_;
      continue;
    }
    lane = NextLane();
    *job = std::move(lanes_[lane].front());
    lanes_[lane].pop_front();
    --queued_;
    if (job->paused == nullptr) break;
    Resume(*job->paused);
  }
  turn.of_statement = lane == kStatementLane || lane > kPausedLane;
  turn.owner = job->owner;
  turn.loop = job->loop;
  BeginTurn(turn);
  // One thread stays idle, to use or pass on the turn of a job that pauses or is overdue.
  if (--idle_ == 0 && !AddThread()) ResumeAllQueued();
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
    EventLoop* const loop = job.loop;
    loop->Post(kind, [finished = std::exchange(job, {})]() mutable { finished.done(); });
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
