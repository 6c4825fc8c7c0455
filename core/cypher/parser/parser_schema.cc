// CREATE and DROP of indexes and constraints.
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/parser/parser_internal.h"
#include "core/cypher/value/error.h"
#include "core/graph/property_type.h"

namespace graphdb::cypher {
namespace {

using graph::IndexKind;

constexpr std::pair<absl::string_view, IndexKind> kIndexWords[] = {
    {"RANGE", IndexKind::kRange},
    {"TEXT", IndexKind::kText},
    {"POINT", IndexKind::kPoint},
    {"FULLTEXT", IndexKind::kFullText},
    {"VECTOR", IndexKind::kVector}};

// As in graph/property_type.h; 0 if a constraint cannot require the type.
uint32_t StoredTypesOf(const ValueType& type) {
  static_assert(ValueType::kStorable == (1u << graph::kScalarTypes) - 1);
  if ((type.kinds & ~ValueType::kStorable) != ValueType::kNull) return 0;
  uint32_t types = type.kinds & ValueType::kStorable;
  for (const ValueType& items : type.lists) {
    const bool is_one_type = (items.kinds & (items.kinds - 1)) == 0 && items.lists.empty();
    if (!is_one_type || (items.kinds & ValueType::kStorable) == 0) return 0;
    types |= items.kinds << graph::kScalarTypes;
  }
  return types;
}

}  // namespace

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

absl::Status Parser::ParseIndexKind(CommandClause& command) {
  if (AtWord("BTREE")) {
    return NotSupported(Peek().begin, "BTREE indexes; create a RANGE, TEXT or POINT index instead");
  }
  command.constraint = TryWord("CONSTRAINT");
  if (command.constraint) return absl::OkStatus();
  command.lookup = TryWord("LOOKUP");
  for (const auto& [word, kind] : kIndexWords) {
    if (!TryWord(word)) continue;
    command.index.kind = kind;
    break;
  }
  return ExpectWord("INDEX");
}

absl::Status Parser::ParseCreateIndex(CommandClause& command) {
  command.kind = CommandClause::Kind::kCreate;
  GRAPHDB_RETURN_IF_ERROR(ParseIndexKind(command));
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
  GRAPHDB_ASSIGN_OR_RETURN(const std::string variable, ParseIndexedPattern(command.index));
  GRAPHDB_RETURN_IF_ERROR(ExpectWord(command.constraint ? "REQUIRE" : "ON"));
  GRAPHDB_RETURN_IF_ERROR(command.lookup ? ParseLookup(variable, command.index)
                                         : ParseIndexedProperties(variable, command.index));
  if (command.index.kind == IndexKind::kVector)
    GRAPHDB_RETURN_IF_ERROR(ParseFilterProperties(variable, command.index));
  if (command.constraint) GRAPHDB_RETURN_IF_ERROR(ParseRequirement(command.index));
  if (!TryWord("OPTIONS")) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(command.options, ParseExpression());
  return absl::OkStatus();
}

// FOR (n:Label) or FOR ()-[r:TYPE]-(). Returns the variable.
absl::StatusOr<std::string> Parser::ParseIndexedPattern(graph::IndexDefinition& index) {
  constexpr absl::string_view kExample = "a pattern such as (n:Label) or ()-[r:TYPE]-()";
  GRAPHDB_RETURN_IF_ERROR(ExpectWord("FOR"));
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kLeftParen, kExample));
  index.relationships = TryTake(TokenKind::kRightParen);
  if (index.relationships) {
    TryTake(TokenKind::kLess);
    GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kMinus, kExample));
    GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kLeftBracket, kExample));
  }
  GRAPHDB_ASSIGN_OR_RETURN(std::string variable, TakeVariable());
  const bool several = index.kind == IndexKind::kFullText || index.kind == IndexKind::kVector;
  for (bool more = TryTake(TokenKind::kColon); more; more = several && TryTake(TokenKind::kPipe)) {
    const uint32_t begin = Peek().begin;
    std::string& label = index.label.empty() ? index.label : index.more_labels.emplace_back();
    GRAPHDB_ASSIGN_OR_RETURN(label, TakeName("a label"));
    if (label.empty()) return SyntaxError("UnexpectedSyntax", begin, "a label cannot be empty");
  }
  if (index.relationships) {
    GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightBracket, "']' after one type"));
    GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kMinus, kExample));
    TryTake(TokenKind::kGreater);
    GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kLeftParen, kExample));
  }
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen,
                                 index.relationships ? kExample : "')' after at most one label"));
  return variable;
}

