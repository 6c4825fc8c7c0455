// CallPool: runs the blocking calls to a backup's target on threads of its own.
//
// Invariant: a target that hangs, such as a lost network file system, delays neither the node nor
// its shutdown. Its calls fail after a time limit, and the threads that wait for it are abandoned.
//
// For the loop's thread, or for the one thread of a program without a loop.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "core/env/object_store.h"
#include "core/env/scheduler.h"

namespace graphdb::backup {

class CallPool {
 public:
  struct Outcome {
    absl::Status status;
    std::string bytes = {};
    env::ObjectPage page = {};
  };
  using Work = absl::AnyInvocable<Outcome()>;  // must own all that it uses
  using Done = absl::AnyInvocable<void(Outcome)>;

  // `loop` accepts Post from any thread. If it is null, only Pump delivers outcomes.
  explicit CallPool(env::Scheduler* loop);
  ~CallPool();
  CallPool(const CallPool&) = delete;
  CallPool& operator=(const CallPool&) = delete;

  void Run(Work work, Done done);
  // Waits for a pending call and delivers its outcome.
  void Pump();
  // Drops the pending calls, and waits briefly for the threads.
  void Stop();
  std::shared_ptr<const std::atomic<bool>> stopping() const;

 private:
  struct Shared;
  struct Pending {
    Done done;
    env::TimerId deadline;
  };

  static void Serve(const std::shared_ptr<Shared>& shared);
  void Deliver(uint64_t call, Outcome outcome);
  void GiveUp(uint64_t call);

  env::Scheduler* const loop_;
  const std::shared_ptr<Shared> shared_;
  std::map<uint64_t, Pending> pending_;
  uint64_t calls_ = 0;
};

}  // namespace graphdb::backup
