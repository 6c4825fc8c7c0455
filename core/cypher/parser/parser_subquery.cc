// CALL { }, subquery expressions, FOREACH and LOAD CSV.
#include <memory>
#include <string>
#include <utility>

#include "core/base/status_macros.h"
#include "core/cypher/parser/lexer.h"
#include "core/cypher/parser/parser_internal.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {

absl::StatusOr<SubqueryClause> Parser::ParseCallSubquery(bool optional) {
  SubqueryClause call;
  call.optional = optional;
  if (TryTake(TokenKind::kLeftParen)) {
    call.has_scope = true;
    call.imports_all = TryTake(TokenKind::kStar);
    while (!call.imports_all && !At(TokenKind::kRightParen)) {
      if (!call.imports.empty()) GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kComma, "',' or ')'"));
      ExprPtr variable = NewExpr(ExprKind::kVariable, Peek().begin);
      GRAPHDB_ASSIGN_OR_RETURN(variable->name, TakeVariable());
      call.imports.push_back(std::move(variable));
    }
    GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "')'"));
  }
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kLeftBrace, "'{'"));
  const bool outer = std::exchange(in_subquery_, false);
  GRAPHDB_ASSIGN_OR_RETURN(Query query, ParseQuery());
  call.query = std::make_unique<Query>(std::move(query));
  in_subquery_ = outer;
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightBrace, "'}'"));
  if (TryKeyword(Keyword::kIn))
    GRAPHDB_RETURN_IF_ERROR(ParseInTransactions(call.batches.emplace()));
  return call;
}

// [[n] CONCURRENT] TRANSACTIONS, then in any order: OF n ROWS, ON ERROR ..., REPORT STATUS AS name.
absl::Status Parser::ParseInTransactions(InTransactions& batches) {
  if (!AtWord("TRANSACTIONS CONCURRENT")) {
    GRAPHDB_ASSIGN_OR_RETURN(batches.concurrency, ParseExpression());
  }
  batches.concurrent = TryWord("CONCURRENT");
  GRAPHDB_RETURN_IF_ERROR(ExpectWord("TRANSACTIONS"));
  for (;;) {  // each round takes a token or returns
    if (batches.rows == nullptr && TryWord("OF")) {
      GRAPHDB_ASSIGN_OR_RETURN(batches.rows, ParseExpression());
      if (!TryWord("ROW ROWS")) return Unexpected("ROWS");
    } else if (TryKeyword(Keyword::kOn)) {
      GRAPHDB_RETURN_IF_ERROR(ParseOnError(batches));
    } else if (batches.status.empty() && TryWord("REPORT")) {
      GRAPHDB_RETURN_IF_ERROR(ExpectWord("STATUS"));
      GRAPHDB_RETURN_IF_ERROR(ExpectKeyword(Keyword::kAs, "AS and a variable"));
      GRAPHDB_ASSIGN_OR_RETURN(batches.status, TakeVariable());
    } else {
      break;
    }
  }
  if (batches.status.empty() || batches.on_error != InTransactions::OnError::kFail) {
    return absl::OkStatus();
  }
  return SyntaxError("UnexpectedSyntax", PreviousEnd(),
                     "REPORT STATUS requires ON ERROR CONTINUE or ON ERROR BREAK");
}

// ERROR [RETRY [[FOR] n SECONDS] THEN] outcome. A batch always runs again after a transient error,
// so RETRY and its duration have no effect.
absl::Status Parser::ParseOnError(InTransactions& batches) {
  GRAPHDB_RETURN_IF_ERROR(ExpectWord("ERROR"));
  if (TryWord("RETRY")) {
    const bool is_clause = AtWord("FOR") && AtKeyword(Keyword::kIn, 2);
    if ((!is_clause && TryWord("FOR")) || (!At(TokenKind::kIdentifier) && !EndsOperand(0))) {
      GRAPHDB_ASSIGN_OR_RETURN(const ExprPtr seconds, ParseExpression());
      const Datum& value = seconds->literal;
      if (seconds->kind == ExprKind::kLiteral && !(value.is_number() && value.number() >= 0)) {
        return SyntaxError("InvalidArgumentType", seconds->begin,
                           "RETRY takes a number of seconds that is not negative");
      }
      if (!TryWord("SEC SECOND SECONDS")) return Unexpected("SECONDS");
    }
    if (!TryKeyword(Keyword::kThen)) return absl::OkStatus();
  }
  if (AtWord("CONTINUE")) batches.on_error = InTransactions::OnError::kContinue;
  if (AtWord("BREAK")) batches.on_error = InTransactions::OnError::kBreak;
  return TryWord("CONTINUE BREAK FAIL") ? absl::OkStatus() : Unexpected("CONTINUE, BREAK or FAIL");
}

