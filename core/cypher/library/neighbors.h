// Neighbors: the relationships that a traversal follows from each node, read for many nodes at once
// and kept until the call ends.
//
// One thread at a time.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/cypher/library/procedure_call.h"
#include "core/cypher/library/relationship_filter.h"

namespace graphdb::cypher::library {

class Neighbors {
 public:
  struct Step {
    Datum relationship;
    Datum node;
    Datum labels;  // of the node
  };

  Neighbors(ProcedureCall& call, RelationshipFilter filter)
      : call_(call), filter_(std::move(filter)) {}

  bool Has(const Datum& node) const { return steps_.contains(IdOf(node)); }
  // Reads those of `nodes` that it does not have yet.
  Task<absl::Status> Read(DatumList nodes);
  // Requires Has(node). They are in the order of the relationships' ids.
  const std::vector<Step>& Of(const Datum& node) const { return steps_.at(IdOf(node)); }

  static ElementId IdOf(const Datum& node) { return node.node()->node.id; }

 private:
  ProcedureCall& call_;
  const RelationshipFilter filter_;
  std::map<ElementId, std::vector<Step>> steps_;
};

// A path, as its last step and the path before that.
struct Branch {
  static constexpr size_t kNone = SIZE_MAX;

  size_t before = kNone;
  size_t length = 0;
  Neighbors::Step step;  // without a relationship at the start
};

Datum PathOf(const std::vector<Branch>& branches, size_t last);

}  // namespace graphdb::cypher::library
