// Recognizes a statement that finds one node by equalities and then changes only that node.
//
// Pure function; thread-safe.
#pragma once

#include <optional>

#include "core/cypher/api/named_node.h"
#include "core/cypher/parser/ast.h"

namespace graphdb::cypher {

// `statement` has not been analyzed yet. The result ignores patterns inside expressions.
std::optional<NamedNode> NodeOfPointWrite(const Statement& statement);

}  // namespace graphdb::cypher
