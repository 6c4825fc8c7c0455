// NamedNode: how a statement identifies the only node that it matches or merges.
//
// Plain values.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/cypher/value/datum.h"

namespace graphdb::cypher {

struct NamedNode {
  struct Operand {
    std::string parameter;  // empty: it is `literal`
    Datum literal;
  };

  std::optional<Operand> id;  // an integer, or the string of elementId()
  std::vector<std::string> labels;
  std::vector<std::pair<std::string, Operand>> properties;  // that must have these values
};

}  // namespace graphdb::cypher
