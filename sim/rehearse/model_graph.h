// ModelGraph: a graph in memory on which statements run one at a time, with a plan that uses only
// scans and expansions. It shares the parser and the expression evaluator with the database, but no
// index, cache, shard or transaction code.
//
// Invariants:
//   1. Evaluate leaves the graph unchanged.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/cluster/api/statement_listener.h"
#include "core/graph/element.h"
#include "core/graph/schema.h"
#include "proto/client.pb.h"
#include "sim/rehearse/element_change.h"

namespace graphdb::sim::rehearse {

struct ModelStatement {
  const v1::QueryRequest* query = nullptr;
  cluster::StatementStart inputs = {};
};

class ModelGraph {
 public:
  struct Evaluation {
    std::vector<v1::QueryRows> rows;  // of each statement
    Changes changes;
    uint64_t properties_set = 0;  // also to the value that they had
  };

  // The definitions only name the searches. No constraint is enforced.
  explicit ModelGraph(std::vector<graph::IndexDefinition> definitions = {})
      : definitions_(std::move(definitions)) {}

  const std::vector<graph::IndexDefinition>& definitions() const { return definitions_; }
  // Null removes the property. Returns the former value. The change is not pending.
  graph::Value ExchangeProperty(ElementRef element, const std::string& key, graph::Value value);

  // An unset element is deleted.
  void Put(ElementId id, std::optional<graph::Node> node);
  void Put(RelationshipId id, std::optional<graph::Relationship> relationship);
  // Changes are pending until one of these is called.
  void KeepChanges();
  Changes UndoChanges();

  // Runs one transaction. `variant` selects the order of scans, the ids of new elements and the
  // time that passes meanwhile. Requires that no changes are pending. Returns ResourceExhausted if
  // the statements need too much work.
  absl::StatusOr<Evaluation> Evaluate(const std::vector<ModelStatement>& statements,
                                      uint64_t variant = 0);
  absl::StatusOr<Evaluation> Evaluate(const std::string& text);

 private:
  class Transaction;

  std::vector<graph::IndexDefinition> definitions_;
  std::map<std::string, std::set<ElementId>> labeled_;
  std::map<ElementId, graph::Node> nodes_;
  std::map<RelationshipId, graph::Relationship> relationships_;
  std::map<ElementId, std::set<RelationshipId>> incident_;
  std::map<ElementId, std::optional<graph::Node>> nodes_before_;
  std::map<RelationshipId, std::optional<graph::Relationship>> relationships_before_;
};

}  // namespace graphdb::sim::rehearse
