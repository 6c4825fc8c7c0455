#include "core/cypher/parser/parser.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/parser/lexer.h"
#include "core/cypher/parser/parser_internal.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

bool Reads(const Clause& clause) {
  return std::holds_alternative<MatchClause>(clause.body) ||
         std::holds_alternative<UnwindClause>(clause.body) ||
         std::holds_alternative<LoadCsvClause>(clause.body);
}

}  // namespace

// CYPHER [version] [name=value ...], which tools put before a statement.
void Parser::SkipOptions() {
  if (!TryWord("CYPHER")) return;
  if (!TryTake(TokenKind::kInteger)) TryTake(TokenKind::kFloat);
  while (At(TokenKind::kIdentifier) && Peek(1).kind == TokenKind::kEqual &&
         Peek(2).kind == TokenKind::kIdentifier) {
    at_ += 3;
  }
}

absl::StatusOr<std::unique_ptr<Statement>> Parser::ParseStatement() {
  auto statement = std::make_unique<Statement>();
  statement->text = std::string(text_);
  SkipOptions();
  if (AtKeyword(Keyword::kExplain) || AtKeyword(Keyword::kProfile)) {
    (AtKeyword(Keyword::kExplain) ? statement->explain : statement->profile) = true;
    Take();
  }
  SkipOptions();
  GRAPHDB_RETURN_IF_ERROR(SkipUse(*this));
  GRAPHDB_RETURN_IF_ERROR(RefuseAdministration());
  GRAPHDB_ASSIGN_OR_RETURN(statement->query, AtCommand() ? ParseCommand() : ParseQuery());
  TryTake(TokenKind::kSemicolon);
  if (!At(TokenKind::kEnd)) return Unexpected("the end of the statement");
  statement->parameters = std::move(parameters_);
  statement->reads_csv_position = reads_csv_position_;
  return statement;
}

absl::Status Parser::CountClauses(uint32_t count) {
  clauses_ += count;
  if (clauses_ <= limits_.clauses_max) return absl::OkStatus();
  return WithOffset(
      LimitError("clauses_max", absl::StrCat("the statement has more clauses than clauses_max = ",
                                             limits_.clauses_max)),
      Peek().begin);
}

bool Parser::AtEndOfPart() const { return AtWord("UNION NEXT WHEN ELSE"); }

absl::StatusOr<SingleQuery> Parser::ParseSingleQuery() {
  SingleQuery query;
  GRAPHDB_RETURN_IF_ERROR(SkipUse(*this));
  while (query.clauses.empty() || (At(TokenKind::kIdentifier) && !AtEndOfPart())) {
    GRAPHDB_RETURN_IF_ERROR(CountClauses(1));
    GRAPHDB_ASSIGN_OR_RETURN(Clause clause, ParseClause());
    if (Reads(clause) && !query.clauses.empty() && IsUpdate(query.clauses.back())) {
      GRAPHDB_RETURN_IF_ERROR(CountClauses(1));
      query.clauses.push_back({clause.begin, ImpliedWith(/*star=*/true)});
    }
    query.clauses.push_back(std::move(clause));
    const auto* projection = std::get_if<ProjectionClause>(&query.clauses.back().body);
    if (projection != nullptr && projection->is_return) {
      const bool ends = At(TokenKind::kEnd) || At(TokenKind::kSemicolon) ||
                        At(TokenKind::kRightBrace) || AtEndOfPart();
      if (!ends)
        return Unexpected(projection->star || !projection->items.empty()
                              ? "the end of the query after RETURN"
                              : "the end of the query after FINISH");
      break;
    }
  }
  GRAPHDB_RETURN_IF_ERROR(CheckLastClause(query.clauses.back()));
  return query;
}

// A query ends in RETURN or a write.
absl::Status Parser::CheckLastClause(const Clause& last) const {
  const auto* projection = std::get_if<ProjectionClause>(&last.body);
  const bool only_reads = Reads(last) || (projection != nullptr && !projection->is_return);
  if (!only_reads || in_subquery_) return absl::OkStatus();
  if (AtKeyword(Keyword::kWhen)) return Unexpected("RETURN, and NEXT before WHEN");
  return SyntaxError("InvalidClauseComposition", last.begin,
                     "a query can't end with this clause, expected RETURN or a writing clause");
}