absl::StatusOr<ForeachClause> Parser::ParseForeach() {
  NestingGuard guard(*this);
  GRAPHDB_RETURN_IF_ERROR(guard.Check());
  ForeachClause loop;
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kLeftParen, "'('"));
  GRAPHDB_ASSIGN_OR_RETURN(loop.variable, TakeVariable());
  GRAPHDB_RETURN_IF_ERROR(ExpectKeyword(Keyword::kIn, "IN"));
  GRAPHDB_ASSIGN_OR_RETURN(loop.list, ParseExpression(kAnyBar));
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kPipe, "'|'"));
  GRAPHDB_ASSIGN_OR_RETURN(SingleQuery body, ParseSingleQuery());
  for (const Clause& clause : body.clauses) {
    if (IsUpdate(clause)) continue;
    return SyntaxError("InvalidClauseComposition", clause.begin,
                       "FOREACH takes only CREATE, MERGE, SET, REMOVE, DELETE and FOREACH");
  }
  loop.body = std::make_unique<Query>();
  loop.body->parts.push_back(std::move(body));
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "')'"));
  return loop;
}

absl::StatusOr<LoadCsvClause> Parser::ParseLoadCsv() {
  LoadCsvClause load;
  GRAPHDB_RETURN_IF_ERROR(ExpectWord("CSV"));
  load.has_headers = TryKeyword(Keyword::kWith);
  if (load.has_headers) GRAPHDB_RETURN_IF_ERROR(ExpectWord("HEADERS"));
  GRAPHDB_RETURN_IF_ERROR(ExpectWord("FROM"));
  GRAPHDB_ASSIGN_OR_RETURN(load.url, ParseExpression());
  GRAPHDB_RETURN_IF_ERROR(ExpectKeyword(Keyword::kAs, "AS and a variable"));
  GRAPHDB_ASSIGN_OR_RETURN(load.variable, TakeVariable());
  if (!TryWord("FIELDTERMINATOR")) return load;
  if (!At(TokenKind::kString)) return Unexpected("a string");
  const Token& token = Take();
  GRAPHDB_ASSIGN_OR_RETURN(const std::string text, UnquoteString(TextOf(token), token.begin));
  if (text.size() != 1 || text.find_first_of(std::string("\"\r\n\0", 4)) == 0) {
    return SyntaxError("UnexpectedSyntax", token.begin,
                       "FIELDTERMINATOR must be one ASCII character other than a quotation mark or "
                       "a line break");
  }
  load.delimiter = text[0];
  return load;
}

// exists { pattern WHERE ... } or exists { a whole query }; count { } likewise.
Parser::ExprOr Parser::ParseSubquery(absl::string_view name) {
  DepthScope scope(*this);
  ExprPtr expr = NewExpr(ExprKind::kSubquery, Take().begin);
  expr->name = std::string(name);
  Take();  // {
  expr->subquery = std::make_unique<Query>();
  const bool outer = std::exchange(in_subquery_, true);
  if (At(TokenKind::kLeftParen) || AtSelector() || AtMatchMode() || AtPathMode() ||
      (AtVariable() && Peek(1).kind == TokenKind::kEqual)) {
    NestingGuard guard(*this);
    GRAPHDB_RETURN_IF_ERROR(guard.Check());
    Clause clause;
    clause.begin = Peek().begin;
    GRAPHDB_ASSIGN_OR_RETURN(clause.body, ParseMatch(false));
    expr->subquery->parts.emplace_back().clauses.push_back(std::move(clause));
  } else {
    GRAPHDB_ASSIGN_OR_RETURN(*expr->subquery, ParseQuery());
  }
  in_subquery_ = outer;
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightBrace, "'}'"));
  return Finish(std::move(expr), scope.deepest());
}

}  // namespace graphdb::cypher
