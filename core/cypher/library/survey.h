// What the procedures that describe the graph find out about it.
//
// One thread at a time.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "core/cypher/library/procedure_call.h"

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
// For each property, or once with nulls if there is none: `head`, the name, the types, whether all
// elements have it, and `with_counts` how many have it and how many there are.
std::vector<DatumList> PropertyRows(const DatumList& head, const Shape& shape, bool with_counts);

// Some nodes of each label, and their outgoing relationships.
struct Sample {
  using Link = std::tuple<std::string, std::string, std::string>;  // label, type, label

  Counts labels;  // of all nodes
  std::map<std::string, Shape> nodes;
  std::map<std::string, Shape> relationships;
  std::map<Link, uint64_t> links;
};

// `config` is the argument of a procedure in apoc.meta.
txn::AsyncOr<Sample> ReadSample(ProcedureCall& call, const Datum& config);

}  // namespace graphdb::cypher::library
