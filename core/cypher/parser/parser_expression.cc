// Expressions, loosest operator first: OR, XOR, AND, NOT, comparison,
// predicates (IN, STARTS WITH, IS NULL ...), + -, * / %, ^, sign, postfix.
#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/parser/lexer.h"
#include "core/cypher/parser/parser_internal.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

constexpr int kAdditive = 0;
constexpr int kPowerLevel = 2;

std::optional<Op> ArithmeticOp(TokenKind kind, int level) {
  switch (kind) {
    case TokenKind::kPlus:
      return level == 0 ? std::optional(Op::kAdd) : std::nullopt;
    case TokenKind::kMinus:
      return level == 0 ? std::optional(Op::kSubtract) : std::nullopt;
    case TokenKind::kStar:
      return level == 1 ? std::optional(Op::kMultiply) : std::nullopt;
    case TokenKind::kSlash:
      return level == 1 ? std::optional(Op::kDivide) : std::nullopt;
    case TokenKind::kPercent:
      return level == 1 ? std::optional(Op::kModulo) : std::nullopt;
    case TokenKind::kCaret:
      return level == kPowerLevel ? std::optional(Op::kPower) : std::nullopt;
    default:
      return std::nullopt;
  }
}

}  // namespace

std::optional<Op> Parser::ComparisonOp(TokenKind kind) {
  switch (kind) {
    case TokenKind::kEqual:
      return Op::kEqual;
    case TokenKind::kNotEqual:
      return Op::kNotEqual;
    case TokenKind::kLess:
      return Op::kLess;
    case TokenKind::kLessEqual:
      return Op::kLessEqual;
    case TokenKind::kGreater:
      return Op::kGreater;
    case TokenKind::kGreaterEqual:
      return Op::kGreaterEqual;
    default:
      return std::nullopt;
  }
}

ExprPtr Parser::NewExpr(ExprKind kind, uint32_t begin) const {
  auto expr = std::make_unique<Expr>();
  expr->kind = kind;
  expr->begin = call_begin_.value_or(begin);
  return expr;
}

Parser::ExprOr Parser::Finish(ExprPtr expr, uint32_t inner) {
  expr->end = PreviousEnd();
  uint32_t depth = 1 + inner;
  for (const ExprPtr& arg : expr->args) {
    if (arg != nullptr) depth = std::max<uint32_t>(depth, 1u + arg->depth);
  }
  if (depth > limits_.nesting_depth_max) {
    return WithOffset(
        LimitError("nesting_depth_max", absl::StrCat("the expression is nested deeper than "
                                                     "nesting_depth_max = ",
                                                     limits_.nesting_depth_max)),
        expr->begin);
  }
  expr->depth = static_cast<uint16_t>(depth);
  deepest_ = std::max(deepest_, depth);
  return expr;
}

Parser::ExprOr Parser::ParseExpression(uint32_t end_bar) {
  NestingGuard guard(*this);
  GRAPHDB_RETURN_IF_ERROR(guard.Check());
  const uint32_t outer = std::exchange(end_bar_, end_bar);
  ExprOr expr = ParseLogical(ExprKind::kOr);
  end_bar_ = outer;
  return expr;
}

Parser::ExprOr Parser::ParseLogical(ExprKind kind) {
  const Keyword keyword = kind == ExprKind::kOr    ? Keyword::kOr
                          : kind == ExprKind::kXor ? Keyword::kXor
                                                   : Keyword::kAnd;
  const auto operand = [&]() -> ExprOr {
    if (kind == ExprKind::kOr) return ParseLogical(ExprKind::kXor);
    if (kind == ExprKind::kXor) return ParseLogical(ExprKind::kAnd);
    return ParseNot();
  };
  const uint32_t begin = Peek().begin;
  GRAPHDB_ASSIGN_OR_RETURN(ExprPtr first, operand());
  if (!AtKeyword(keyword)) return first;
  ExprPtr chain = NewExpr(kind, begin);
  chain->args.push_back(std::move(first));
  while (TryKeyword(keyword)) {
    GRAPHDB_ASSIGN_OR_RETURN(ExprPtr next, operand());
    chain->args.push_back(std::move(next));
  }
  return Finish(std::move(chain));
}

