#include "core/cluster/statement/parallel_tasks.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <utility>

namespace graphdb::cluster::statement {
namespace {

// A second job for each thread hides the trip through the event loop. More would only lengthen the
// queue that other statements wait in.
constexpr size_t kJobsPerThread = 2;

struct TaskQueue {
  Statement& statement;
  std::deque<cypher::ParallelTask*> waiting;
  absl::Status status;
};

Task<void> Serve(TaskQueue& queue) {
  while (queue.status.ok() && !queue.waiting.empty()) {
    cypher::ParallelTask* const task = queue.waiting.front();
    queue.waiting.pop_front();
    const auto is_done = std::make_shared<bool>(false);
    Completion<bool> step;
    queue.statement.RunJob(
        "statement.task", [task, is_done] { *is_done = task->Step(); },
        [step, is_done]() mutable { step.Resolve(*is_done); });
    if (!co_await step) {
      queue.statement.NoteHeavy();
      // The tasks take turns, so that they end at about the same time.
      queue.waiting.push_back(task);
    }
    queue.status.Update(task->AfterStep());
    queue.status.Update(queue.statement.stopped());
  }
}

}  // namespace

Task<absl::Status> RunTasks(Statement& statement, std::vector<cypher::ParallelTask*> tasks) {
  TaskQueue queue{statement, {tasks.begin(), tasks.end()}, statement.stopped()};
  const size_t jobs_max = kJobsPerThread * statement.workers()->threads();
  std::vector<Completion<void>> ends(std::min(tasks.size(), jobs_max));
  for (const Completion<void>& end : ends) {
    Spawn(Serve(queue), [ended = end]() mutable { ended.Resolve(); });
  }
  for (Completion<void>& end : ends) co_await end;
  co_return queue.status;
}

}  // namespace graphdb::cluster::statement
