// PathExpander: the traversal behind apoc.path, with its filters, orders and kinds of uniqueness.
// It finds its paths only as they are asked for.
//
// One thread at a time.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

#include "core/cypher/library/neighbors.h"

namespace graphdb::cypher::library {

class PathExpander {
 public:
  // Receives the path that ends with branches[last].
  using Take = std::function<absl::Status(const std::vector<Branch>& branches, size_t last)>;

  // `start` is as NodesOf takes it, and `config` is that of apoc.path.expandConfig.
  static txn::AsyncOr<std::unique_ptr<PathExpander>> Begin(ProcedureCall& call, Datum start,
                                                           Datum config);
  virtual ~PathExpander() = default;

  // Gives `take` the next few paths, or none. False if there are no more after these.
  virtual txn::AsyncOr<bool> Advance(Take take) = 0;
};

}  // namespace graphdb::cypher::library