Parser::ExprOr Parser::ParseNot() {
  std::vector<uint32_t> begins;
  while (AtPrefix(Keyword::kNot)) begins.push_back(Take().begin);
  GRAPHDB_ASSIGN_OR_RETURN(ExprPtr expr, ParseComparison());
  while (!begins.empty()) {
    ExprPtr outer = NewExpr(ExprKind::kNot, begins.back());
    begins.pop_back();
    outer->args.push_back(std::move(expr));
    GRAPHDB_ASSIGN_OR_RETURN(expr, Finish(std::move(outer)));
  }
  return expr;
}

Parser::ExprOr Parser::ParseComparison() {
  const uint32_t begin = Peek().begin;
  GRAPHDB_ASSIGN_OR_RETURN(ExprPtr first, ParsePredicate());
  if (!ComparisonOp(Peek().kind).has_value()) return first;
  ExprPtr chain = NewExpr(ExprKind::kComparison, begin);
  chain->args.push_back(std::move(first));
  while (const std::optional<Op> op = ComparisonOp(Peek().kind)) {
    Take();
    chain->ops.push_back(*op);
    GRAPHDB_ASSIGN_OR_RETURN(ExprPtr next, ParsePredicate());
    chain->args.push_back(std::move(next));
  }
  return Finish(std::move(chain));
}

Parser::ExprOr Parser::ParsePredicate() {
  const uint32_t begin = Peek().begin;
  GRAPHDB_ASSIGN_OR_RETURN(ExprPtr expr, ParseArithmetic(kAdditive));
  while (AtPredicate()) {
    GRAPHDB_ASSIGN_OR_RETURN(expr, ParsePredicateOf(std::move(expr), begin));
  }
  return expr;
}

Parser::ExprOr Parser::ParseArithmetic(int level) {
  const auto operand = [&]() -> ExprOr {
    return level == kPowerLevel ? ParseUnary() : ParseArithmetic(level + 1);
  };
  const uint32_t begin = Peek().begin;
  GRAPHDB_ASSIGN_OR_RETURN(ExprPtr left, operand());
  while (true) {
    if (level == kAdditive && TryTake(TokenKind::kDoublePipe)) {
      GRAPHDB_ASSIGN_OR_RETURN(ExprPtr right, operand());
      GRAPHDB_ASSIGN_OR_RETURN(
          left, Finish(NewCall("graphdb.concatenate", std::move(left), std::move(right))));
      continue;
    }
    if (!ArithmeticOp(Peek().kind, level).has_value()) return left;
    ExprPtr chain = NewExpr(ExprKind::kArithmetic, begin);
    chain->args.push_back(std::move(left));
    while (const std::optional<Op> op = ArithmeticOp(Peek().kind, level)) {
      Take();
      chain->ops.push_back(*op);
      GRAPHDB_ASSIGN_OR_RETURN(ExprPtr next, operand());
      chain->args.push_back(std::move(next));
    }
    GRAPHDB_ASSIGN_OR_RETURN(left, Finish(std::move(chain)));
  }
}

Parser::ExprOr Parser::ParseUnary() {
  std::vector<std::pair<ExprKind, uint32_t>> signs;
  while (At(TokenKind::kMinus) || At(TokenKind::kPlus)) {
    // The sign belongs to the literal: -9223372036854775808 has no positive.
    if (At(TokenKind::kMinus) &&
        (Peek(1).kind == TokenKind::kInteger || Peek(1).kind == TokenKind::kFloat)) {
      break;
    }
    signs.emplace_back(At(TokenKind::kMinus) ? ExprKind::kNegate : ExprKind::kUnaryPlus,
                       Peek().begin);
    Take();
  }
  GRAPHDB_ASSIGN_OR_RETURN(ExprPtr expr, ParsePostfix());
  while (!signs.empty()) {
    ExprPtr outer = NewExpr(signs.back().first, signs.back().second);
    signs.pop_back();
    outer->args.push_back(std::move(expr));
    GRAPHDB_ASSIGN_OR_RETURN(expr, Finish(std::move(outer)));
  }
  return expr;
}

