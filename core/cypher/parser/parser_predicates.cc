// What follows the operand of a predicate (IN, STARTS WITH, IS NULL and so on), and CASE, whose
// WHEN may be such a predicate.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "core/base/status_macros.h"
#include "core/cypher/parser/parser_internal.h"

// NOLINTBEGIN(misc-no-recursion): NestingGuard limits the depth.
namespace graphdb::cypher {
namespace {

constexpr absl::string_view kNormalForms = "NFC NFD NFKC NFKD";

// Whether it is `subject = value` of a simple CASE.
bool IsPlainWhen(const Expr& when) {
  return when.kind == ExprKind::kComparison && when.ops[0] == Op::kEqual;
}

}  // namespace

bool Parser::AtDoubleColon() const {
  return At(TokenKind::kColon) && Peek(1).kind == TokenKind::kColon &&
         AtWord(
             "ANY ARRAY BOOL BOOLEAN DATE DURATION EDGE FLOAT INT INTEGER LIST LOCAL MAP NODE "
             "NOTHING NULL PATH PATHS POINT PROPERTY RELATIONSHIP SIGNED STRING TIME TIMESTAMP "
             "VARCHAR VERTEX ZONED",
             2);
}

bool Parser::AtPredicate() const {
  if (AtWord("STARTS ENDS")) return !IsKeywordVariable() || AtKeyword(Keyword::kWith, 1);
  return AtWord("IN CONTAINS IS") || At(TokenKind::kRegexMatch) || AtDoubleColon();
}

Parser::ExprOr Parser::ParsePredicateOf(ExprPtr operand, uint32_t begin) {
  if (AtDoubleColon() || TryKeyword(Keyword::kIs)) return ParseIs(std::move(operand), begin);
  const Token& word = Take();
  ExprKind kind = ExprKind::kRegex;
  if (word.keyword == Keyword::kIn) kind = ExprKind::kIn;
  if (word.keyword == Keyword::kContains) kind = ExprKind::kContains;
  if (word.keyword == Keyword::kStarts || word.keyword == Keyword::kEnds) {
    const bool starts = word.keyword == Keyword::kStarts;
    kind = starts ? ExprKind::kStartsWith : ExprKind::kEndsWith;
    GRAPHDB_RETURN_IF_ERROR(
        ExpectKeyword(Keyword::kWith, starts ? "WITH after STARTS" : "WITH after ENDS"));
  }
  ExprPtr predicate = NewExpr(kind, begin);
  predicate->args.push_back(std::move(operand));
  GRAPHDB_ASSIGN_OR_RETURN(predicate->args.emplace_back(), ParseArithmetic(0));
  return Finish(std::move(predicate));
}

// IS has been taken, unless `::` stands alone.
Parser::ExprOr Parser::ParseIs(ExprPtr operand, uint32_t begin) {
  const bool negated = TryKeyword(Keyword::kNot);
  ExprPtr test = NewExpr(negated ? ExprKind::kIsNotNull : ExprKind::kIsNull, begin);
  if (TryKeyword(Keyword::kNull)) {
    test->args.push_back(std::move(operand));
    return Finish(std::move(test));
  }
  if (At(TokenKind::kColon) || AtWord("TYPED")) {
    if (Take().kind == TokenKind::kColon)
      GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kColon, "'::'"));
    GRAPHDB_ASSIGN_OR_RETURN(ValueType type, ParseType(*this, end_bar_));
    test->kind = ExprKind::kIsTyped;
    test->name = type.Text();
    test->type = std::make_shared<ValueType>(std::move(type));
    test->args.push_back(std::move(operand));
  } else if (AtWord("NORMALIZED", AtWord(kNormalForms) ? 1 : 0)) {
    ExprPtr form = NewExpr(ExprKind::kLiteral, Peek().begin);
    form->literal = Datum::String(AtWord(kNormalForms) ? std::string(TextOf(Take())) : "NFC");
    Take();
    test = NewCall("graphdb.isNormalized", std::move(operand), std::move(form));
  } else if (At(TokenKind::kEnd) || (negated && !AtLabelExpression(*this, 0))) {
    return Unexpected("NULL, NORMALIZED or '::' and a type");
  } else {
    SkipLabeled(*this);
    GRAPHDB_ASSIGN_OR_RETURN(test, ParseLabelPredicate(std::move(operand), begin));
  }
  GRAPHDB_ASSIGN_OR_RETURN(test, Finish(std::move(test)));
  if (!negated) return test;
  ExprPtr negation = NewExpr(ExprKind::kNot, begin);
  negation->args.push_back(std::move(test));
  return Finish(std::move(negation));
}

