#include "core/cluster/statement/parallel_tasks.h"

#include <algorithm>
#include <deque>
#include <utility>

namespace graphdb::cluster::statement {
namespace {

// A second job for each thread hides the trip through the event loop. More would only lengthen the
// queue that other statements wait in.
constexpr size_t kJobsPerThread = 2;

struct TaskQueue {
  const Statement& statement;
  std::deque<cypher::ParallelTask*> waiting;
  absl::Status status;
};

Task<bool> Serve(env::Workers& workers, TaskQueue& queue) {
  while (queue.status.ok() && !queue.waiting.empty()) {
    cypher::ParallelTask* const task = queue.waiting.front();
    queue.waiting.pop_front();
    Completion<bool> step = env::OnWorker(&workers, env::Workers::Lane::kStatement,
                                          "statement.task", [task] { return task->Step(); });
    // The tasks take turns, so that they end at about the same time.
    if (!co_await step) queue.waiting.push_back(task);
    queue.status.Update(task->AfterStep());
    queue.status.Update(queue.statement.stopped());
  }
  co_return true;
}

}  // namespace

Task<absl::Status> RunTasks(env::Workers& workers, const Statement& statement,
                            std::vector<cypher::ParallelTask*> tasks) {
  TaskQueue queue{statement, {tasks.begin(), tasks.end()}, statement.stopped()};
  std::vector<Completion<bool>> ends(std::min(tasks.size(), kJobsPerThread * workers.threads()));
  for (const Completion<bool>& end : ends) {
    Spawn(Serve(workers, queue), [ended = end](bool) mutable { ended.Resolve(true); });
  }
  for (Completion<bool>& end : ends) co_await end;
  co_return queue.status;
}

}  // namespace graphdb::cluster::statement
