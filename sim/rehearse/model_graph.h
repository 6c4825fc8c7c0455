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
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/graph/element.h"
#include "proto/client.pb.h"

namespace graphdb::sim::rehearse {

// These use Cypher's notation.
std::string ValueText(const v1::Value& value);
std::string MapText(const v1::MapValue& map);
std::string RowText(const v1::Row& row);

class ModelGraph {
 public:
  struct Evaluation {
    v1::QueryRows rows;
    std::vector<std::string> changes;  // as UndoChanges describes them
  };

  // An unset element is deleted.
  void Put(ElementId id, std::optional<graph::Node> node);
  void Put(RelationshipId id, std::optional<graph::Relationship> relationship);
  // Changes are pending until one of these is called.
  void KeepChanges();
  // Describes each changed element, in sorted order. The ids of new elements are left out.
  std::vector<std::string> UndoChanges();

  // `variant` selects the order of scans and the ids of new elements. Requires that no changes are
  // pending. Returns ResourceExhausted if the statement needs too much work.
  absl::StatusOr<Evaluation> Evaluate(absl::string_view text, const v1::MapValue& parameters,
                                      uint64_t variant = 0);

 private:
  class Transaction;

  std::vector<std::string> DescribeChanges() const;

  std::map<ElementId, graph::Node> nodes_;
  std::map<RelationshipId, graph::Relationship> relationships_;
  std::map<ElementId, std::set<RelationshipId>> incident_;
  std::map<ElementId, std::optional<graph::Node>> nodes_before_;
  std::map<RelationshipId, std::optional<graph::Relationship>> relationships_before_;
};

}  // namespace graphdb::sim::rehearse
