// Advisor: collects what the text of a statement alone says about its likely mistakes.
//
// Invariant: it keeps at most kGraphNamesMax names, each once.
//
// One thread at a time.
#pragma once

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "core/cypher/api/advice.h"
#include "core/cypher/parser/ast.h"
#include "core/cypher/value/static_type.h"

namespace graphdb::cypher {

class Advisor {
 public:
  Advisor(absl::string_view text, Advice* advice) : text_(text), advice_(*advice) {}

  void NoteMatch(const MatchClause& match);
  void NotePath(const PathPattern& path);
  // For a property access or a test of labels, whose first operand has the type `owner`.
  void NoteAccess(const Expr& access, const StaticType& owner);
  // Keeps the first of each code.
  void Add(Notification notification);

 private:
  void NoteName(GraphName::Kind kind, const std::string& name, uint32_t from);
  void NoteLabelTest(GraphName::Kind kind, const Expr& test);
  void NoteKeys(const Expr* properties);

  const absl::string_view text_;
  Advice& advice_;
};

}  // namespace graphdb::cypher
