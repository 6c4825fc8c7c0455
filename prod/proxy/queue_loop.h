// QueueLoop: env::Scheduler on a gRPC completion queue. Its thread reads requests, runs the proxy's
// core and writes the answers, so a request never passes from one thread to another.
//
// Invariants:
//   1. Callbacks and tags run one at a time, on the thread in Run.
//
// Post may be called on any thread. The other methods belong to the loop's thread.
#pragma once

#include <map>

#include "core/env/scheduler.h"

namespace grpc {
class CompletionQueue;
}  // namespace grpc

namespace graphdb::prod {

class QueueLoop : public env::Scheduler {
 public:
  // Every tag on `queue` must be a QueueTag.
  explicit QueueLoop(grpc::CompletionQueue* queue) : queue_(queue) {}

  env::TimerId After(Duration delay, const char* kind, Callback callback) override;
  void Cancel(env::TimerId timer) override;
  void Post(const char* kind, Callback callback) override;

  // Runs events until Stop. Pending events stay on the queue, so the process should end next.
  void Run();
  void Stop() { stopped_ = true; }

 private:
  grpc::CompletionQueue* const queue_;
  std::map<env::TimerId, Callback> timers_;
  env::TimerId next_timer_{1};
  bool stopped_ = false;
};

}  // namespace graphdb::prod
