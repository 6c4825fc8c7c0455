// RunQuery: one statement against a MemoryGraph, from text to committed rows.
//
// Tests only; one thread.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cypher/api/query.h"
#include "core/cypher/testing/memory_graph.h"
#include "core/storage/image/graph_image.h"

namespace graphdb::cypher {

struct QueryResult {
  std::vector<std::string> columns;
  std::vector<DatumList> rows;
  QuerySummary summary;
  CallCounts calls;
  std::string plan_on_image = {};  // empty if the statement has not used the image
};

// Each takes the place of a method of ExecutionHost, if it is set. Each execution has copies.
struct HostHooks {
  std::function<Task<absl::Status>()> yield;
  std::function<absl::Status(uint64_t work)> interrupt;
  std::function<void(Notification)> notify;
  std::function<int64_t()> clock;
  std::function<Task<absl::Status>(std::vector<ParallelTask*>)> run_tasks;
  int64_t milliseconds_since_start = 0;
  size_t memory_budget = SIZE_MAX;  // what HoldMemory grants
};

struct RunOptions {
  PrepareOptions prepare;
  ExecuteOptions execute;
  HostHooks host;
  DatumMap parameters;
  image::ImageRef image;  // of the graph; if set, a statement that may use it does
  std::shared_ptr<const graph::GraphStatistics> statistics;  // if set, in place of the image's
};

// Commits where the statement wrote; on an error the graph is as before. Unless the options
// name a catalog, a graph with indexes is planned with its own, and any other without statistics.
absl::StatusOr<QueryResult> RunQuery(MemoryGraph& graph, absl::string_view text,
                                     const RunOptions& options = {});

// Ends each statement with the detail `stopped` once its expressions have done so much work.
void StopAfterWork(uint64_t work, RunOptions* options);

// Makes a statement run its tasks in an order that `seed` determines, in the shortest steps.
// `tasks_run` counts them.
void RunTasksInTurn(uint64_t seed, int* tasks_run, RunOptions* options);

// Fixed-width text of a result, as the scenario files hold it.
std::string ToTable(const QueryResult& result);

}  // namespace graphdb::cypher
