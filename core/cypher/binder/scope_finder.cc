#include "core/cypher/binder/scope_finder.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/match.h"
#include "core/base/mutant.h"

namespace graphdb::cypher {
namespace {

// A statement with more keys or types is taken to read all of them.
constexpr size_t kScopeNamesMax = 64;
// Only the latest variables are still to be checked.
constexpr size_t kHarmlessMax = 16;

bool IgnoresProperties(const Expr& expr) {
  if (expr.kind == ExprKind::kFunction) {
    const auto is_called = [&](const char* name) {
      return absl::EqualsIgnoreCase(expr.name, name);
    };
    return std::ranges::any_of(
        std::initializer_list<const char*>{"count", "elementId", "id", "labels", "length", "size"},
        is_called);
  }
  return expr.kind == ExprKind::kHasLabels || expr.kind == ExprKind::kComparison ||
         expr.kind == ExprKind::kIsNull || expr.kind == ExprKind::kIsNotNull;
}

void AddUpToLimit(const std::string& name, graph::NameSet* set) {
  set->Add(name);
  if (set->names.size() > kScopeNamesMax) *set = graph::NameSet::All();
}

}  // namespace

void ScopeFinder::AddKey(const std::string& key) { AddUpToLimit(key, &scope_.keys); }

void ScopeFinder::NoteExpression(const Expr& expr) {
  if (expr.kind == ExprKind::kProperty) AddKey(expr.name);
  if (expr.kind != ExprKind::kProperty && !IgnoresProperties(expr)) return;
  for (const ExprPtr& operand : expr.args) NotePassed(*operand);
}

void ScopeFinder::NotePassed(const Expr& expr) {
  if (expr.kind != ExprKind::kVariable) return;
  if (harmless_.size() == kHarmlessMax) harmless_.erase(harmless_.begin());
  harmless_.push_back(&expr);
}

void ScopeFinder::NoteNodes(const Expr& variable) {
  if (std::erase(harmless_, &variable) == 0) scope_.keys = graph::NameSet::All();
}

void ScopeFinder::NoteProperties(const Expr& map) {
  for (const std::string& key : map.names) AddKey(key);
}

// A repeated pattern has relationships of its own.
void ScopeFinder::NoteRelationship(const RelationshipPattern& relationship) {
  if (relationship.repeated != nullptr) return;
  if ((relationship.types.empty() || relationship.dynamic_type != nullptr) &&
      !GRAPHDB_MUTANT("rule-R3.any-type")) {
    scope_.types = graph::NameSet::All();
  }
  for (const std::string& type : relationship.types) AddUpToLimit(type, &scope_.types);
}

}  // namespace graphdb::cypher
