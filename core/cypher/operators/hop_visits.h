// HopVisits: tells the statement's Visits which adjacency lists one hop reads (rule R3).
//
// One thread at a time.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "core/cypher/operators/image_hop.h"
#include "core/cypher/runtime/execution.h"

namespace graphdb::cypher {

class HopVisits {
 public:
  // What the hop reads beside the lists.
  struct Reads {
    bool ends = false;        // the labels of the nodes that they lead to
    bool properties = false;  // of their relationships
  };

  HopVisits(ExecutionContext& context, graph::Direction direction,
            const std::vector<std::string>& types, Reads reads);

  // The lists of `from`, or with `to` only their relationships that lead there.
  void Add(image::Number from, image::Number to = image::kNoNumber);
  // Likewise for each row. `to` may be empty. Rows without a first node are skipped.
  void AddRows(const std::vector<image::Number>& from, const std::vector<image::Number>& to = {});

 private:
  ExecutionContext& context_;
  const Reads reads_;
  size_t hop_ = 0;                 // in Visits
  std::optional<ImageHop> lists_;  // set if more than the lists is read
};

}  // namespace graphdb::cypher