absl::StatusOr<Clause> Parser::ParseClause() {
  Clause clause;
  clause.begin = Peek().begin;
  const auto put = [&](auto body) -> absl::StatusOr<Clause> {
    if (!body.ok()) return body.status();
    clause.body = *std::move(body);
    return std::move(clause);
  };
  if (AtCommand()) {
    return SyntaxError("InvalidClauseComposition", clause.begin,
                       "this command must be a statement of its own");
  }
  if (At(TokenKind::kIdentifier)) {
    switch (Peek().keyword) {
      case Keyword::kOptional:
        Take();
        if (TryKeyword(Keyword::kCall))
          return AtName() ? put(ParseCall(true)) : put(ParseCallSubquery(true));
        GRAPHDB_RETURN_IF_ERROR(ExpectKeyword(Keyword::kMatch, "MATCH after OPTIONAL"));
        return put(ParseMatch(true));
      case Keyword::kMatch:
        Take();
        return put(ParseMatch(false));
      case Keyword::kUnwind:
        Take();
        return put(ParseUnwind());
      case Keyword::kCreate:
        Take();
        return put(ParseCreate());
      case Keyword::kMerge:
        Take();
        return put(ParseMerge());
      case Keyword::kSet: {
        Take();
        SetClause set;
        GRAPHDB_ASSIGN_OR_RETURN(set.items, ParseSetItems());
        return put(absl::StatusOr<SetClause>(std::move(set)));
      }
      case Keyword::kRemove:
        Take();
        return put(ParseRemove());
      case Keyword::kDetach:
        Take();
        GRAPHDB_RETURN_IF_ERROR(ExpectKeyword(Keyword::kDelete, "DELETE after DETACH"));
        return put(ParseDelete(true));
      case Keyword::kDelete:
        Take();
        return put(ParseDelete(false));
      case Keyword::kCall:
        Take();
        return AtName() ? put(ParseCall(false)) : put(ParseCallSubquery(false));
      case Keyword::kWith:
        Take();
        return put(ParseProjection(false));
      case Keyword::kReturn:
        Take();
        return put(ParseProjection(true));
      case Keyword::kForeach:
        Take();
        return put(ParseForeach());
      case Keyword::kLoad:
        Take();
        return put(ParseLoadCsv());
      default:
        break;
    }
  }
  GRAPHDB_RETURN_IF_ERROR(RewriteClause(clause));
  return clause;
}

// The clauses that are another way to write one of the others.
absl::Status Parser::RewriteClause(Clause& clause) {
  if (TryWord("INSERT")) {
    GRAPHDB_ASSIGN_OR_RETURN(clause.body, ParseCreate());
  } else if (TryPhrase("NODETACH DELETE")) {
    GRAPHDB_ASSIGN_OR_RETURN(clause.body, ParseDelete(false));
  } else if (TryWord("FINISH")) {
    clause.body.emplace<ProjectionClause>().is_return = true;
  } else if (AtWord("ORDER SKIP OFFSET LIMIT")) {
    ProjectionClause& with = clause.body.emplace<ProjectionClause>();
    with.star = true;
    return ParseOrderAndWindow(with);
  } else if (TryWord("LET")) {
    GRAPHDB_ASSIGN_OR_RETURN(clause.body, ParseLet());
  } else if (TryWord("FILTER")) {
    GRAPHDB_ASSIGN_OR_RETURN(clause.body, ParseFilter());
  } else if (TryWord("FOR")) {
    GRAPHDB_ASSIGN_OR_RETURN(clause.body, ParseFor());
  } else if (TryPhrase("USING PERIODIC COMMIT")) {
    return NotSupported(clause.begin, "USING PERIODIC COMMIT; use CALL { } IN TRANSACTIONS");
  } else {
    return Unexpected("a clause such as MATCH, CREATE, WITH or RETURN");
  }
  return absl::OkStatus();
}

