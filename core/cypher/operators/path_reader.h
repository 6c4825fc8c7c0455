// PathReader: runs the inner plans of a PathSearchNode. They find the arcs of PathGraphs, and test
// whole paths. It reads for many states, and for the graphs of many rows, in one batch.
//
// One thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/cypher/operators/path_graph.h"

namespace graphdb::cypher {

class PathReader {
 public:
  PathReader(ExecutionContext& context, const PathSearchNode& plan)
      : context_(context), plan_(plan) {}

  // Takes one step in each graph. A graph that then has more than `bytes_max` may lack arcs.
  Task<absl::Status> Advance(std::vector<PathGraph*> graphs, size_t bytes_max);
  Task<absl::Status> Advance(PathGraph& graph) { return Advance({&graph}, SIZE_MAX); }
  // Keeps the rows that satisfy the conditions on whole paths.
  Task<absl::Status> Check(Batch& rows);

 private:
  struct Request {
    PathGraph* graph = nullptr;
    uint32_t state = 0;
  };
  // What one child is asked.
  struct Errand {
    size_t child = 0;
    int from_slot = 0;
    int to_slot = 0;
    const PathSearchNode::Leg* leg = nullptr;  // null for a joint
    std::vector<Request> requests = {};
  };

  Errand ErrandFor(const PathGraph::Step& step, uint32_t leg) const;
  Task<absl::Status> Run(const Errand& errand, absl::Span<const Request> requests,
                         size_t bytes_max);
  absl::Status Report(const Errand& errand, absl::Span<const Request> requests, Columns& found,
                      size_t bytes_max);

  ExecutionContext& context_;
  const PathSearchNode& plan_;
};

}  // namespace graphdb::cypher
