// Index, constraint and transaction commands. SHOW and TERMINATE become a CommandClause followed
// by the projections that YIELD and RETURN stand for.
#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
#include "core/cypher/error.h"
#include "core/cypher/parser_internal.h"

namespace graphdb::cypher {
namespace {

using Kind = CommandClause::Kind;

constexpr absl::string_view kOtherIndexKinds = "BTREE FULLTEXT LOOKUP POINT TEXT VECTOR";
// Shown only by YIELD.
constexpr absl::string_view kCreateStatement = "createStatement";

// In the order in which operators/command.cc fills them.
std::vector<std::string> ColumnsOf(Kind kind) {
  switch (kind) {
    case Kind::kShowIndexes:
      return {"id",         "name",          "state",      "populationPercent", "type",
              "entityType", "labelsOrTypes", "properties", "owningConstraint",  "createStatement"};
    case Kind::kShowConstraints:
      return {"id",         "name",       "type",           "entityType", "labelsOrTypes",
              "properties", "ownedIndex", "createStatement"};
    case Kind::kShowTransactions:
      return {"transactionId", "node",        "currentQuery",           "status",
              "startTime",     "elapsedTime", "estimatedUsedHeapMemory"};
    default:
      return {"transactionId", "message"};
  }
}

std::vector<ReturnItem> ItemsOf(const std::vector<std::string>& names, uint32_t begin) {
  std::vector<ReturnItem> items;
  for (const std::string& name : names) {
    ReturnItem& item = items.emplace_back();
    item.expr = std::make_unique<Expr>();
    item.expr->kind = ExprKind::kVariable;
    item.expr->name = item.alias = name;
    item.expr->begin = item.expr->end = item.begin = begin;
    item.has_alias = true;
  }
  return items;
}

}  // namespace

bool Parser::AtWord(absl::string_view words, size_t ahead) const {
  if (Peek(ahead).kind != TokenKind::kIdentifier) return false;
  for (const absl::string_view word : absl::StrSplit(words, ' ')) {
    if (absl::EqualsIgnoreCase(word, TextOf(Peek(ahead)))) return true;
  }
  return false;
}

bool Parser::TryWord(absl::string_view words) {
  if (!AtWord(words)) return false;
  Take();
  return true;
}

absl::Status Parser::ExpectWord(absl::string_view word) {
  return TryWord(word) ? absl::OkStatus() : Unexpected(word);
}

bool Parser::AtCommand() const {
  if (AtWord("SHOW DROP TERMINATE")) return true;
  if (!AtKeyword(Keyword::kCreate)) return false;
  // "CREATE index = (a)-[:T]->(b)" names a path.
  if (AtWord("INDEX CONSTRAINT", 1)) return Peek(2).kind != TokenKind::kEqual;
  return Peek(1).kind == TokenKind::kIdentifier && AtWord("INDEX", 2);
}

absl::StatusOr<Query> Parser::ParseCommand() {
  Query query;
  query.begin = Peek().begin;
  CommandClause command;
  bool has_rows = false;
  if (TryKeyword(Keyword::kCreate)) {
    GRAPHDB_RETURN_IF_ERROR(ParseCreateIndex(command));
  } else if (TryWord("DROP")) {
    GRAPHDB_RETURN_IF_ERROR(ParseDropIndex(command));
  } else {
    GRAPHDB_RETURN_IF_ERROR(ParseShowOrTerminate(command));
    command.columns = ColumnsOf(command.kind);
    has_rows = true;
  }
  const std::vector<std::string> columns = command.columns;
  SingleQuery& part = query.parts.emplace_back();
  part.clauses.push_back({query.begin, std::move(command)});
  if (has_rows) GRAPHDB_RETURN_IF_ERROR(ParseCommandResult(columns, part));
  return query;
}

absl::Status Parser::ParseIndexName(CommandClause& command) {
  if (At(TokenKind::kParameter)) {
    GRAPHDB_ASSIGN_OR_RETURN(ExprPtr parameter, ParseAtom());
    command.arguments.push_back(std::move(parameter));
    return absl::OkStatus();
  }
  ExprPtr literal = NewExpr(ExprKind::kLiteral, Peek().begin);
  GRAPHDB_ASSIGN_OR_RETURN(std::string name, TakeName("a name"));
  literal->literal = Datum::String(std::move(name));
  command.arguments.push_back(std::move(literal));
  return absl::OkStatus();
}

absl::Status Parser::ParseCreateIndex(CommandClause& command) {
  command.kind = Kind::kCreate;
  if (AtWord(kOtherIndexKinds)) {
    return NotSupported(Peek().begin,
                        absl::StrCat(absl::AsciiStrToUpper(TextOf(Peek())),
                                     " indexes; CREATE INDEX creates a range index, and labels "
                                     "are always indexed"));
  }
  TryWord("RANGE");
  command.constraint = TryWord("CONSTRAINT");
  if (!command.constraint) GRAPHDB_RETURN_IF_ERROR(ExpectWord("INDEX"));
  if (AtKeyword(Keyword::kOn)) {
    return Unexpected(command.constraint ? "FOR (n:Label) REQUIRE n.property IS UNIQUE"
                                         : "FOR (n:Label) ON (n.property)");
  }
  const bool unnamed = (AtWord("FOR") && Peek(1).kind == TokenKind::kLeftParen) ||
                       (AtWord("IF") && AtKeyword(Keyword::kNot, 1));
  if (!unnamed) GRAPHDB_RETURN_IF_ERROR(ParseIndexName(command));
  if (TryWord("IF")) {
    GRAPHDB_RETURN_IF_ERROR(ExpectWord("NOT"));
    GRAPHDB_RETURN_IF_ERROR(ExpectWord("EXISTS"));
    command.conditional = true;
  }
  GRAPHDB_ASSIGN_OR_RETURN(const std::string variable, ParseIndexedNode(command));
  GRAPHDB_RETURN_IF_ERROR(ExpectWord(command.constraint ? "REQUIRE" : "ON"));
  GRAPHDB_RETURN_IF_ERROR(ParseIndexedProperties(variable, command));
  if (command.constraint) GRAPHDB_RETURN_IF_ERROR(ParseRequirement());
  if (AtWord("OPTIONS")) return NotSupported(Peek().begin, "OPTIONS of an index or constraint");
  return absl::OkStatus();
}

// FOR (n:Label). Returns the variable.
absl::StatusOr<std::string> Parser::ParseIndexedNode(CommandClause& command) {
  GRAPHDB_RETURN_IF_ERROR(ExpectWord("FOR"));
  if (AtRelationshipsPattern()) {
    return NotSupported(Peek().begin, "indexes and constraints on relationships");
  }
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kLeftParen, "a node pattern such as (n:Label)"));
  GRAPHDB_ASSIGN_OR_RETURN(std::string variable, TakeVariable());
  if (TryTake(TokenKind::kColon)) {
    const uint32_t begin = Peek().begin;
    GRAPHDB_ASSIGN_OR_RETURN(command.label, TakeName("a label"));
    if (command.label.empty()) {
      return SyntaxError("UnexpectedSyntax", begin, "a label cannot be empty");
    }
  }
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "')' after at most one label"));
  return variable;
}

