#include "prod/rpc/network_threads.h"

#include <grpcpp/completion_queue.h>
#include <pthread.h>

#include <chrono>
#include <utility>

namespace graphdb::prod {

NetworkThreads::NetworkThreads(grpc::CompletionQueue* queue)
    : queue_(queue), receiver_([this] { Receive(); }) {
  clients_->Add([] { pthread_setname_np(pthread_self(), "graphdb-clients"); });
  peers_->Add([] { pthread_setname_np(pthread_self(), "graphdb-peers"); });
}

NetworkThreads::~NetworkThreads() {
  // No operation may start on a queue that has been shut down.
  clients_.reset();
  peers_.reset();
  queue_->Shutdown();
  receiver_.join();
  for (const Completion& completion : completed_) completion.tag->Done(false);
}

void NetworkThreads::Add(NetworkLane lane, JobThread::Job job) {
  std::optional<JobThread>& thread = lane == NetworkLane::kClients ? clients_ : peers_;
  if (thread.has_value()) thread->Add(std::move(job));
}

void NetworkThreads::Receive() {
  pthread_setname_np(pthread_self(), "graphdb-receive");
  void* tag = nullptr;
  bool ok = false;
  while (queue_->Next(&tag, &ok)) {
    {
      const std::lock_guard<std::mutex> lock(mutex_);
      completed_.push_back({static_cast<QueueTag*>(tag), ok});
    }
    changed_.notify_one();
  }
}

void NetworkThreads::RunTags(std::optional<Duration> wait, absl::FunctionRef<void()> awake) {
  std::vector<Completion> completed;
  {
    std::unique_lock<std::mutex> lock(mutex_);
    const auto has_work = [this] { return woken_ || !completed_.empty(); };
    if (!wait.has_value()) {
      changed_.wait(lock, has_work);
    } else if (*wait > Duration()) {
      changed_.wait_for(lock, std::chrono::nanoseconds(wait->nanoseconds()), has_work);
    }
    woken_ = false;
    completed.swap(completed_);
  }
  awake();
  for (const Completion& completion : completed) completion.tag->Done(completion.ok);
}

void NetworkThreads::Wake() {
  const std::lock_guard<std::mutex> lock(mutex_);
  woken_ = true;
  changed_.notify_one();
}

}  // namespace graphdb::prod
