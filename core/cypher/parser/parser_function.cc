// Calls of functions, including those with a syntax of their own and those that the parser replaces
// by an expression.
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/parser/lexer.h"
#include "core/cypher/parser/parser_internal.h"
#include "core/cypher/value/error.h"

// NOLINTBEGIN(misc-no-recursion): NestingGuard limits the depth.
namespace graphdb::cypher {

ExprPtr Parser::NewCall(absl::string_view function, ExprPtr first, ExprPtr second) const {
  ExprPtr call = NewExpr(ExprKind::kFunction, first->begin);
  call->name = std::string(function);
  call->args.push_back(std::move(first));
  if (second != nullptr) call->args.push_back(std::move(second));
  return call;
}

// trim([BOTH | LEADING | TRAILING] [characters] FROM text), or trim(text).
Parser::ExprOr Parser::ParseTrim(ExprPtr call) {
  const bool has_side = AtWord("BOTH LEADING TRAILING") && !EndsOperand(1);
  if (has_side) call->name = AtWord("BOTH") ? "btrim" : AtWord("LEADING") ? "ltrim" : "rtrim";
  if (has_side) Take();
  const bool only_from = AtWord("FROM") && !EndsOperand(1);
  if (!only_from) {
    GRAPHDB_ASSIGN_OR_RETURN(call->args.emplace_back(), ParseExpression());
  }
  if (has_side || AtWord("FROM")) {
    GRAPHDB_RETURN_IF_ERROR(ExpectWord("FROM"));
    GRAPHDB_ASSIGN_OR_RETURN(ExprPtr text, ParseExpression());
    call->args.insert(call->args.begin(), std::move(text));
    if (!has_side) call->name = "btrim";
  }
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "an operator, FROM or ')'"));
  return Finish(std::move(call));
}

Parser::ExprOr Parser::Expand(absl::string_view expansion, ExprPtr call) {
  const uint32_t begin = call->begin;
  call->kind = ExprKind::kList;
  call->name.clear();
  std::vector<ExprPtr> parts;
  GRAPHDB_ASSIGN_OR_RETURN(parts.emplace_back(), Finish(std::move(call)));
  return Fill(expansion, begin, std::move(parts));
}

Parser::ExprOr Parser::Fill(absl::string_view text, uint32_t begin, std::vector<ExprPtr> parts) {
  GRAPHDB_ASSIGN_OR_RETURN(std::vector<Token> tokens, Tokenize(text));
  Parser inner(text, std::move(tokens), limits_, nullptr);
  inner.call_begin_ = begin;
  inner.call_arguments_ = std::move(parts);
  GRAPHDB_ASSIGN_OR_RETURN(ExprPtr expr, inner.ParseExpression());
  const uint32_t depth = expr->depth;
  return Finish(std::move(expr), depth - 1);
}

// As in count(ALL x), where it is the opposite of DISTINCT and has no effect.
bool Parser::AtAllBeforeArgument() const {
  if (!AtKeyword(Keyword::kAll) || EndsOperand(1)) return false;
  const TokenKind next = Peek(1).kind;
  if (next == TokenKind::kLeftParen) return !(AtVariable(2) && AtKeyword(Keyword::kIn, 3));
  const bool may_continue_variable = next == TokenKind::kLeftBracket ||
                                     next == TokenKind::kLeftBrace || next == TokenKind::kPlus ||
                                     next == TokenKind::kMinus;
  return !(may_continue_variable && IsKeywordVariable());
}

Parser::ExprOr Parser::ParseFunction() {
  ExprPtr expr = NewExpr(ExprKind::kFunction, Peek().begin);
  GRAPHDB_ASSIGN_OR_RETURN(expr->name, TakeName("a function"));
  while (TryTake(TokenKind::kDot)) {
    GRAPHDB_ASSIGN_OR_RETURN(const std::string part, TakeName("a function"));
    absl::StrAppend(&expr->name, ".", part);
  }
  Take();
  expr->distinct = TryDistinct();
  if (absl::EqualsIgnoreCase(expr->name, "trim")) return ParseTrim(std::move(expr));
  if (!expr->distinct && AtAllBeforeArgument()) Take();
  if (!At(TokenKind::kRightParen)) {
    do {
      const bool form = AtWord("NFC NFD NFKC NFKD") && expr->args.size() == 1 &&
                        absl::EqualsIgnoreCase(expr->name, "normalize");
      GRAPHDB_ASSIGN_OR_RETURN(ExprPtr arg, ParseExpression());
      if (form && arg->kind == ExprKind::kVariable) {
        arg->kind = ExprKind::kLiteral;
        arg->literal = Datum::String(arg->name);
      }
      expr->args.push_back(std::move(arg));
    } while (TryTake(TokenKind::kComma));
  }
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "an operator, ',' or ')'"));
  if (IsCsvPosition(*expr)) reads_csv_position_ = true;
  if (expansion_of_ == nullptr || expr->distinct) return Finish(std::move(expr));
  const absl::StatusOr<absl::string_view> expansion = expansion_of_(expr->name, expr->args.size());
  if (!expansion.ok()) return WithOffset(expansion.status(), expr->begin);
  return expansion->empty() ? Finish(std::move(expr)) : Expand(*expansion, std::move(expr));
}

}  // namespace graphdb::cypher
// NOLINTEND(misc-no-recursion)