absl::Status Parser::ParseIndexedProperties(absl::string_view variable, CommandClause& command) {
  const bool several = TryTake(TokenKind::kLeftParen);
  do {
    const uint32_t begin = Peek().begin;
    GRAPHDB_ASSIGN_OR_RETURN(const std::string owner, TakeVariable());
    if (owner != variable) {
      return SyntaxError("UndefinedVariable", begin,
                         absl::StrCat("variable '", owner, "' is not defined"));
    }
    GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kDot, "'.' and a property"));
    GRAPHDB_ASSIGN_OR_RETURN(std::string property, TakeName("a property"));
    command.properties.push_back(std::move(property));
  } while (several && TryTake(TokenKind::kComma));
  return several ? Expect(TokenKind::kRightParen, "',' or ')'") : absl::OkStatus();
}

absl::Status Parser::ParseRequirement() {
  const uint32_t begin = Peek().begin;
  const bool is = TryKeyword(Keyword::kIs);
  TryWord("NODE");
  if (is && TryWord("UNIQUE")) return absl::OkStatus();
  absl::string_view kind;
  if (AtWord("KEY")) kind = "key";
  if (AtKeyword(Keyword::kNot)) kind = "existence";
  if (At(TokenKind::kColon) || AtWord("TYPED")) kind = "property type";
  if (kind.empty()) return Unexpected("IS UNIQUE");
  return NotSupported(begin, absl::StrCat(kind, " constraints; only IS UNIQUE is available"));
}

