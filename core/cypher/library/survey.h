// What the procedures that describe the graph find out about it.
//
// One thread at a time.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/types/span.h"
#include "core/cypher/library/procedure_call.h"
#include "core/cypher/library/values.h"
#include "core/graph/schema.h"

namespace graphdb::cypher::library {

// The properties of some nodes or relationships.
struct Shape {
  struct Property {
    uint64_t elements = 0;
    std::set<std::string> apoc_types;    // such as INTEGER
    std::set<std::string> stored_types;  // such as Long
  };

  // `shape` is a value of graphdb.shape(), which `count` further elements have.
  void Add(const Datum& shape, uint64_t count);

  uint64_t elements = 0;
  std::map<std::string, Property> properties;
};

// By the labels of a node, or by the type of a relationship alone.
using ShapesByOwner = std::map<std::vector<std::string>, Shape>;
using Counts = std::map<std::string, uint64_t>;

// These read all nodes, or all relationships.
txn::AsyncOr<ShapesByOwner> ReadAllShapes(ProcedureCall& call, bool of_nodes);
txn::AsyncOr<Counts> CountByName(ProcedureCall& call, bool of_nodes);

// For example :`A`:`B`.
std::string TypeText(const std::vector<std::string>& owner);
// For each property, or once with nulls if there is none: `head`, the name, the types, and whether
// all elements have it.
std::vector<DatumList> PropertyRows(const DatumList& head, const Shape& shape);

// The indexes and constraints that are in force.
absl::Span<const graph::IndexDefinition> OnlineDefinitions(const ProcedureCall& call);

// The names that a config of apoc.meta includes and excludes.
class NameFilter {
 public:
  NameFilter(const DatumList& included, const DatumList& excluded)
      : included_(included), excluded_(excluded) {}

  bool Allows(const Datum& name) const {
    return !excluded_.Contains(name) && (included_.size() == 0 || included_.Contains(name));
  }
  bool allows_all() const { return included_.size() == 0 && excluded_.size() == 0; }

 private:
  ValueSet included_;
  ValueSet excluded_;
};

// The part of the graph that a procedure of apoc.meta is asked about.
struct SurveyScope {
  NameFilter labels;
  NameFilter types;
  int64_t nodes_max = 0;  // of each label
  Counts label_counts;    // of all nodes, for the labels that are allowed
};

// The first argument is the config.
txn::AsyncOr<SurveyScope> ReadScope(ProcedureCall& call);
// Runs `clauses` on a sample of the nodes `n` that have the label.
txn::AsyncOr<ProcedureCall::Table> QuerySample(ProcedureCall& call, const SurveyScope& scope,
                                               const std::string& label, absl::string_view clauses);
// The count in the last column.
inline uint64_t CountIn(const DatumList& row) {
  return static_cast<uint64_t>(row.back().integer());
}

}  // namespace graphdb::cypher::library
