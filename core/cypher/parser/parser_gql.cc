// The clauses and expressions of Cypher 25 and GQL that are another way to write those of Cypher 5.
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/status_macros.h"
#include "core/cypher/parser/lexer.h"
#include "core/cypher/parser/parser_internal.h"

// NOLINTBEGIN(misc-no-recursion): NestingGuard limits the depth.
namespace graphdb::cypher {
namespace {

// What may follow `n IS LABELED` if LABELED is the name of the label.
constexpr absl::string_view kWordsAfterPredicate =
    "AND AS ASC ASCENDING CALL CONTAINS CREATE DELETE DESC DESCENDING DETACH ELSE END ENDS FINISH "
    "FOREACH IN INSERT IS LIMIT LOAD MATCH MERGE NODETACH OFFSET ON OPTIONAL OR REMOVE RETURN SET "
    "SKIP STARTS THEN UNION UNWIND WHEN WHERE WITH XOR";

// `state` holds the accumulator, and whether the predicate has held so far.
constexpr absl::string_view kAllReduceText =
    "reduce(<state> = [$0, true], <item> IN $1 | CASE WHEN <state>[1] = false THEN <state> ELSE "
    "[<sum> IN [<state>[0]] | [<sum> IN [$2] | [<sum>, <state>[1] AND $3]][0]][0] END)[1]";

}  // namespace

absl::StatusOr<ProjectionClause> Parser::ParseLet() {
  ProjectionClause with = ImpliedWith(/*star=*/true);
  with.origin = ProjectionClause::Origin::kLet;
  do {
    const uint32_t begin = Peek().begin;
    GRAPHDB_ASSIGN_OR_RETURN(std::string variable, TakeVariable());
    GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kEqual, "'=' and a value"));
    GRAPHDB_ASSIGN_OR_RETURN(ExprPtr value, ParseExpression());
    with.items.push_back({std::move(value), std::move(variable), /*has_alias=*/true, begin});
  } while (TryTake(TokenKind::kComma));
  return with;
}

absl::StatusOr<ProjectionClause> Parser::ParseFilter() {
  ProjectionClause with = ImpliedWith(/*star=*/true);
  if (AtPrefix(Keyword::kWhere)) Take();
  GRAPHDB_ASSIGN_OR_RETURN(with.where, ParseExpression());
  return with;
}

absl::StatusOr<UnwindClause> Parser::ParseFor() {
  UnwindClause unwind;
  GRAPHDB_ASSIGN_OR_RETURN(unwind.variable, TakeVariable());
  GRAPHDB_RETURN_IF_ERROR(ExpectKeyword(Keyword::kIn, "IN"));
  GRAPHDB_ASSIGN_OR_RETURN(unwind.list, ParseExpression());
  return unwind;
}

absl::Status Parser::ParseGroupBy(ProjectionClause& projection) {
  // ALL names the columns that do not aggregate, which are the keys without GROUP BY too.
  if (AtKeyword(Keyword::kAll) && !IsKeywordVariable() && Peek(1).kind != TokenKind::kLeftParen) {
    Take();
    projection.distinct = true;
    return absl::OkStatus();
  }
  std::vector<ExprPtr>& keys = projection.group_by.emplace();
  if (At(TokenKind::kLeftParen) && Peek(1).kind == TokenKind::kRightParen) {
    at_ += 2;
    return absl::OkStatus();
  }
  do {
    GRAPHDB_ASSIGN_OR_RETURN(keys.emplace_back(), ParseExpression());
  } while (TryTake(TokenKind::kComma));
  return absl::OkStatus();
}

bool AtLabelExpression(const TokenReader& in, size_t ahead) {
  const TokenKind kind = in.Peek(ahead).kind;
  return kind == TokenKind::kIdentifier || kind == TokenKind::kEscapedIdentifier ||
         kind == TokenKind::kBang || kind == TokenKind::kPercent || kind == TokenKind::kLeftParen ||
         kind == TokenKind::kDollar || kind == TokenKind::kParameter;
}

