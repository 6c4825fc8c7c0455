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

absl::Status ParseIndexKind(TokenReader& in, CommandClause& command) {
  if (in.AtWord("BTREE")) {
    return NotSupported(in.Peek().begin,
                        "BTREE indexes; create a RANGE, TEXT or POINT index instead");
  }
  command.constraint = in.TryWord("CONSTRAINT");
  if (command.constraint) return absl::OkStatus();
  command.lookup = in.TryWord("LOOKUP");
  for (const auto& [word, kind] : kIndexWords) {
    if (!in.TryWord(word)) continue;
    command.index.kind = kind;
    break;
  }
  return in.ExpectWord("INDEX");
}

// FOR (n:Label) or FOR ()-[r:TYPE]-(). Returns the variable.
absl::StatusOr<std::string> ParseIndexedPattern(TokenReader& in, graph::IndexDefinition& index) {
  constexpr absl::string_view kExample = "a pattern such as (n:Label) or ()-[r:TYPE]-()";
  GRAPHDB_RETURN_IF_ERROR(in.ExpectWord("FOR"));
  GRAPHDB_RETURN_IF_ERROR(in.Expect(TokenKind::kLeftParen, kExample));
  index.relationships = in.TryTake(TokenKind::kRightParen);
  if (index.relationships) {
    in.TryTake(TokenKind::kLess);
    GRAPHDB_RETURN_IF_ERROR(in.Expect(TokenKind::kMinus, kExample));
    GRAPHDB_RETURN_IF_ERROR(in.Expect(TokenKind::kLeftBracket, kExample));
  }
  GRAPHDB_ASSIGN_OR_RETURN(std::string variable, in.TakeVariable());
  const bool several = index.kind == IndexKind::kFullText || index.kind == IndexKind::kVector;
  for (bool more = in.TryTake(TokenKind::kColon); more;
       more = several && in.TryTake(TokenKind::kPipe)) {
    const uint32_t begin = in.Peek().begin;
    std::string& label = index.label.empty() ? index.label : index.more_labels.emplace_back();
    GRAPHDB_ASSIGN_OR_RETURN(label, in.TakeName("a label"));
    if (label.empty()) return SyntaxError("UnexpectedSyntax", begin, "a label cannot be empty");
  }
  if (index.relationships) {
    GRAPHDB_RETURN_IF_ERROR(in.Expect(TokenKind::kRightBracket, "']' after one type"));
    GRAPHDB_RETURN_IF_ERROR(in.Expect(TokenKind::kMinus, kExample));
    in.TryTake(TokenKind::kGreater);
    GRAPHDB_RETURN_IF_ERROR(in.Expect(TokenKind::kLeftParen, kExample));
  }
  GRAPHDB_RETURN_IF_ERROR(in.Expect(
      TokenKind::kRightParen, index.relationships ? kExample : "')' after at most one label"));
  return variable;
}

absl::Status ExpectVariable(TokenReader& in, absl::string_view variable) {
  const uint32_t begin = in.Peek().begin;
  GRAPHDB_ASSIGN_OR_RETURN(const std::string found, in.TakeVariable());
  if (found == variable) return absl::OkStatus();
  return SyntaxError("UndefinedVariable", begin,
                     absl::StrCat("variable '", found, "' is not defined"));
}

// EACH labels(n) or [EACH] type(r).
absl::Status ParseLookup(TokenReader& in, absl::string_view variable,
                         const graph::IndexDefinition& index) {
  in.TryWord("EACH");
  GRAPHDB_RETURN_IF_ERROR(in.ExpectWord(index.relationships ? "type" : "labels"));
  GRAPHDB_RETURN_IF_ERROR(in.Expect(TokenKind::kLeftParen, "'('"));
  GRAPHDB_RETURN_IF_ERROR(ExpectVariable(in, variable));
  return in.Expect(TokenKind::kRightParen, "')'");
}

absl::Status ParseProperty(TokenReader& in, absl::string_view variable,
                           graph::IndexDefinition& index) {
  GRAPHDB_RETURN_IF_ERROR(ExpectVariable(in, variable));
  GRAPHDB_RETURN_IF_ERROR(in.Expect(TokenKind::kDot, "'.' and a property"));
  GRAPHDB_ASSIGN_OR_RETURN(index.properties.emplace_back(), in.TakeName("a property"));
  return absl::OkStatus();
}

