// RelationshipFilter: APOC's notation for types and directions, such as "KNOWS>|<LIKES|NEAR". A
// direction alone allows every type, and an empty filter allows everything.
//
// Value type; thread-safe.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "core/graph/element.h"

namespace graphdb::cypher::library {

class RelationshipFilter {
 public:
  explicit RelationshipFilter(absl::string_view text);

  bool Allows(const graph::Relationship& relationship, ElementId from) const;
  // What follows the variable in a pattern for one direction, such as ":A|B". Unset if nothing is
  // allowed in that direction.
  std::optional<std::string> Types(bool outgoing) const;

 private:
  // The empty name stands for every type.
  std::set<std::string> outgoing_;
  std::set<std::string> incoming_;
};

}  // namespace graphdb::cypher::library
