// ScopeFinder: collects the property keys and relationship types that a statement names, while it
// is analyzed. The read cache loads those first.
//
// Invariant: the types include every type that a pattern can match. The keys are only a forecast,
// because a statement reads from the shards what an image lacks of a node.
//
// Not synchronized.
#pragma once

#include <string>
#include <vector>

#include "core/cypher/parser/ast.h"
#include "core/graph/read_scope.h"

namespace graphdb::cypher {

class ScopeFinder {
 public:
  // Called before the operands of `expr` are checked.
  void NoteExpression(const Expr& expr);
  // `expr` only passes a value on, as an item of WITH does.
  void NotePassed(const Expr& expr);
  // `variable` is known to hold a node, a path or a list of those.
  void NoteNodes(const Expr& variable);
  void NoteProperties(const Expr& map);  // of a pattern
  void NoteRelationship(const RelationshipPattern& relationship);

  // Without `relationship_properties`, which the plan decides.
  const graph::ReadScope& scope() const { return scope_; }

 private:
  void AddKey(const std::string& key);

  graph::ReadScope scope_;
  std::vector<const Expr*> harmless_;  // variables of which no unnamed property is read
};

}  // namespace graphdb::cypher
