#include "prod/backup/call_pool.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>

#include "prod/env/thread_priority.h"

namespace graphdb::backup {
namespace {

constexpr size_t kThreadsMax = 6;
constexpr Duration kCallLimit = Duration::Seconds(600);
constexpr auto kStopWithin = std::chrono::milliseconds(1500);

}  // namespace

struct CallPool::Shared {
  std::atomic<bool> stopping{false};
  std::mutex mutex;  // guards the rest
  std::condition_variable changed;
  std::map<uint64_t, Work> queued;
  std::map<uint64_t, Outcome> finished;
  size_t threads = 0;
  size_t busy = 0;
  absl::AnyInvocable<void()> on_finished;  // not called after Stop
};

CallPool::CallPool(env::Scheduler* loop) : loop_(loop), shared_(std::make_shared<Shared>()) {
  if (loop_ == nullptr) return;
  shared_->on_finished = [this] { loop_->Post("backup.call_done", [this] { Pump(); }); };
}

CallPool::~CallPool() { Stop(); }

std::shared_ptr<const std::atomic<bool>> CallPool::stopping() const {
  return {shared_, &shared_->stopping};
}

void CallPool::Run(Work work, Done done) {
  const uint64_t call = ++calls_;
  Pending& pending = pending_[call];
  pending.done = std::move(done);
  if (loop_ != nullptr)
    pending.deadline = loop_->After(kCallLimit, "backup.call_late", [this, call] { GiveUp(call); });
  const std::lock_guard<std::mutex> lock(shared_->mutex);
  if (shared_->stopping) return;
  shared_->queued.emplace(call, std::move(work));
  if (shared_->threads < std::min(kThreadsMax, shared_->busy + shared_->queued.size())) {
    std::thread(Serve, shared_).detach();
    ++shared_->threads;
  }
  shared_->changed.notify_all();
}

void CallPool::Serve(const std::shared_ptr<Shared>& shared) {
  prod::UseBackgroundPriority();
  std::unique_lock<std::mutex> lock(shared->mutex);
  for (;;) {  // until Stop
    shared->changed.wait(lock, [&] { return shared->stopping || !shared->queued.empty(); });
    if (shared->stopping) break;
    auto call = shared->queued.extract(shared->queued.begin());
    ++shared->busy;
    lock.unlock();
    Outcome outcome = std::exchange(call.mapped(), nullptr)();
    lock.lock();
    --shared->busy;
    if (shared->stopping) break;
    shared->finished.emplace(call.key(), std::move(outcome));
    if (shared->on_finished != nullptr) shared->on_finished();
    shared->changed.notify_all();
  }
  --shared->threads;
  shared->changed.notify_all();
}

void CallPool::Pump() {
  std::unique_lock<std::mutex> lock(shared_->mutex);
  shared_->changed.wait(lock, [this] { return !shared_->finished.empty(); });
  auto call = shared_->finished.extract(shared_->finished.begin());
  lock.unlock();
  Deliver(call.key(), std::move(call.mapped()));
}

void CallPool::Deliver(uint64_t call, Outcome outcome) {
  auto pending = pending_.extract(call);
  if (pending.empty()) return;
  if (loop_ != nullptr) loop_->Cancel(pending.mapped().deadline);
  pending.mapped().done(std::move(outcome));
}

void CallPool::GiveUp(uint64_t call) {
  {
    const std::lock_guard<std::mutex> lock(shared_->mutex);
    shared_->queued.erase(call);
  }
  Deliver(call, {absl::UnavailableError("the target has not answered for 10 minutes")});
}

void CallPool::Stop() {
  pending_.clear();
  std::unique_lock<std::mutex> lock(shared_->mutex);
  if (shared_->stopping.exchange(true)) return;
  shared_->queued.clear();
  shared_->changed.notify_all();
  shared_->changed.wait_for(lock, kStopWithin, [this] { return shared_->threads == 0; });
}

}  // namespace graphdb::backup
