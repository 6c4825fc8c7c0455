// Workers: runs long computations away from the node's deterministic thread, so that they do not
// delay Raft. It is a thread pool in production and a seeded delay in the simulator.
//
//   auto count = co_await OnWorker(env.workers, Workers::Lane::kBackground, "scan.count",
//                                  [&snapshot] { return Count(*snapshot); });
//
// Contract:
//   1. `work` runs once, on any thread, and never inside Run. Afterwards `done` runs as an event on
//      the deterministic thread and sees everything that `work` wrote.
//   2. `work` may touch only immutable data, engine snapshots, and data that no other thread uses
//      until `done` runs. Of the ports it may call only those methods that say so.
//   3. Both callbacks are destroyed on the deterministic thread.
//   4. When the node ends, a running `work` finishes before the node is destroyed, or stays in
//      Pause for good. Callbacks that have not run are destroyed.
//
// Faults an implementation may show: any delay before `work` and before `done`, and any order among
// jobs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "core/env/task.h"

namespace graphdb::env {

class Workers {
 public:
  using Job = absl::AnyInvocable<void()>;
  // The lanes take turns, so that a queue of statements does not starve the reads they wait for.
  enum class Lane : uint8_t { kRead, kStatement, kBackground };
  static constexpr int kLaneCount = 3;
  // Identifies the statement that a job belongs to.
  using Owner = uint64_t;
  // Both lists are sorted. The jobs of all other statements have the normal priority.
  struct Priorities {
    std::vector<Owner> preferred;
    std::vector<Owner> deferred;

    friend bool operator==(const Priorities&, const Priorities&) = default;
  };

  virtual ~Workers() = default;

  // Called on the deterministic thread. `kind` names the job in traces and is a literal.
  virtual void Run(Lane lane, const char* kind, Job work, Job done) = 0;
  // As Run in Lane::kStatement, with the priority of `owner`.
  virtual void RunFor(Owner owner, const char* kind, Job work, Job done) = 0;
  // Called on the deterministic thread. It also applies to queued and paused jobs. The priorities
  // divide the time of Lane::kStatement as env::WorkerShares says.
  virtual void SetPriorities(Priorities priorities) = 0;
  // How many jobs may run at the same time.
  virtual size_t threads() const = 0;
  // Called inside `work`. Returns true once the job has used up its time slice.
  virtual bool SliceIsOver() = 0;
  // Called inside `work` of Lane::kStatement, by a job that cannot return in the middle of what it
  // does. Other jobs get its turn, and `wanted` runs as an event on the deterministic thread, where
  // it may use the job's data but must not call Run. The job then continues with a new time slice.
  // Returns what `wanted` has returned. If the node ends first, it returns false or never.
  virtual bool Pause(absl::FunctionRef<bool()> wanted) = 0;
  // Atomically adds to the node's count of reserved memory and returns the sum. Any thread.
  virtual int64_t AddReservedBytes(int64_t bytes) = 0;
};

// Resolves to compute(), on the deterministic thread. Without workers it is computed at once.
template <typename Compute, typename T = std::invoke_result_t<Compute&>>
Completion<T> OnWorker(Workers* workers, Workers::Lane lane, const char* kind, Compute compute) {
  Completion<T> completion;
  if (workers == nullptr) {
    completion.Resolve(compute());
    return completion;
  }
  auto result = std::make_shared<std::optional<T>>();
  workers->Run(
      lane, kind, [result, compute = std::move(compute)]() mutable { result->emplace(compute()); },
      [result, completion]() mutable { completion.Resolve(*std::move(*result)); });
  return completion;
}

}  // namespace graphdb::env