absl::Status ParseIndexedProperties(TokenReader& in, absl::string_view variable,
                                    graph::IndexDefinition& index) {
  const bool listed = index.kind == IndexKind::kFullText;
  if (listed) {
    GRAPHDB_RETURN_IF_ERROR(in.ExpectWord("EACH"));
    GRAPHDB_RETURN_IF_ERROR(in.Expect(TokenKind::kLeftBracket, "'[' and a list of properties"));
  }
  const bool several = listed || in.TryTake(TokenKind::kLeftParen);
  do {
    GRAPHDB_RETURN_IF_ERROR(ParseProperty(in, variable, index));
  } while (several && in.TryTake(TokenKind::kComma));
  if (listed) return in.Expect(TokenKind::kRightBracket, "',' or ']'");
  return several ? in.Expect(TokenKind::kRightParen, "',' or ')'") : absl::OkStatus();
}

// WITH [n.a, n.b], after the property of a vector index.
absl::Status ParseFilterProperties(TokenReader& in, absl::string_view variable,
                                   graph::IndexDefinition& index) {
  if (index.properties.size() > 1) {
    return SyntaxError("UnexpectedSyntax", in.PreviousEnd() - 1,
                       "a vector index can have only one property; list those for filters in WITH "
                       "[n.a, n.b]");
  }
  if (!in.TryKeyword(Keyword::kWith)) return absl::OkStatus();
  GRAPHDB_RETURN_IF_ERROR(in.Expect(TokenKind::kLeftBracket, "'[' and a list of properties"));
  do {
    GRAPHDB_RETURN_IF_ERROR(ParseProperty(in, variable, index));
  } while (in.TryTake(TokenKind::kComma));
  return in.Expect(TokenKind::kRightBracket, "',' or ']'");
}

absl::Status ParseRequirement(TokenReader& in, graph::IndexDefinition& index) {
  constexpr absl::string_view kChoices = "IS UNIQUE, IS KEY, IS NOT NULL or IS :: and a type";
  const bool is = in.TryKeyword(Keyword::kIs);
  const bool has_colons = in.At(TokenKind::kColon) && in.Peek(1).kind == TokenKind::kColon;
  if (has_colons || (is && in.AtWord("TYPED"))) {
    in.Take();
    if (has_colons) in.Take();
    const uint32_t begin = in.Peek().begin;
    GRAPHDB_ASSIGN_OR_RETURN(const ValueType type, ParseType(in));
    index.kind = IndexKind::kType;
    index.types = StoredTypesOf(type);
    if (index.types != 0) return absl::OkStatus();
    return SyntaxError("InvalidArgumentType", begin,
                       absl::StrCat("a constraint cannot require the type ", type.Text(),
                                    "; use types such as INTEGER or LIST<STRING NOT NULL>"));
  }
  if (is && in.TryPhrase("NOT NULL")) {
    index.kind = IndexKind::kExistence;
    return absl::OkStatus();
  }
  in.TryWord(index.relationships ? "REL RELATIONSHIP" : "NODE");
  if (in.AtWord("KEY")) index.kind = IndexKind::kKey;
  index.unique = is && in.TryWord("KEY UNIQUE");
  return index.unique ? absl::OkStatus() : in.Unexpected(kChoices);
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

absl::Status Parser::ParseCreateIndex(CommandClause& command) {
  command.kind = CommandClause::Kind::kCreate;
  GRAPHDB_RETURN_IF_ERROR(ParseIndexKind(*this, command));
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
  GRAPHDB_ASSIGN_OR_RETURN(const std::string variable, ParseIndexedPattern(*this, command.index));
  GRAPHDB_RETURN_IF_ERROR(ExpectWord(command.constraint ? "REQUIRE" : "ON"));
  GRAPHDB_RETURN_IF_ERROR(command.lookup ? ParseLookup(*this, variable, command.index)
                                         : ParseIndexedProperties(*this, variable, command.index));
  if (command.index.kind == IndexKind::kVector)
    GRAPHDB_RETURN_IF_ERROR(ParseFilterProperties(*this, variable, command.index));
  if (command.constraint) GRAPHDB_RETURN_IF_ERROR(ParseRequirement(*this, command.index));
  if (!TryWord("OPTIONS")) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(command.options, ParseExpression());
  return absl::OkStatus();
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
