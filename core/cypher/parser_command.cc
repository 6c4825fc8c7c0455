// Recognizes commands, and parses CREATE and DROP of indexes and constraints.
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

// What Neo4j's administrative commands create, drop or change.
constexpr absl::string_view kAdministered = "ALIAS COMPOSITE DATABASE ROLE SERVER USER";

// A range index has no settings, so its options can only repeat the defaults.
absl::Status CheckRangeOptions(const Expr& options) {
  if (options.kind != ExprKind::kMap)
    return NotSupported(options.begin, "OPTIONS other than a map");
  for (size_t i = 0; i < options.args.size(); ++i) {
    const Expr& value = *options.args[i];
    const bool is_provider = absl::EqualsIgnoreCase(options.names[i], "indexProvider") &&
                             value.literal.is_string() && value.literal.string() == "range-1.0";
    const bool is_config = absl::EqualsIgnoreCase(options.names[i], "indexConfig") &&
                           value.kind == ExprKind::kMap && value.args.empty();
    if (is_provider || is_config) continue;
    return NotSupported(value.begin,
                        "options other than indexProvider: 'range-1.0' and an empty indexConfig");
  }
  return absl::OkStatus();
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

absl::Status Parser::RefuseAdministration() const {
  const uint32_t begin = Peek().begin;
  // "CREATE user = (a)-[:T]->(b)" names a path.
  const bool creates = AtWord("CREATE") && Peek(2).kind != TokenKind::kEqual &&
                       (AtWord(kAdministered, 1) || AtWord("OR", 1));
  const bool changes = AtWord("DROP START STOP") && AtWord(kAdministered, 1);
  if (!creates && !changes &&
      !AtWord("ALTER DEALLOCATE DENY ENABLE GRANT REALLOCATE RENAME REVOKE")) {
    return absl::OkStatus();
  }
  return NotSupported(begin,
                      "commands that change databases, users, roles or servers; use graphdb-cli");
}

absl::StatusOr<Query> Parser::ParseCommand() {
  Query query;
  query.begin = Peek().begin;
  SingleQuery& part = query.parts.emplace_back();
  if (AtWord("SHOW TERMINATE")) {
    GRAPHDB_RETURN_IF_ERROR(ParseShowOrTerminate(part));
    return query;
  }
  CommandClause command;
  const bool creates = Take().keyword == Keyword::kCreate;
  GRAPHDB_RETURN_IF_ERROR(creates ? ParseCreateIndex(command) : ParseDropIndex(command));
  part.clauses.push_back({query.begin, std::move(command)});
  return query;
}

absl::Status Parser::ParseCommandName(CommandClause& command) {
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
  if (!unnamed) GRAPHDB_RETURN_IF_ERROR(ParseCommandName(command));
  if (TryWord("IF")) {
    GRAPHDB_RETURN_IF_ERROR(ExpectWord("NOT"));
    GRAPHDB_RETURN_IF_ERROR(ExpectWord("EXISTS"));
    command.conditional = true;
  }
  GRAPHDB_ASSIGN_OR_RETURN(const std::string variable, ParseIndexedNode(command));
  GRAPHDB_RETURN_IF_ERROR(ExpectWord(command.constraint ? "REQUIRE" : "ON"));
  GRAPHDB_RETURN_IF_ERROR(ParseIndexedProperties(variable, command));
  if (command.constraint) GRAPHDB_RETURN_IF_ERROR(ParseRequirement());
  if (!TryWord("OPTIONS")) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(const ExprPtr options, ParseExpression());
  return CheckRangeOptions(*options);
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
  GRAPHDB_RETURN_IF_ERROR(ParseCommandName(command));
  command.conditional = TryWord("IF");
  return command.conditional ? ExpectWord("EXISTS") : absl::OkStatus();
}

}  // namespace graphdb::cypher
