// NetworkThreads: does the work of a gRPC completion queue beside the event loop
// (docs/adr/0108-network-threads.md). One thread polls, and thereby reads, decrypts and parses what
// arrives. One thread for each lane starts operations, and thereby encrypts and writes.
//
// Invariants:
//   1. Tags run only in RunTags and in the destructor, in the order in which the queue yields them.
//   2. The jobs of a lane run one at a time, in the order in which they were added.
//
// Private to prod/rpc. The loop's thread only, except for Wake.
#pragma once

#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/env/time.h"
#include "prod/env/job_thread.h"
#include "prod/rpc/queue_tag.h"

namespace grpc {
class CompletionQueue;
}  // namespace grpc

namespace graphdb::prod {

class NetworkThreads {
 public:
  explicit NetworkThreads(grpc::CompletionQueue* queue);
  // Drops the jobs that have not begun, shuts the queue down, and fails the tags that are left.
  ~NetworkThreads();
  NetworkThreads(const NetworkThreads&) = delete;
  NetworkThreads& operator=(const NetworkThreads&) = delete;

  void Add(NetworkLane lane, JobThread::Job job);
  // Waits for a tag or for Wake, at most for `wait`. Then it calls `awake` and runs the tags.
  void RunTags(std::optional<Duration> wait, absl::FunctionRef<void()> awake);
  void Wake();

 private:
  struct Completion {
    QueueTag* tag;
    bool ok;
  };

  void Receive();

  grpc::CompletionQueue* const queue_;
  std::optional<JobThread> clients_{std::in_place};
  std::optional<JobThread> peers_{std::in_place};

  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<Completion> completed_;  // guarded by mutex_
  bool woken_ = false;                 // guarded by mutex_
  std::thread receiver_;               // last: it uses the others
};

}  // namespace graphdb::prod
