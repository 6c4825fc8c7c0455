// LabelFilter: APOC's notation for the nodes of a traversal, such as "+A|-B|>C|/D:E".
//
// Value type; thread-safe.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/cypher/value/datum.h"

namespace graphdb::cypher::library {

// What a node means to a path, by its sign in a filter.
enum class NodeRole : char { kAllowed = '+', kDenied = '-', kEnd = '>', kLast = '/' };

class LabelFilter {
 public:
  // A name without a sign is allowed. A:B needs both labels, \: is a colon in a label, and *
  // matches every node.
  explicit LabelFilter(absl::string_view text);

  bool Names(NodeRole role) const { return roles_.contains(role); }
  // `labels` are the strings of one node.
  bool Matches(NodeRole role, const DatumList& labels) const;

 private:
  // Alternatives, each of which is the labels that a node must have.
  std::map<NodeRole, std::vector<std::vector<std::string>>> roles_;
};

}  // namespace graphdb::cypher::library