// One alternative of a WHEN that follows a subject.
Parser::ExprOr Parser::ParseCaseTest() {
  NestingGuard guard(*this);
  GRAPHDB_RETURN_IF_ERROR(guard.Check());
  const uint32_t begin = Peek().begin;
  ExprPtr subject = NewExpr(ExprKind::kCaseSubject, begin);
  if (AtPredicate() && !IsKeywordVariable()) return ParsePredicateOf(std::move(subject), begin);
  ExprPtr comparison = NewExpr(ExprKind::kComparison, begin);
  const std::optional<Op> op = ComparisonOp(Peek().kind);
  if (op.has_value()) Take();
  comparison->ops.push_back(op.value_or(Op::kEqual));
  comparison->args.push_back(std::move(subject));
  GRAPHDB_ASSIGN_OR_RETURN(comparison->args.emplace_back(), ParseExpression());
  return Finish(std::move(comparison));
}

Parser::ExprOr Parser::ParseCaseTests() {
  ExprPtr any = NewExpr(ExprKind::kOr, Peek().begin);
  do {
    GRAPHDB_ASSIGN_OR_RETURN(any->args.emplace_back(), ParseCaseTest());
  } while (TryTake(TokenKind::kComma));
  if (any->args.size() == 1) return std::move(any->args[0]);
  return Finish(std::move(any));
}

Parser::ExprOr Parser::ParseCase() {
  ExprPtr expr = NewExpr(ExprKind::kCase, Take().begin);
  std::vector<ExprPtr>& args = expr->args;
  expr->has_subject = !AtKeyword(Keyword::kWhen) || (IsKeywordVariable() && AtWord("WHEN", 1));
  if (expr->has_subject) {
    GRAPHDB_ASSIGN_OR_RETURN(args.emplace_back(), ParseExpression());
  }
  GRAPHDB_RETURN_IF_ERROR(ExpectKeyword(Keyword::kWhen, "WHEN"));
  do {
    GRAPHDB_ASSIGN_OR_RETURN(args.emplace_back(),
                             expr->has_subject ? ParseCaseTests() : ParseExpression());
    if (expr->has_subject && !IsPlainWhen(*args.back())) expr->kind = ExprKind::kExtendedCase;
    GRAPHDB_RETURN_IF_ERROR(ExpectKeyword(Keyword::kThen, "THEN"));
    GRAPHDB_ASSIGN_OR_RETURN(args.emplace_back(), ParseExpression());
  } while (TryKeyword(Keyword::kWhen));
  for (size_t i = 1; expr->has_subject && expr->kind == ExprKind::kCase && i < args.size();
       i += 2) {
    args[i] = std::move(args[i]->args[1]);
  }
  if (TryKeyword(Keyword::kElse)) {
    expr->has_else = true;
    GRAPHDB_ASSIGN_OR_RETURN(args.emplace_back(), ParseExpression());
  }
  GRAPHDB_RETURN_IF_ERROR(ExpectKeyword(Keyword::kEnd, "WHEN, ELSE or END"));
  return Finish(std::move(expr));
}

}  // namespace graphdb::cypher
// NOLINTEND(misc-no-recursion)