void SkipLabeled(TokenReader& in) {
  const bool is_label = in.AtWord(kWordsAfterPredicate, 1) || in.AtKeyword(Keyword::kBy, 2);
  if (!is_label && AtLabelExpression(in, 1)) in.TryWord("LABELED");
}

Parser::ExprOr Parser::ParsePropertyExists() {
  const uint32_t begin = Take().begin;
  Take();
  std::vector<ExprPtr> parts;
  parts.push_back(NewExpr(ExprKind::kVariable, Peek().begin));
  GRAPHDB_ASSIGN_OR_RETURN(parts[0]->name, TakeVariable());
  parts.push_back(Clone(*parts[0]));
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kComma, "','"));
  GRAPHDB_ASSIGN_OR_RETURN(const std::string key, TakeName("a property key without quotes"));
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "')'"));
  return Fill(
      absl::StrCat("CASE WHEN $0 IS NOT NULL THEN ($1).", QuoteIdentifier(key), " IS NOT NULL END"),
      begin, std::move(parts));
}

// allReduce(sum = first, item IN list | step, predicate)
Parser::ExprOr Parser::ParseAllReduce() {
  const uint32_t begin = Take().begin;
  Take();
  std::vector<ExprPtr> parts;
  GRAPHDB_ASSIGN_OR_RETURN(const std::string sum, TakeVariable());
  Take();
  GRAPHDB_ASSIGN_OR_RETURN(parts.emplace_back(), ParseExpression());
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kComma, "','"));
  GRAPHDB_ASSIGN_OR_RETURN(const std::string item, TakeVariable());
  GRAPHDB_RETURN_IF_ERROR(ExpectKeyword(Keyword::kIn, "IN"));
  GRAPHDB_ASSIGN_OR_RETURN(parts.emplace_back(), ParseExpression(kAnyBar));
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kPipe, "'|'"));
  GRAPHDB_ASSIGN_OR_RETURN(parts.emplace_back(), ParseExpression());
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kComma, "',' and a predicate"));
  GRAPHDB_ASSIGN_OR_RETURN(parts.emplace_back(), ParseExpression());
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "')'"));
  const std::string text =
      absl::StrReplaceAll(kAllReduceText, {{"<state>", QuoteIdentifier(HiddenName("state"))},
                                           {"<sum>", QuoteIdentifier(sum)},
                                           {"<item>", QuoteIdentifier(item)}});
  GRAPHDB_ASSIGN_OR_RETURN(ExprPtr expr, Fill(text, begin, std::move(parts)));
  expr->name = std::string(kAllReduce);
  return expr;
}

// s"a {x} b" is 'a ' + toString(x) + ' b'.
Parser::ExprOr Parser::ParseInterpolation() {
  ExprPtr sum = NewExpr(ExprKind::kArithmetic, Peek().begin);
  while (true) {
    const Token& token = Take();
    GRAPHDB_ASSIGN_OR_RETURN(std::string text, UnquoteText(TextOf(token), token.begin));
    sum->args.push_back(MakeLiteral(Datum::String(std::move(text)), token.begin));
    if (TextOf(token).back() != '{') break;
    GRAPHDB_ASSIGN_OR_RETURN(ExprPtr value, ParseExpression());
    GRAPHDB_ASSIGN_OR_RETURN(sum->args.emplace_back(),
                             Finish(NewCall("toString", std::move(value), nullptr)));
    if (!At(TokenKind::kTextNext)) return Unexpected("an operator or '}'");
  }
  sum->ops.assign(sum->args.size() - 1, Op::kAdd);
  return Finish(sum->ops.empty() ? std::move(sum->args[0]) : std::move(sum));
}

}  // namespace graphdb::cypher
// NOLINTEND(misc-no-recursion)