Parser::ExprOr Parser::ParsePostfix() {
  const uint32_t begin = Peek().begin;
  GRAPHDB_ASSIGN_OR_RETURN(ExprPtr expr, ParseAtom());
  while (true) {
    if (TryTake(TokenKind::kDot)) {
      ExprPtr property = NewExpr(ExprKind::kProperty, begin);
      GRAPHDB_ASSIGN_OR_RETURN(property->name, TakeName("a property key"));
      property->args.push_back(std::move(expr));
      GRAPHDB_ASSIGN_OR_RETURN(expr, Finish(std::move(property)));
    } else if (At(TokenKind::kLeftBracket)) {
      GRAPHDB_ASSIGN_OR_RETURN(expr, ParseSubscript(std::move(expr)));
    } else if (!AtDoubleColon() && TryTake(TokenKind::kColon)) {
      GRAPHDB_ASSIGN_OR_RETURN(expr, ParseLabelPredicate(std::move(expr), begin));
    } else if (At(TokenKind::kLeftBrace) && expr->kind == ExprKind::kVariable) {
      GRAPHDB_ASSIGN_OR_RETURN(expr, ParseMapProjection(std::move(expr)));
    } else {
      return expr;
    }
  }
}

Parser::ExprOr Parser::ParseSubscript(ExprPtr base) {
  const uint32_t begin = base->begin;
  Take();
  ExprPtr first;
  if (!At(TokenKind::kDotDot)) {
    GRAPHDB_ASSIGN_OR_RETURN(first, ParseExpression());
  }
  ExprPtr subscript = NewExpr(ExprKind::kIndex, begin);
  subscript->args.push_back(std::move(base));
  subscript->args.push_back(std::move(first));
  if (TryTake(TokenKind::kDotDot)) {
    subscript->kind = ExprKind::kSlice;
    ExprPtr last;
    if (!At(TokenKind::kRightBracket)) {
      GRAPHDB_ASSIGN_OR_RETURN(last, ParseExpression());
    }
    subscript->args.push_back(std::move(last));
  }
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightBracket, "']'"));
  return Finish(std::move(subscript));
}

// The token of the number is next; a sign before it was taken.
Parser::ExprOr Parser::ParseNumber(bool negative) {
  const uint32_t begin = negative ? tokens_[at_ - 1].begin : Peek().begin;
  const Token& token = Take();
  const absl::string_view digits = TextOf(token);
  ExprPtr expr = NewExpr(ExprKind::kLiteral, begin);
  if (token.kind == TokenKind::kFloat) {
    double value = 0;
    if (!absl::SimpleAtod(WithoutGroups(digits), &value) || std::isinf(value)) {
      return SyntaxError("FloatingPointOverflow", token.begin,
                         absl::StrCat("'", digits, "' is too large for a float"));
    }
    expr->literal = Datum::Float(negative ? -value : value);
    return Finish(std::move(expr));
  }
  const std::optional<uint64_t> value = IntegerOf(digits);
  const uint64_t largest = (uint64_t{1} << 63) - (negative ? 0 : 1);
  if (!value.has_value() || *value > largest) {
    return SyntaxError("IntegerOverflow", token.begin,
                       absl::StrCat("'", digits, "' is too large for an integer of 64 bits"));
  }
  expr->literal = Datum::Integer(static_cast<int64_t>(negative ? 0 - *value : *value));
  return Finish(std::move(expr));
}