absl::StatusOr<MatchClause> Parser::ParseMatch(bool optional) {
  MatchClause match;
  match.optional = optional;
  const bool repeatable = ParseMatchMode();
  GRAPHDB_ASSIGN_OR_RETURN(match.paths, ParsePattern(PatternUse::kMatched));
  for (const PathPattern& path : match.paths) {
    if (!path.selector.has_value() || match.paths.size() == 1) continue;
    return SyntaxError("UnexpectedSyntax", path.begin,
                       "a path with SHORTEST or ANY must be the only one in its MATCH");
  }
  GRAPHDB_RETURN_IF_ERROR(SkipHints(*this));
  if (AtWord("SEARCH")) GRAPHDB_RETURN_IF_ERROR(ParseSearch(match));
  GRAPHDB_RETURN_IF_ERROR(ParseInlineWhere(match.where));
  if (match.search == nullptr && AtWord("SEARCH")) GRAPHDB_RETURN_IF_ERROR(ParseSearch(match));
  GRAPHDB_RETURN_IF_ERROR(ApplyModes(match, repeatable));
  return match;
}

absl::StatusOr<CreateClause> Parser::ParseCreate() {
  CreateClause create;
  GRAPHDB_ASSIGN_OR_RETURN(create.paths, ParsePattern(PatternUse::kWritten));
  return create;
}

absl::StatusOr<UnwindClause> Parser::ParseUnwind() {
  UnwindClause unwind;
  GRAPHDB_ASSIGN_OR_RETURN(unwind.list, ParseExpression());
  GRAPHDB_RETURN_IF_ERROR(ExpectKeyword(Keyword::kAs, "AS and a variable"));
  GRAPHDB_ASSIGN_OR_RETURN(unwind.variable, TakeVariable());
  return unwind;
}

absl::StatusOr<MergeClause> Parser::ParseMerge() {
  MergeClause merge;
  GRAPHDB_ASSIGN_OR_RETURN(merge.path, ParsePathPattern(PatternUse::kWritten));
  while (TryKeyword(Keyword::kOn)) {
    const bool on_match = AtKeyword(Keyword::kMatch);
    if (!on_match && !AtKeyword(Keyword::kCreate)) return Unexpected("MATCH or CREATE after ON");
    Take();
    GRAPHDB_RETURN_IF_ERROR(ExpectKeyword(Keyword::kSet, "SET"));
    GRAPHDB_ASSIGN_OR_RETURN(std::vector<SetItem> items, ParseSetItems());
    std::vector<SetItem>& to = on_match ? merge.on_match : merge.on_create;
    items.front().begins_clause = true;
    for (SetItem& item : items) to.push_back(std::move(item));
  }
  return merge;
}

absl::StatusOr<DeleteClause> Parser::ParseDelete(bool detach) {
  DeleteClause clause;
  clause.detach = detach;
  do {
    GRAPHDB_ASSIGN_OR_RETURN(ExprPtr target, ParseExpression());
    clause.targets.push_back(std::move(target));
  } while (TryTake(TokenKind::kComma));
  return clause;
}

absl::StatusOr<RemoveClause> Parser::ParseRemove() {
  RemoveClause remove;
  do {
    GRAPHDB_ASSIGN_OR_RETURN(SetItem item, ParseSetItem(true));
    remove.items.push_back(std::move(item));
  } while (TryTake(TokenKind::kComma));
  return remove;
}

absl::StatusOr<std::vector<SetItem>> Parser::ParseSetItems() {
  std::vector<SetItem> items;
  do {
    GRAPHDB_ASSIGN_OR_RETURN(SetItem item, ParseSetItem(false));
    items.push_back(std::move(item));
  } while (TryTake(TokenKind::kComma));
  return items;
}

