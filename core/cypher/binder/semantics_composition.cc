// The parts of NEXT, WHEN and braces that depend on the names in scope. The parser has done the
// rest (parser/parser_composition.cc).
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/cypher/binder/semantics_internal.h"

namespace graphdb::cypher {
namespace {

// Puts UNWIND rows AS row WITH row[0] AS a, row[1] AS b before the clauses of `part`.
void PrependUnwinding(const std::vector<std::string>& names, SingleQuery& part) {
  const uint32_t begin = part.clauses.front().begin;
  // As in Neo4j, a UNION in braces that is itself such a part runs for each row.
  auto* const nested = std::get_if<SubqueryClause>(&part.clauses.front().body);
  if (nested != nullptr && nested->role == SubqueryClause::Role::kAllRows) {
    nested->role = SubqueryClause::Role::kEachRow;
  }
  UnwindClause unwind;
  unwind.list = MakeExpr(ExprKind::kVariable, begin, std::string(kRowsVariable));
  unwind.variable = HiddenName("row");
  ProjectionClause with = ImpliedWith(/*star=*/false);
  for (const std::string& name : names) {
    ExprPtr cell = MakeExpr(ExprKind::kIndex, begin);
    cell->args.push_back(MakeExpr(ExprKind::kVariable, begin, unwind.variable));
    cell->args.push_back(MakeLiteral(Datum::Integer(std::ssize(with.items)), begin));
    AddItem(std::move(cell), name, with);
  }
  part.clauses.insert(part.clauses.begin(), Clause{begin, std::move(with)});
  part.clauses.insert(part.clauses.begin(), Clause{begin, std::move(unwind)});
}

}  // namespace

ProjectionClause SplitOffRows(SubqueryClause& call, const Scope& scope) {
  const uint32_t begin = call.query->begin;
  ExprPtr row = MakeExpr(ExprKind::kList, begin);
  std::vector<std::string> names;
  for (const Symbol& symbol : scope) {
    if (symbol.pinned || absl::StartsWith(symbol.name, kHiddenPrefix)) continue;
    names.push_back(symbol.name);
    row->args.push_back(MakeExpr(ExprKind::kVariable, begin, symbol.name));
  }
  for (SingleQuery& part : call.query->parts) PrependUnwinding(names, part);
  call.role = SubqueryClause::Role::kEachRow;
  ExprPtr rows = MakeExpr(ExprKind::kFunction, begin, "collect");
  rows->args.push_back(std::move(row));
  ProjectionClause with = ImpliedWith(/*star=*/false);
  AddItem(std::move(rows), std::string(kRowsVariable), with);
  return with;
}

std::string ResultVariable(const Query& query, size_t column) {
  return HiddenName(absl::StrCat("column ", column, " of ", query.number));
}

void ForwardColumns(const Query& query, ProjectionClause& projection) {
  for (size_t i = 0; i < query.columns.size(); ++i) {
    AddItem(MakeExpr(ExprKind::kVariable, query.begin, ResultVariable(query, i)), query.columns[i],
            projection);
  }
}

}  // namespace graphdb::cypher
