// Queries that are made of queries: UNION, braces, WHEN and NEXT. Only UNION remains in the syntax
// tree. The others become sequences of clauses, with subqueries where the rows branch.
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/parser/parser_internal.h"
#include "core/cypher/value/error.h"

// NOLINTBEGIN(misc-no-recursion): NestingGuard limits the depth.
namespace graphdb::cypher {
namespace {

using Role = SubqueryClause::Role;

// The most clauses that a step of NEXT or a branch of WHEN adds to those that are written.
constexpr uint32_t kImpliedClauses = 5;

// Adds CALL (*) { query } and a RETURN of its columns.
void AppendSubquery(Query query, Role role, SingleQuery& to) {
  const uint32_t begin = query.begin;
  SubqueryClause call;
  call.role = role;
  call.has_scope = call.imports_all = true;
  call.query = std::make_unique<Query>(std::move(query));
  to.clauses.push_back({begin, std::move(call)});
  ProjectionClause result = ImpliedWith(/*star=*/false);
  result.is_return = true;
  to.clauses.push_back({begin, std::move(result)});
}

void AppendQuery(Query query, SingleQuery& to) {
  if (query.parts.size() > 1) return AppendSubquery(std::move(query), Role::kAllRows, to);
  for (Clause& clause : query.parts[0].clauses) to.clauses.push_back(std::move(clause));
}

// Turns the end of `steps` into a WITH. A step without a result leaves one row without variables.
absl::Status HandOver(SingleQuery& steps) {
  const uint32_t begin = steps.clauses.back().begin;
  auto* const last = std::get_if<ProjectionClause>(&steps.clauses.back().body);
  if (last != nullptr && last->is_return) {
    const bool finishes =
        last->origin == ProjectionClause::Origin::kWritten && !last->star && last->items.empty();
    for (const ReturnItem& item : last->items) {
      if (item.has_alias || item.expr->kind == ExprKind::kMapProjection) continue;
      return SyntaxError("NoExpressionAlias", item.begin,
                         "an expression before NEXT needs a name: add AS and a variable");
    }
    last->is_return = false;
    last->origin = ProjectionClause::Origin::kImplied;
    if (!finishes) return absl::OkStatus();
  }
  ProjectionClause one_row = ImpliedWith(/*star=*/false);
  AddItem(MakeExpr(ExprKind::kCountStar, begin), HiddenName("rows"), one_row);
  steps.clauses.push_back({begin, std::move(one_row)});
  return absl::OkStatus();
}

// WITH * WHERE chosen = number CALL (*) { body }. The subquery keeps an aggregation in `body` from
// giving a row when another branch is chosen.
SingleQuery BranchOf(Query body, const std::string& chosen, int64_t number) {
  ProjectionClause guard = ImpliedWith(/*star=*/true);
  guard.where = MakeExpr(ExprKind::kComparison, body.begin);
  guard.where->ops = {Op::kEqual};
  guard.where->args.push_back(MakeExpr(ExprKind::kVariable, body.begin, chosen));
  guard.where->args.push_back(MakeLiteral(Datum::Integer(number), body.begin));
  SingleQuery branch;
  branch.clauses.push_back({body.begin, std::move(guard)});
  AppendSubquery(std::move(body), Role::kEachRow, branch);
  return branch;
}

}  // namespace

absl::StatusOr<Query> Parser::ParseQuery() {
  NestingGuard guard(*this);
  GRAPHDB_RETURN_IF_ERROR(guard.Check());
  GRAPHDB_ASSIGN_OR_RETURN(Query first, AtKeyword(Keyword::kWhen) ? ParseWhen() : ParseUnion());
  return ParseNext(std::move(first));
}

absl::StatusOr<Query> Parser::ParseNext(Query first) {
  if (!AtWord("NEXT")) return first;
  Query query;
  query.begin = first.begin;
  SingleQuery& steps = query.parts.emplace_back();
  AppendQuery(std::move(first), steps);
  const bool outer = std::exchange(in_subquery_, false);
  while (TryWord("NEXT")) {
    GRAPHDB_RETURN_IF_ERROR(CountClauses(kImpliedClauses));
    GRAPHDB_RETURN_IF_ERROR(HandOver(steps));
    GRAPHDB_ASSIGN_OR_RETURN(Query step, AtKeyword(Keyword::kWhen) ? ParseWhen() : ParseUnion());
    AppendQuery(std::move(step), steps);
  }
  in_subquery_ = outer;
  return query;
}

absl::StatusOr<Query> Parser::ParseUnion() {
  Query query;
  query.begin = Peek().begin;
  std::optional<bool> all;
  while (true) {
    GRAPHDB_ASSIGN_OR_RETURN(query.parts.emplace_back(), ParseUnionPart());
    const uint32_t at = Peek().begin;
    if (!TryKeyword(Keyword::kUnion)) break;
    const bool this_all = TryKeyword(Keyword::kAll);
    if (!this_all) TryKeyword(Keyword::kDistinct);
    if (all.has_value() && *all != this_all) {
      return SyntaxError("InvalidClauseComposition", at, "UNION and UNION ALL can't be mixed");
    }
    all = this_all;
  }
  query.union_all = all.value_or(false);
  return query;
}

absl::StatusOr<SingleQuery> Parser::ParseUnionPart() {
  if (AtWord("USE") && Peek(2).kind == TokenKind::kLeftBrace)
    GRAPHDB_RETURN_IF_ERROR(SkipUse(*this));
  if (!TryTake(TokenKind::kLeftBrace)) return ParseSingleQuery();
  GRAPHDB_RETURN_IF_ERROR(CountClauses(kImpliedClauses));
  const bool outer = std::exchange(in_subquery_, false);
  GRAPHDB_ASSIGN_OR_RETURN(Query inner, ParseQuery());
  in_subquery_ = outer;
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightBrace, "'}'"));
  SingleQuery part;
  AppendQuery(std::move(inner), part);
  return part;
}