absl::Status Parser::ParseSetLabels(SetItem& item) {
  item.kind = SetItem::Kind::kLabels;
  item.target = NewExpr(ExprKind::kVariable, item.begin);
  GRAPHDB_ASSIGN_OR_RETURN(item.target->name, TakeName("a variable"));
  Take();
  GRAPHDB_ASSIGN_OR_RETURN(const ExprPtr labels, ParseLabels(end_bar_));
  GRAPHDB_ASSIGN_OR_RETURN(item.value, TakeDynamicNames(*labels));
  item.labels = std::move(labels->names);
  return labels->args.size() > 1 ? Unexpected("labels, each behind a ':'") : absl::OkStatus();
}

absl::StatusOr<SetItem> Parser::ParseSetItem(bool remove) {
  SetItem item;
  item.begin = Peek().begin;
  if (AtName() && (Peek(1).kind == TokenKind::kColon || AtKeyword(Keyword::kIs, 1))) {
    GRAPHDB_RETURN_IF_ERROR(ParseSetLabels(item));
    return item;
  }
  GRAPHDB_ASSIGN_OR_RETURN(ExprPtr target, ParsePostfix());
  if (target->kind == ExprKind::kHasLabels) {
    if (target->args.size() > 1 || target->args[0]->kind != ExprKind::kVariable) {
      return Unexpected("a variable before the label");
    }
    item.kind = SetItem::Kind::kLabels;  // of a variable in parentheses
    item.labels = std::move(target->names);
    item.target = std::move(target->args[0]);
    return item;
  }
  if (target->kind == ExprKind::kProperty || target->kind == ExprKind::kIndex) {
    item.kind = SetItem::Kind::kProperty;
    item.property = target->name;
    if (target->kind == ExprKind::kIndex) item.key = std::move(target->args[1]);
    item.target = std::move(target->args[0]);
    if (remove) return item;
    GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kEqual, "'=' and a value"));
    GRAPHDB_ASSIGN_OR_RETURN(item.value, ParseExpression());
    return item;
  }
  if (remove) return Unexpected("a property or a label to remove");
  if (target->kind != ExprKind::kVariable) {
    return SyntaxError("UnexpectedSyntax", item.begin,
                       "SET takes a property, a variable or a variable with labels");
  }
  item.target = std::move(target);
  if (TryTake(TokenKind::kPlusEqual)) {
    item.kind = SetItem::Kind::kMerge;
  } else {
    GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kEqual, "'=', '+=', a property or a label"));
    item.kind = SetItem::Kind::kReplace;
  }
  GRAPHDB_ASSIGN_OR_RETURN(item.value, ParseExpression());
  return item;
}

absl::StatusOr<CallClause> Parser::ParseCall(bool optional) {
  CallClause call;
  call.optional = optional;
  call.begin = Peek().begin;
  GRAPHDB_ASSIGN_OR_RETURN(call.procedure, TakeName("the name of a procedure"));
  while (TryTake(TokenKind::kDot)) {
    GRAPHDB_ASSIGN_OR_RETURN(const std::string part, TakeName("the name of a procedure"));
    absl::StrAppend(&call.procedure, ".", part);
  }
  if (TryTake(TokenKind::kLeftParen)) {
    call.has_arguments = true;
    while (!At(TokenKind::kRightParen)) {
      GRAPHDB_ASSIGN_OR_RETURN(ExprPtr argument, ParseExpression());
      call.arguments.push_back(std::move(argument));
      if (!TryTake(TokenKind::kComma)) break;
      if (At(TokenKind::kRightParen)) return Unexpected("an argument");
    }
    GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "',' or ')'"));
  }
  GRAPHDB_RETURN_IF_ERROR(ParseYields(call));
  return call;
}

absl::Status Parser::ParseYields(CallClause& call) {
  if (!TryKeyword(Keyword::kYield)) return absl::OkStatus();
  call.has_yield = true;
  if (TryTake(TokenKind::kStar)) {
    call.yield_star = true;
    return absl::OkStatus();
  }
  if (TryTake(TokenKind::kMinus)) return absl::OkStatus();
  do {
    CallClause::Yield yield;
    yield.begin = Peek().begin;
    GRAPHDB_ASSIGN_OR_RETURN(yield.field, TakeVariable());
    yield.variable = yield.field;
    if (TryKeyword(Keyword::kAs)) {
      GRAPHDB_ASSIGN_OR_RETURN(yield.variable, TakeVariable());
    }
    call.yields.push_back(std::move(yield));
  } while (TryTake(TokenKind::kComma));
  if (TryKeyword(Keyword::kWhere)) {
    GRAPHDB_ASSIGN_OR_RETURN(call.where, ParseExpression());
  }
  return absl::OkStatus();
}