absl::Status Parser::ExpectVariable(absl::string_view variable) {
  const uint32_t begin = Peek().begin;
  GRAPHDB_ASSIGN_OR_RETURN(const std::string found, TakeVariable());
  if (found == variable) return absl::OkStatus();
  return SyntaxError("UndefinedVariable", begin,
                     absl::StrCat("variable '", found, "' is not defined"));
}

// EACH labels(n) or [EACH] type(r).
absl::Status Parser::ParseLookup(absl::string_view variable, const graph::IndexDefinition& index) {
  TryWord("EACH");
  GRAPHDB_RETURN_IF_ERROR(ExpectWord(index.relationships ? "type" : "labels"));
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kLeftParen, "'('"));
  GRAPHDB_RETURN_IF_ERROR(ExpectVariable(variable));
  return Expect(TokenKind::kRightParen, "')'");
}

absl::Status Parser::ParseIndexedProperties(absl::string_view variable,
                                            graph::IndexDefinition& index) {
  const bool listed = index.kind == IndexKind::kFullText;
  if (listed) {
    GRAPHDB_RETURN_IF_ERROR(ExpectWord("EACH"));
    GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kLeftBracket, "'[' and a list of properties"));
  }
  const bool several = listed || TryTake(TokenKind::kLeftParen);
  do {
    GRAPHDB_RETURN_IF_ERROR(ParseProperty(variable, index));
  } while (several && TryTake(TokenKind::kComma));
  if (listed) return Expect(TokenKind::kRightBracket, "',' or ']'");
  return several ? Expect(TokenKind::kRightParen, "',' or ')'") : absl::OkStatus();
}

absl::Status Parser::ParseProperty(absl::string_view variable, graph::IndexDefinition& index) {
  GRAPHDB_RETURN_IF_ERROR(ExpectVariable(variable));
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kDot, "'.' and a property"));
  GRAPHDB_ASSIGN_OR_RETURN(index.properties.emplace_back(), TakeName("a property"));
  return absl::OkStatus();
}

// WITH [n.a, n.b], after the property of a vector index.
absl::Status Parser::ParseFilterProperties(absl::string_view variable,
                                           graph::IndexDefinition& index) {
  if (index.properties.size() > 1) {
    return SyntaxError("UnexpectedSyntax", PreviousEnd() - 1,
                       "a vector index can have only one property; list those for filters in WITH "
                       "[n.a, n.b]");
  }
  if (!TryKeyword(Keyword::kWith)) return absl::OkStatus();
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kLeftBracket, "'[' and a list of properties"));
  do {
    GRAPHDB_RETURN_IF_ERROR(ParseProperty(variable, index));
  } while (TryTake(TokenKind::kComma));
  return Expect(TokenKind::kRightBracket, "',' or ']'");
}

absl::Status Parser::ParseRequirement(graph::IndexDefinition& index) {
  constexpr absl::string_view kChoices = "IS UNIQUE, IS KEY, IS NOT NULL or IS :: and a type";
  const bool is = TryKeyword(Keyword::kIs);
  const bool has_colons = At(TokenKind::kColon) && Peek(1).kind == TokenKind::kColon;
  if (has_colons || (is && AtWord("TYPED"))) {
    at_ += has_colons ? 2 : 1;
    const uint32_t begin = Peek().begin;
    GRAPHDB_ASSIGN_OR_RETURN(const ValueType type, ParseType(/*alternatives=*/true));
    index.kind = IndexKind::kType;
    index.types = StoredTypesOf(type);
    if (index.types != 0) return absl::OkStatus();
    return SyntaxError("InvalidArgumentType", begin,
                       absl::StrCat("a constraint cannot require the type ", type.Text(),
                                    "; use types such as INTEGER or LIST<STRING NOT NULL>"));
  }
  if (is && TryPhrase("NOT NULL")) {
    index.kind = IndexKind::kExistence;
    return absl::OkStatus();
  }
  TryWord(index.relationships ? "REL RELATIONSHIP" : "NODE");
  if (AtWord("KEY")) index.kind = IndexKind::kKey;
  index.unique = is && TryWord("KEY UNIQUE");
  return index.unique ? absl::OkStatus() : Unexpected(kChoices);
}

absl::Status Parser::ParseDropIndex(CommandClause& command) {
  command.kind = CommandClause::Kind::kDrop;
  command.constraint = AtWord("CONSTRAINT");
  if (!TryWord("INDEX CONSTRAINT")) return Unexpected("INDEX or CONSTRAINT");
  if (AtKeyword(Keyword::kOn)) return Unexpected("a name; SHOW INDEXES lists the names");
  GRAPHDB_RETURN_IF_ERROR(ParseCommandName(command));
  command.conditional = TryWord("IF");
  return command.conditional ? ExpectWord("EXISTS") : absl::OkStatus();
}

}  // namespace graphdb::cypher