// The branch is chosen before any runs, because a branch may change what the conditions read:
//
//   WITH *, CASE WHEN a THEN 0 WHEN b THEN 1 END AS chosen
//   CALL (*) { branch 0 UNION ALL branch 1 }
absl::StatusOr<Query> Parser::ParseWhen() {
  NestingGuard guard(*this);
  GRAPHDB_RETURN_IF_ERROR(guard.Check());
  Query branches;
  branches.begin = Peek().begin;
  branches.union_all = branches.conditional = true;
  const std::string chosen = HiddenName(absl::StrCat("branch at ", branches.begin));
  ExprPtr choice = NewExpr(ExprKind::kCase, branches.begin);
  const bool outer = std::exchange(in_subquery_, false);
  while (!choice->has_else && AtWord("WHEN ELSE")) {
    GRAPHDB_RETURN_IF_ERROR(CountClauses(kImpliedClauses));
    choice->has_else = Take().keyword == Keyword::kElse;
    if (!choice->has_else) {
      // Unlike CASE, AND requires a boolean.
      ExprPtr test = NewExpr(ExprKind::kAnd, Peek().begin);
      GRAPHDB_ASSIGN_OR_RETURN(test->args.emplace_back(), ParseExpression());
      test->args.push_back(MakeLiteral(Datum::Boolean(true), test->begin));
      GRAPHDB_ASSIGN_OR_RETURN(choice->args.emplace_back(), Finish(std::move(test)));
      GRAPHDB_RETURN_IF_ERROR(ExpectKeyword(Keyword::kThen, "THEN"));
    }
    const int64_t number = std::ssize(branches.parts);
    Query body;
    body.begin = Peek().begin;
    choice->args.push_back(MakeLiteral(Datum::Integer(number), body.begin));
    GRAPHDB_ASSIGN_OR_RETURN(body.parts.emplace_back(), ParseUnionPart());
    branches.parts.push_back(BranchOf(std::move(body), chosen, number));
  }
  in_subquery_ = outer;
  if (AtKeyword(Keyword::kUnion)) return Unexpected("braces around a UNION or a WHEN");
  ProjectionClause with = ImpliedWith(/*star=*/true);
  GRAPHDB_ASSIGN_OR_RETURN(choice, Finish(std::move(choice)));
  AddItem(std::move(choice), chosen, with);
  Query query;
  query.begin = branches.begin;
  query.parts.emplace_back().clauses.push_back({query.begin, std::move(with)});
  AppendSubquery(std::move(branches), Role::kEachRow, query.parts[0]);
  return query;
}

}  // namespace graphdb::cypher
// NOLINTEND(misc-no-recursion)