absl::StatusOr<ProjectionClause> Parser::ParseProjection(bool is_return) {
  ProjectionClause projection;
  projection.is_return = is_return;
  projection.distinct = TryDistinct();
  const bool all = Peek(1).kind == TokenKind::kStar || AtAllBeforeArgument();
  if (!projection.distinct && all && !IsKeywordVariable()) TryKeyword(Keyword::kAll);
  GRAPHDB_RETURN_IF_ERROR(ParseReturnItems(projection));
  if (TryPhrase("GROUP BY")) GRAPHDB_RETURN_IF_ERROR(ParseGroupBy(projection));
  GRAPHDB_RETURN_IF_ERROR(ParseOrderAndWindow(projection));
  if (!is_return && TryKeyword(Keyword::kWhere)) {
    GRAPHDB_ASSIGN_OR_RETURN(projection.where, ParseExpression());
  }
  return projection;
}

absl::Status Parser::ParseOrderAndWindow(ProjectionClause& projection) {
  if (TryKeyword(Keyword::kOrder)) {
    GRAPHDB_RETURN_IF_ERROR(ExpectKeyword(Keyword::kBy, "BY after ORDER"));
    do {
      SortItem item;
      GRAPHDB_ASSIGN_OR_RETURN(item.expr, ParseExpression());
      if (TryKeyword(Keyword::kDesc) || TryKeyword(Keyword::kDescending)) {
        item.descending = true;
      } else if (!TryKeyword(Keyword::kAsc)) {
        TryKeyword(Keyword::kAscending);
      }
      projection.order_by.push_back(std::move(item));
    } while (TryTake(TokenKind::kComma));
  }
  if (TryWord("SKIP OFFSET")) {
    GRAPHDB_ASSIGN_OR_RETURN(projection.skip, ParseExpression());
  }
  if (TryKeyword(Keyword::kLimit)) {
    GRAPHDB_ASSIGN_OR_RETURN(projection.limit, ParseExpression());
  }
  return absl::OkStatus();
}

absl::Status Parser::ParseReturnItems(ProjectionClause& projection) {
  if (TryTake(TokenKind::kStar)) {
    projection.star = true;
    if (!TryTake(TokenKind::kComma)) return absl::OkStatus();
  }
  do {
    ReturnItem item;
    item.begin = Peek().begin;
    GRAPHDB_ASSIGN_OR_RETURN(item.expr, ParseExpression());
    if (TryKeyword(Keyword::kAs)) {
      item.has_alias = true;
      GRAPHDB_ASSIGN_OR_RETURN(item.alias, TakeVariable());
    } else if (item.expr->kind == ExprKind::kVariable) {
      item.has_alias = true;
      item.alias = item.expr->name;
    } else {
      item.alias = std::string(text_.substr(item.begin, PreviousEnd() - item.begin));
    }
    projection.items.push_back(std::move(item));
  } while (TryTake(TokenKind::kComma));
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<Statement>> Parse(absl::string_view text, const Limits& limits,
                                                 ExpansionOf expansion_of) {
  if (text.size() > limits.query_bytes_max) {
    return LimitError("query_bytes_max",
                      absl::StrCat("the statement has ", text.size(),
                                   " bytes, more than query_bytes_max = ", limits.query_bytes_max));
  }
  absl::StatusOr<std::vector<Token>> tokens = Tokenize(text);
  if (!tokens.ok()) return RenderError(tokens.status(), text);
  Parser parser(text, *std::move(tokens), limits, expansion_of);
  auto statement = parser.ParseStatement();
  if (!statement.ok()) return RenderError(statement.status(), text);
  return statement;
}

}  // namespace graphdb::cypher
