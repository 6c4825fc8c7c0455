// Match modes (REPEATABLE ELEMENTS) and path modes (ACYCLIC). A hop of variable length that is not
// a plain trail becomes a repeated pattern, whose operator knows the modes.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/parser/parser_internal.h"
#include "core/cypher/value/error.h"

// NOLINTBEGIN(misc-no-recursion): the depth of an expression is limited.
namespace graphdb::cypher {
namespace {

// -[r*1..3]-> becomes (()-[r]->()){1,3}.
void MakeRepeated(RelationshipPattern& hop) {
  if (!hop.variable_length || hop.repeated != nullptr) return;
  hop.repeated = std::make_unique<RepeatedPattern>();
  PathPattern& path = hop.repeated->path;
  path.begin = hop.begin;
  path.nodes.resize(2);
  for (NodePattern& node : path.nodes) node.begin = hop.begin;
  RelationshipPattern& one = path.relationships.emplace_back();
  one.begin = hop.begin;
  one.variable = std::exchange(hop.variable, {});
  one.direction = hop.direction;
  one.types = hop.types;
  one.properties = std::move(hop.properties);
  one.where = std::move(hop.where);
}

// Whether a term of the condition is an allReduce() over the variable.
bool ReducesOver(const Expr* condition, const std::string& variable) {
  if (condition == nullptr) return false;
  if (condition->kind == ExprKind::kAnd) {
    return std::ranges::any_of(
        condition->args, [&](const ExprPtr& term) { return ReducesOver(term.get(), variable); });
  }
  const Expr* const list = ListOfAllReduce(*condition);
  return list != nullptr && list->kind == ExprKind::kVariable && list->name == variable;
}

absl::Status AllowRepeats(PathPattern& path) {
  if (path.shortest != Shortest::kNo ||
      path.written_mode.value_or(PathMode::kWalk) != PathMode::kWalk) {
    return SyntaxError(
        "UnexpectedSyntax", path.begin,
        "REPEATABLE ELEMENTS cannot be combined with TRAIL, ACYCLIC or shortestPath");
  }
  for (RelationshipPattern& hop : path.relationships) {
    if (hop.variable_length && !hop.max.has_value()) {
      return SyntaxError("InvalidRelationshipPattern", hop.begin,
                         "with REPEATABLE ELEMENTS, a quantifier needs an upper bound");
    }
    hop.mode = PathMode::kWalk;
    MakeRepeated(hop);
    if (hop.repeated != nullptr) GRAPHDB_RETURN_IF_ERROR(AllowRepeats(hop.repeated->path));
  }
  return absl::OkStatus();
}

// Gives `variable` a hidden name unless it has one.
ExprPtr ReferenceTo(std::string& variable, absl::string_view what, uint32_t begin) {
  if (variable.empty()) variable = HiddenName(absl::StrCat(what, " at ", begin));
  return MakeExpr(ExprKind::kVariable, begin, variable);
}

}  // namespace

bool Parser::AtMatchMode() const {
  return (AtWord("REPEATABLE") && AtWord("ELEMENT ELEMENTS", 1)) ||
         (AtWord("DIFFERENT") && AtWord("RELATIONSHIP RELATIONSHIPS", 1));
}

bool Parser::ParseMatchMode() {
  if (!AtMatchMode()) return false;
  const bool repeatable = AtWord("REPEATABLE");
  at_ += 2;
  if (Peek(1).kind != TokenKind::kEqual) TryWord("BINDINGS");
  return repeatable;
}

bool Parser::AtPathMode() const {
  return AtWord("WALK TRAIL ACYCLIC") && Peek(1).kind != TokenKind::kEqual;
}

void Parser::ParsePathMode(PathPattern& path) {
  if (TryWord("WALK")) {
    path.written_mode = PathMode::kWalk;
  } else if (TryWord("TRAIL")) {
    path.written_mode = PathMode::kTrail;
  } else if (TryWord("ACYCLIC")) {
    path.written_mode = PathMode::kAcyclic;
  }
  TryWord("PATH PATHS");
}

// Without REPEATABLE ELEMENTS, a WALK is a trail too.
absl::Status Parser::ApplyModes(MatchClause& match, bool repeatable) {
  for (PathPattern& path : match.paths) {
    if (repeatable) GRAPHDB_RETURN_IF_ERROR(AllowRepeats(path));
    if (path.written_mode == PathMode::kAcyclic) GRAPHDB_RETURN_IF_ERROR(RequireAcyclic(path));
    if (path.selector.has_value() || path.shortest != Shortest::kNo) continue;
    for (RelationshipPattern& hop : path.relationships) {
      if (ReducesOver(match.where.get(), hop.variable)) MakeRepeated(hop);
    }
  }
  return absl::OkStatus();
}

// A condition on the whole path decides. The rest only lets a search give up earlier.
absl::Status Parser::RequireAcyclic(PathPattern& path) {
  for (RelationshipPattern& hop : path.relationships) {
    hop.mode = PathMode::kAcyclic;
    if (!path.selector.has_value()) MakeRepeated(hop);
  }
  const auto require = [&](absl::string_view text, ExprPtr first, ExprPtr second) -> absl::Status {
    std::vector<ExprPtr> parts;
    parts.push_back(std::move(first));
    parts.push_back(std::move(second));
    GRAPHDB_ASSIGN_OR_RETURN(ExprPtr condition, Fill(text, path.begin, std::move(parts)));
    return AddCondition(std::move(condition), path.where);
  };
  const auto is_never_empty = [](const RelationshipPattern& hop) { return hop.min != 0; };
  if (std::ranges::any_of(path.relationships, is_never_empty)) {
    GRAPHDB_RETURN_IF_ERROR(require("$0 <> $1",
                                    ReferenceTo(path.nodes.front().variable, "start", path.begin),
                                    ReferenceTo(path.nodes.back().variable, "end", path.begin)));
  }
  const ExprPtr whole = ReferenceTo(path.variable, "path", path.begin);
  return require("size(coll.distinct(nodes($0))) = length($1) + 1", Clone(*whole), Clone(*whole));
}

}  // namespace graphdb::cypher
// NOLINTEND(misc-no-recursion)