Parser::ExprOr Parser::ParseAtom() {
  const Token& token = Peek();
  switch (token.kind) {
    case TokenKind::kMinus:  // ParseUnary left it before a number
      Take();
      return ParseNumber(true);
    case TokenKind::kInteger:
    case TokenKind::kFloat:
      return ParseNumber(false);
    case TokenKind::kString: {
      ExprPtr expr = NewExpr(ExprKind::kLiteral, token.begin);
      GRAPHDB_ASSIGN_OR_RETURN(std::string text, UnquoteString(TextOf(token), token.begin));
      expr->literal = Datum::String(std::move(text));
      Take();
      return Finish(std::move(expr));
    }
    case TokenKind::kTextFirst:
      return ParseInterpolation();
    case TokenKind::kParameter: {
      if (!call_arguments_.empty()) {
        return std::move(call_arguments_.at(static_cast<size_t>(TextOf(Take())[1] - '0')));
      }
      ExprPtr expr = NewExpr(ExprKind::kParameter, token.begin);
      const absl::string_view name = TextOf(token).substr(1);
      expr->name = name[0] == '`' ? UnquoteIdentifier(name) : std::string(name);
      parameters_.push_back({expr->name, token.begin});
      Take();
      return Finish(std::move(expr));
    }
    case TokenKind::kLeftParen: {
      if (AtRelationshipsPattern()) {
        DepthScope scope(*this);
        ExprPtr expr = NewExpr(ExprKind::kPatternPredicate, token.begin);
        expr->pattern = std::make_unique<PathPattern>();
        expr->pattern->begin = token.begin;
        GRAPHDB_RETURN_IF_ERROR(ParsePatternElement(*expr->pattern, PatternUse::kInExpression));
        return Finish(std::move(expr), scope.deepest());
      }
      Take();
      GRAPHDB_ASSIGN_OR_RETURN(ExprPtr inner, ParseExpression());
      GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "an operator or ')'"));
      return inner;
    }
    case TokenKind::kLeftBracket:
      return ParseBracketAtom();
    case TokenKind::kLeftBrace:
      return ParseMap();
    case TokenKind::kIdentifier:
    case TokenKind::kEscapedIdentifier:
      return ParseWordAtom();
    default:
      return Unexpected("an expression");
  }
}

Parser::ExprOr Parser::ParseWordAtom() {
  const Token& token = Peek();
  const auto literal = [&](Datum value) -> ExprOr {
    ExprPtr expr = NewExpr(ExprKind::kLiteral, token.begin);
    expr->literal = std::move(value);
    Take();
    return Finish(std::move(expr));
  };
  if (AtShortest()) return ParseShortestExpression();
  if (Peek(1).kind == TokenKind::kLeftBrace && AtWord("collect")) return ParseSubquery("collect");
  const bool call = Peek(1).kind == TokenKind::kLeftParen;
  switch (token.keyword) {
    case Keyword::kTrue:
      return literal(Datum::Boolean(true));
    case Keyword::kFalse:
      return literal(Datum::Boolean(false));
    case Keyword::kNull:
      return literal(Datum());
    case Keyword::kCase:
      if (AtPrefix(Keyword::kCase)) return ParseCase();
      break;
    case Keyword::kExists:
      if (Peek(1).kind == TokenKind::kLeftBrace) return ParseSubquery("exists");
      if (call) return ParseFunction();
      break;
    case Keyword::kCount:
      if (Peek(1).kind == TokenKind::kLeftBrace) return ParseSubquery("count");
      if (call && Peek(2).kind == TokenKind::kStar) {
        ExprPtr expr = NewExpr(ExprKind::kCountStar, token.begin);
        at_ += 3;
        GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "')'"));
        return Finish(std::move(expr));
      }
      break;
    case Keyword::kAll:
    case Keyword::kAny:
    case Keyword::kNone_:
    case Keyword::kSingle:
      if (call && AtVariable(2) && AtKeyword(Keyword::kIn, 3)) return ParseQuantifier();
      break;
    case Keyword::kReduce:
      if (call && AtVariable(2) && Peek(3).kind == TokenKind::kEqual) return ParseReduce();
      break;
    default:
      if (call && AtWord(kAllReduce) && Peek(3).kind == TokenKind::kEqual) return ParseAllReduce();
      if (call && AtWord("property_exists")) return ParsePropertyExists();
      break;
  }
  // name(...), or name.space.name(...)
  size_t dots = 1;
  while (Peek(dots).kind == TokenKind::kDot && Peek(dots + 1).kind == TokenKind::kIdentifier) {
    dots += 2;
  }
  if (IsReserved(token.keyword) && !IsKeywordVariable()) return Unexpected("an expression");
  if (Peek(dots).kind == TokenKind::kLeftParen) return ParseFunction();
  ExprPtr expr = NewExpr(ExprKind::kVariable, token.begin);
  GRAPHDB_ASSIGN_OR_RETURN(expr->name, TakeVariable());
  return Finish(std::move(expr));
}

