// NaiveSchema: the indexes and uniqueness constraints that one client has asked for, and what it
// knows about each.
//
// Invariants:
//   1. A name is used once, so a late copy of a request cannot touch a newer definition.
//   2. A definition whose creation had an unknown outcome stays in doubt, even after a drop,
//      because the request may still arrive.
//   3. A constraint that is in doubt may refuse a write, but need not.
//
// Plain values; thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/model/naive_graph.h"

namespace graphdb::sim {

struct NaiveIndex {
  std::string name;
  std::string label;  // empty: all nodes
  std::vector<std::string> properties;
  bool unique = false;
};

// Whether two nodes that the index covers have equivalent values.
bool HasDuplicates(const NaiveIndex& index, const NaiveGraph& graph);

class NaiveSchema {
 public:
  enum class State : uint8_t { kMaybeCreated, kExists, kMaybeDropped };
  struct Entry {
    NaiveIndex index;
    State state = State::kMaybeCreated;
  };

  // A command changes the state when it is sent, and again if its outcome becomes known.
  void BeginCreate(const NaiveIndex& index);
  void Created(const std::string& name);
  void NotCreated(const std::string& name);
  void BeginDrop(const std::string& name);
  void Dropped(const std::string& name);

  // Whether an existing definition may make the creation of `index` redundant.
  bool MayCover(const NaiveIndex& index) const;
  // Whether a write that results in `graph` has to be refused, and whether it may be.
  bool MustRefuse(const NaiveGraph& graph) const;
  bool MayRefuse(const NaiveGraph& graph) const;

  // By name, without those that are known not to exist.
  const std::map<std::string, Entry>& entries() const { return entries_; }
  uint64_t names_used() const { return names_used_; }
  // False until a creation has succeeded: the cluster may be at a version without indexes.
  bool supported() const { return supported_; }

 private:
  std::map<std::string, Entry> entries_;
  uint64_t names_used_ = 0;
  bool supported_ = false;
};

}  // namespace graphdb::sim