absl::Status Parser::ParseDropIndex(CommandClause& command) {
  command.kind = Kind::kDrop;
  command.constraint = AtWord("CONSTRAINT");
  if (!TryWord("INDEX CONSTRAINT")) return Unexpected("INDEX or CONSTRAINT");
  if (AtKeyword(Keyword::kOn)) return Unexpected("a name; SHOW INDEXES lists the names");
  GRAPHDB_RETURN_IF_ERROR(ParseIndexName(command));
  command.conditional = TryWord("IF");
  return command.conditional ? ExpectWord("EXISTS") : absl::OkStatus();
}

absl::Status Parser::ParseShowOrTerminate(CommandClause& command) {
  const bool show = AtWord("SHOW");
  Take();
  if (TryWord("TRANSACTION TRANSACTIONS")) {
    command.kind = show ? Kind::kShowTransactions : Kind::kTerminate;
    const bool ends =
        At(TokenKind::kEnd) || At(TokenKind::kSemicolon) || AtWord("YIELD WHERE RETURN");
    if (ends) return show ? absl::OkStatus() : Unexpected("a transaction id in quotes");
    do {
      GRAPHDB_ASSIGN_OR_RETURN(ExprPtr id, ParseExpression());
      command.arguments.push_back(std::move(id));
    } while (TryTake(TokenKind::kComma));
    return absl::OkStatus();
  }
  if (!show) return Unexpected("TRANSACTION");
  if (AtWord("INDEX INDEXES", 1) && (AtWord("RANGE") || AtWord(kOtherIndexKinds))) {
    command.type = absl::AsciiStrToUpper(TextOf(Take()));
  } else if (AtWord("CONSTRAINT CONSTRAINTS", 1)) {
    TryWord("ALL UNIQUE UNIQUENESS");
  } else {
    TryWord("ALL");
  }
  command.kind = AtWord("INDEX INDEXES") ? Kind::kShowIndexes : Kind::kShowConstraints;
  if (TryWord("INDEX INDEXES CONSTRAINT CONSTRAINTS")) return absl::OkStatus();
  return Unexpected("INDEXES, CONSTRAINTS or TRANSACTIONS");
}

absl::Status Parser::ParseCommandResult(std::vector<std::string> columns, SingleQuery& query) {
  const uint32_t begin = Peek().begin;
  ProjectionClause yielded;
  if (TryKeyword(Keyword::kYield)) {
    GRAPHDB_ASSIGN_OR_RETURN(yielded, ParseProjection(false));
    for (const ReturnItem& item : yielded.items) {
      if (item.expr->kind == ExprKind::kVariable && !yielded.star) continue;
      return SyntaxError("UnexpectedSyntax", item.begin, "YIELD takes * or names of columns");
    }
    if (std::exchange(yielded.star, false)) yielded.items = ItemsOf(columns, begin);
  } else {
    std::erase(columns, kCreateStatement);
    yielded.items = ItemsOf(columns, begin);
    if (TryKeyword(Keyword::kWhere)) {
      GRAPHDB_ASSIGN_OR_RETURN(yielded.where, ParseExpression());
    }
  }
  ProjectionClause result;
  if (TryKeyword(Keyword::kReturn)) {
    GRAPHDB_ASSIGN_OR_RETURN(result, ParseProjection(true));
  } else {
    columns.clear();
    for (const ReturnItem& item : yielded.items) columns.push_back(item.alias);
    result.is_return = true;
    result.items = ItemsOf(columns, begin);
  }
  query.clauses.push_back({begin, std::move(yielded)});
  query.clauses.push_back({begin, std::move(result)});
  return absl::OkStatus();
}

}  // namespace graphdb::cypher