// `[x IN l, 1]` is a list whose first item is a predicate.
bool Parser::AtListComprehension() const {
  if (!AtVariable() || !AtKeyword(Keyword::kIn, 1) || EndsOperand(2)) return false;
  size_t depth = 0;
  for (size_t i = 2; Peek(i).kind != TokenKind::kEnd; ++i) {
    const TokenKind kind = Peek(i).kind;
    if (kind == TokenKind::kLeftParen || kind == TokenKind::kLeftBracket ||
        kind == TokenKind::kLeftBrace) {
      ++depth;
    } else if (kind == TokenKind::kRightParen || kind == TokenKind::kRightBracket ||
               kind == TokenKind::kRightBrace) {
      if (depth-- == 0) break;
    } else if (depth == 0 && Peek(i - 1).kind != TokenKind::kDot) {
      if (kind == TokenKind::kComma) return false;
      // A WHEN of a CASE may have commas of its own.
      if (kind == TokenKind::kPipe || AtWord("CASE WHERE", i)) break;
    }
  }
  return true;
}

Parser::ExprOr Parser::ParseBracketAtom() {
  const uint32_t begin = Take().begin;
  if (AtListComprehension()) return ParseListComprehension(begin);
  const bool named = AtVariable() && Peek(1).kind == TokenKind::kEqual;
  if (AtRelationshipsPattern(named ? 2 : 0)) return ParsePatternComprehension(begin);
  ExprPtr expr = NewExpr(ExprKind::kList, begin);
  if (!At(TokenKind::kRightBracket)) {
    do {
      GRAPHDB_ASSIGN_OR_RETURN(ExprPtr item, ParseExpression());
      expr->args.push_back(std::move(item));
    } while (TryTake(TokenKind::kComma));
  }
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightBracket, "an operator, ',' or ']'"));
  return Finish(std::move(expr));
}

Parser::ExprOr Parser::ParseListComprehension(uint32_t begin) {
  ExprPtr expr = NewExpr(ExprKind::kListComprehension, begin);
  expr->args.resize(3);
  GRAPHDB_ASSIGN_OR_RETURN(expr->name, TakeVariable());
  Take();  // IN
  GRAPHDB_ASSIGN_OR_RETURN(expr->args[0], ParseExpression(kAnyBar));
  if (TryKeyword(Keyword::kWhere)) {
    GRAPHDB_ASSIGN_OR_RETURN(expr->args[1], ParseExpression(BarBeforeProjection(*this, *expr)));
  }
  if (TryTake(TokenKind::kPipe)) {
    GRAPHDB_ASSIGN_OR_RETURN(expr->args[2], ParseExpression());
  }
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightBracket, "WHERE, '|' or ']'"));
  return Finish(std::move(expr));
}

Parser::ExprOr Parser::ParsePatternComprehension(uint32_t begin) {
  DepthScope scope(*this);
  ExprPtr expr = NewExpr(ExprKind::kPatternComprehension, begin);
  expr->pattern = std::make_unique<PathPattern>();
  GRAPHDB_ASSIGN_OR_RETURN(*expr->pattern, ParsePathPattern(PatternUse::kInExpression));
  expr->args.resize(2);
  if (TryKeyword(Keyword::kWhere)) {
    GRAPHDB_ASSIGN_OR_RETURN(expr->args[0], ParseExpression(BarBeforeProjection(*this, *expr)));
  }
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kPipe, "WHERE or '|'"));
  GRAPHDB_ASSIGN_OR_RETURN(expr->args[1], ParseExpression());
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightBracket, "']'"));
  return Finish(std::move(expr), scope.deepest());
}

