#include "prod/rpc/queue_waiter.h"

#include <grpcpp/completion_queue.h>
#include <pthread.h>

namespace graphdb::prod {

QueueWaiter::QueueWaiter(grpc::CompletionQueue* queue, std::function<void()> wake)
    : queue_(queue), wake_(std::move(wake)), thread_([this] { Wait(); }) {}

QueueWaiter::~QueueWaiter() {
  queue_->Shutdown();
  thread_.join();
  for (const auto& [tag, ok] : completed_) tag->Done(false);
}

void QueueWaiter::Wait() {
  (void)pthread_setname_np(pthread_self(), "graphdb-receive");
  void* tag = nullptr;
  bool ok = false;
  while (queue_->Next(&tag, &ok)) {
    {
      const std::lock_guard<std::mutex> lock(mutex_);
      completed_.emplace_back(static_cast<QueueTag*>(tag), ok);
    }
    if (!has_completed_.exchange(true)) wake_();
  }
}

void QueueWaiter::RunTags() {
  if (!has_completed_.load() || !has_completed_.exchange(false)) return;
  std::vector<std::pair<QueueTag*, bool>> completed;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    completed.swap(completed_);
  }
  for (const auto& [tag, ok] : completed) tag->Done(ok);
}

}  // namespace graphdb::prod
