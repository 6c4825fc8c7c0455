#include "prod/rpc/queue_loop.h"

#include <grpcpp/alarm.h>
#include <grpcpp/completion_queue.h>
#include <grpcpp/server_builder.h>

#include <atomic>
#include <chrono>
#include <mutex>
#include <thread>
#include <utility>

#include "prod/rpc/queue_waiter.h"

namespace graphdb::prod {
namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr int kTagsPerPollMax = 1024;
// gRPC reads one socket in each call, and may report nothing although others are ready. After a
// long event many are, and one of them may hold a heartbeat.
constexpr std::chrono::milliseconds kLongGap{5};
constexpr int kEmptyCallsAfterGap = 16;
constexpr Duration kShutdownPoll = Duration::Milliseconds(1);

gpr_timespec DeadlineOf(std::optional<Duration> wait) {
  if (!wait.has_value()) return gpr_inf_future(GPR_CLOCK_MONOTONIC);
  if (*wait <= Duration()) return gpr_inf_past(GPR_CLOCK_MONOTONIC);
  return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                      gpr_time_from_nanos(wait->nanoseconds(), GPR_TIMESPAN));
}

// Ends the wait for the queue. Any thread.
class Waker final : public QueueTag {
 public:
  void Ring(grpc::CompletionQueue* queue) {
    if (ringing_.exchange(true)) return;
    const std::lock_guard<std::mutex> lock(mutex_);
    if (!closed_) alarm_.Set(queue, DeadlineOf(Duration()), static_cast<QueueTag*>(this));
  }
  void Done(bool) override { ringing_.store(false); }
  void Close() {
    const std::lock_guard<std::mutex> lock(mutex_);
    closed_ = true;
  }

 private:
  std::atomic<bool> ringing_{false};
  std::mutex mutex_;
  bool closed_ = false;  // guarded by mutex_
  grpc::Alarm alarm_;    // guarded by mutex_
};

// Passes through the queue behind the completions that are already on it.
class QueueFence final : public QueueTag {
 public:
  explicit QueueFence(EventLoop::Callback passed) : passed_(std::move(passed)) {}

  // The fence owns itself from here on.
  void Enter(grpc::CompletionQueue* queue) {
    alarm_.Set(queue, DeadlineOf(Duration()), static_cast<QueueTag*>(this));
  }
  void Done(bool) override {
    const std::unique_ptr<QueueFence> self(this);
    passed_();
  }

 private:
  EventLoop::Callback passed_;
  grpc::Alarm alarm_;
};

}  // namespace

struct QueueLoop::Impl {
  grpc::ServerBuilder builder;
  const std::unique_ptr<grpc::ServerCompletionQueue> queue = builder.AddCompletionQueue();
  Waker waker;
  SteadyClock::time_point polled;
  std::unique_ptr<LoopSockets> sockets;
  std::atomic<bool> sockets_ready = false;
  std::optional<QueueWaiter> waiter;  // with Waits::kOutsideGrpc
};

QueueLoop::QueueLoop(env::Clock* clock, Waits waits)
    : EventLoop(clock), impl_(std::make_unique<Impl>()) {
  if (waits == Waits::kOutsideGrpc) {
    impl_->sockets = LoopSockets::Standalone();
    impl_->waiter.emplace(queue(), [this] { sockets()->Interrupt(); });
    return;
  }
  impl_->sockets = LoopSockets::Attach([this] { RunTags(Duration()); },
                                       [this] {
                                         impl_->sockets_ready = true;
                                         impl_->waker.Ring(impl_->queue.get());
                                       });
}

QueueLoop::~QueueLoop() {
  DropAll();
  if (impl_->waiter.has_value()) {
    impl_->waiter.reset();
    impl_->sockets.reset();
    return;
  }
  impl_->waker.Close();
  impl_->queue->Shutdown();
  void* tag = nullptr;
  bool ok = false;
  while (impl_->queue->Next(&tag, &ok)) static_cast<QueueTag*>(tag)->Done(false);
  impl_->sockets.reset();
}

grpc::ServerCompletionQueue* QueueLoop::queue() { return impl_->queue.get(); }
grpc::ServerBuilder* QueueLoop::builder() { return &impl_->builder; }
LoopSockets* QueueLoop::sockets() { return impl_->sockets.get(); }

void QueueLoop::AfterCompletions(const char* kind, Callback callback) {
  auto fence = std::make_unique<QueueFence>(
      [this, kind, callback = std::move(callback)]() mutable { Post(kind, std::move(callback)); });
  fence.release()->Enter(queue());
}

void QueueLoop::Wake() {
  // Poll does not wait after a handler has run.
  if (sockets() != nullptr && sockets()->IsRunningHandler()) return;
  impl_->waiter.has_value() ? sockets()->Interrupt() : impl_->waker.Ring(queue());
}

// An event may have completed an operation on a socket at once, for which no wake-up comes.
void QueueLoop::Poll(std::optional<Duration> wait) {
  if (sockets() != nullptr && sockets()->RunReady()) {
    NoteAwake();
    wait = Duration();
  }
  if (impl_->waiter.has_value()) return PollOutsideGrpc(wait);
  RunTags(wait);
  if (impl_->sockets_ready.exchange(false)) sockets()->RunReady();
}

void QueueLoop::PollOutsideGrpc(std::optional<Duration> wait) {
  if (wait != Duration()) {
    sockets()->Wait(wait);
    NoteAwake();
    sockets()->RunReady();
  }
  impl_->waiter->RunTags();
}

void QueueLoop::RunTags(std::optional<Duration> wait) {
  int empty_calls = SteadyClock::now() - impl_->polled > kLongGap ? kEmptyCallsAfterGap : 1;
  for (int tags = 0; tags < kTagsPerPollMax && empty_calls > 0; wait = Duration()) {
    void* tag = nullptr;
    bool ok = false;
    const auto outcome = impl_->queue->AsyncNext(&tag, &ok, DeadlineOf(wait));
    if (wait != Duration()) NoteAwake();
    if (outcome != grpc::CompletionQueue::GOT_EVENT) {
      --empty_calls;
      continue;
    }
    ++tags;
    static_cast<QueueTag*>(tag)->Done(ok);
  }
  impl_->polled = SteadyClock::now();
}

void QueueLoop::RunTagsUntil(absl::FunctionRef<bool()> done) {
  while (!done()) {
    if (!impl_->waiter.has_value()) {
      RunTags(kShutdownPoll);
      continue;
    }
    std::this_thread::sleep_for(std::chrono::nanoseconds(kShutdownPoll.nanoseconds()));
    impl_->waiter->RunTags();
  }
}

}  // namespace graphdb::prod
