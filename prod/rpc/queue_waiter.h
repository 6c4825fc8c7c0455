// QueueWaiter: waits on a gRPC completion queue for a loop that must not do so itself.
//
// gRPC has one set of sockets for the whole process, and any thread that waits on a queue reads and
// parses for all of them. That would give the node's loop a share of the clients' traffic.
//
// Invariant: tags run only in RunTags and in the destructor, in the order of the queue.
//
// Private to prod/rpc. The loop's thread only.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "prod/rpc/queue_tag.h"

namespace grpc {
class CompletionQueue;
}  // namespace grpc

namespace graphdb::prod {

class QueueWaiter {
 public:
  // `wake` is called on the waiter's thread when there are tags to run.
  QueueWaiter(grpc::CompletionQueue* queue, std::function<void()> wake);
  // Shuts the queue down, and fails the tags that are left.
  ~QueueWaiter();
  QueueWaiter(const QueueWaiter&) = delete;
  QueueWaiter& operator=(const QueueWaiter&) = delete;

  void RunTags();

 private:
  void Wait();

  grpc::CompletionQueue* const queue_;
  const std::function<void()> wake_;
  std::mutex mutex_;
  std::vector<std::pair<QueueTag*, bool>> completed_;  // guarded by mutex_
  std::atomic<bool> has_completed_ = false;
  std::thread thread_;  // last, because it uses the others
};

}  // namespace graphdb::prod
