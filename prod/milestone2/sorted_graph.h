// SortedGraph: takes converted elements in any order, sorts them on disk and writes them as a
// GraphDB snapshot in which every element has the commit timestamp 1.
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/base/hash128.h"
#include "core/graph/element.h"
#include "core/graph/schema.h"
#include "prod/milestone2/scratch_store.h"

namespace graphdb::milestone2 {

class SortedGraph {
 public:
  explicit SortedGraph(std::unique_ptr<ScratchStore> store) : store_(std::move(store)) {}

  absl::Status Add(const graph::Node& node);
  absl::Status Add(const graph::Relationship& relationship);

  // `id_bound` is the highest id that the source has handed out.
  absl::Status WriteSnapshot(const std::string& file, uint64_t id_bound,
                             const std::vector<graph::IndexDefinition>& indexes);

 private:
  const std::unique_ptr<ScratchStore> store_;
  Hash128 digest_;
  uint64_t elements_ = 0;
};

}  // namespace graphdb::milestone2
