// ReadScope: the parts of a graph that a statement reads, or that an image of the read cache holds.
// The ids and labels of all nodes belong to every scope.
//
// A scope does not select labels. With an image for each label, a traversal would have to translate
// the numbers of nodes between images.
//
// Plain values; thread-safe.
#pragma once

#include <algorithm>
#include <iterator>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace graphdb::graph {

struct NameSet {
  static NameSet All() { return {true, {}}; }

  bool empty() const { return !all && names.empty(); }
  bool Has(absl::string_view name) const {
    return all || std::binary_search(names.begin(), names.end(), name);
  }
  bool Covers(const NameSet& other) const {
    return all || (!other.all && std::ranges::includes(names, other.names));
  }
  void Add(const std::string& name) {
    if (!Has(name)) names.insert(std::ranges::lower_bound(names, name), name);
  }
  void Add(const NameSet& other) {
    if (other.all) *this = All();
    for (const std::string& name : other.names) Add(name);
  }
  NameSet Within(const NameSet& other) const {
    if (all) return other;
    NameSet both;
    std::ranges::copy_if(names, std::back_inserter(both.names),
                         [&other](const std::string& name) { return other.Has(name); });
    return both;
  }

  bool all = false;
  std::vector<std::string> names = {};  // sorted; empty if it has all
};

struct ReadScope {
  static ReadScope All() { return {NameSet::All(), NameSet::All(), true}; }

  bool has_relationships() const { return !types.empty(); }
  bool Covers(const ReadScope& other) const {
    return keys.Covers(other.keys) && types.Covers(other.types) &&
           (relationship_properties || !other.relationship_properties);
  }
  void Add(const ReadScope& other) {
    keys.Add(other.keys);
    types.Add(other.types);
    relationship_properties = relationship_properties || other.relationship_properties;
  }
  ReadScope Within(const ReadScope& other) const {
    ReadScope both{keys.Within(other.keys), types.Within(other.types)};
    both.relationship_properties =
        both.has_relationships() && relationship_properties && other.relationship_properties;
    return both;
  }

  NameSet keys = {};  // of the properties of nodes
  NameSet types = {};
  bool relationship_properties = false;  // all of them, or none; false without relationships
};

}  // namespace graphdb::graph