Parser::ExprOr Parser::ParseMap() {
  ExprPtr expr = NewExpr(ExprKind::kMap, Take().begin);
  if (!At(TokenKind::kRightBrace)) {
    do {
      GRAPHDB_ASSIGN_OR_RETURN(std::string key, TakeName("a key or '}'"));
      GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kColon, "':' and a value"));
      GRAPHDB_ASSIGN_OR_RETURN(ExprPtr value, ParseExpression());
      expr->names.push_back(std::move(key));
      expr->args.push_back(std::move(value));
    } while (TryTake(TokenKind::kComma));
  }
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightBrace, "an operator, ',' or '}'"));
  return Finish(std::move(expr));
}

Parser::ExprOr Parser::ParseMapProjection(ExprPtr base) {
  ExprPtr expr = NewExpr(ExprKind::kMapProjection, base->begin);
  expr->args.push_back(std::move(base));
  Take();
  while (!At(TokenKind::kRightBrace)) {
    if (expr->args.size() > 1) GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kComma, "',' or '}'"));
    GRAPHDB_RETURN_IF_ERROR(ParseProjectedEntry(*expr));
  }
  Take();
  return Finish(std::move(expr));
}

// .*, .key, key: value, or a variable.
absl::Status Parser::ParseProjectedEntry(Expr& projection) {
  std::string& key = projection.names.emplace_back();
  const Expr& base = *projection.args[0];
  ExprPtr& value = projection.args.emplace_back();
  const uint32_t begin = Peek().begin;
  const bool selects = TryTake(TokenKind::kDot);
  if (selects && TryTake(TokenKind::kStar)) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(key, TakeName("a property, a variable or a key"));
  if (!selects && TryTake(TokenKind::kColon)) {
    GRAPHDB_ASSIGN_OR_RETURN(value, ParseExpression());
    return absl::OkStatus();
  }
  value = NewExpr(selects ? ExprKind::kProperty : ExprKind::kVariable, begin);
  value->name = key;
  if (selects) value->args.push_back(Clone(base));
  GRAPHDB_ASSIGN_OR_RETURN(value, Finish(std::move(value)));
  return absl::OkStatus();
}

Parser::ExprOr Parser::ParseQuantifier() {
  const Token& word = Take();
  ExprPtr expr = NewExpr(ExprKind::kQuantifier, word.begin);
  expr->name = word.keyword == Keyword::kAll     ? "all"
               : word.keyword == Keyword::kAny   ? "any"
               : word.keyword == Keyword::kNone_ ? "none"
                                                 : "single";
  Take();  // (
  GRAPHDB_ASSIGN_OR_RETURN(std::string variable, TakeVariable());
  expr->names.push_back(std::move(variable));
  Take();  // IN
  expr->args.resize(2);
  GRAPHDB_ASSIGN_OR_RETURN(expr->args[0], ParseExpression());
  GRAPHDB_RETURN_IF_ERROR(ExpectKeyword(Keyword::kWhere, "WHERE"));
  GRAPHDB_ASSIGN_OR_RETURN(expr->args[1], ParseExpression());
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "')'"));
  return Finish(std::move(expr));
}

Parser::ExprOr Parser::ParseReduce() {
  ExprPtr expr = NewExpr(ExprKind::kReduce, Take().begin);
  Take();  // (
  expr->args.resize(3);
  GRAPHDB_ASSIGN_OR_RETURN(std::string accumulator, TakeVariable());
  Take();  // =
  GRAPHDB_ASSIGN_OR_RETURN(expr->args[0], ParseExpression());
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kComma, "','"));
  GRAPHDB_ASSIGN_OR_RETURN(std::string variable, TakeVariable());
  expr->names = {std::move(accumulator), std::move(variable)};
  GRAPHDB_RETURN_IF_ERROR(ExpectKeyword(Keyword::kIn, "IN"));
  GRAPHDB_ASSIGN_OR_RETURN(expr->args[1], ParseExpression(kAnyBar));
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kPipe, "'|'"));
  GRAPHDB_ASSIGN_OR_RETURN(expr->args[2], ParseExpression());
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "')'"));
  return Finish(std::move(expr));
}

}  // namespace graphdb::cypher
