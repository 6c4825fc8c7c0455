// The types that follow `IS ::`.
#include <memory>
#include <utility>

#include "core/base/status_macros.h"
#include "core/cypher/parser/parser_internal.h"
#include "core/cypher/value/error.h"

// NOLINTBEGIN(misc-no-recursion): NestingGuard limits the depth.
namespace graphdb::cypher {
namespace {

constexpr size_t kAlternativesMax = 64;

struct TypeName {
  absl::string_view words;
  uint32_t kinds;
};

// A name comes before those that it begins with.
constexpr TypeName kTypeNames[] = {{"BOOLEAN", ValueType::kBoolean},
                                   {"BOOL", ValueType::kBoolean},
                                   {"STRING", ValueType::kString},
                                   {"VARCHAR", ValueType::kString},
                                   {"INTEGER", ValueType::kInteger},
                                   {"INT", ValueType::kInteger},
                                   {"SIGNED INTEGER", ValueType::kInteger},
                                   {"FLOAT", ValueType::kFloat},
                                   {"DATE", ValueType::kDate},
                                   {"LOCAL TIME", ValueType::kLocalTime},
                                   {"TIME WITHOUT TIME ZONE", ValueType::kLocalTime},
                                   {"TIME WITHOUT TIMEZONE", ValueType::kLocalTime},
                                   {"ZONED TIME", ValueType::kZonedTime},
                                   {"TIME WITH TIME ZONE", ValueType::kZonedTime},
                                   {"TIME WITH TIMEZONE", ValueType::kZonedTime},
                                   {"LOCAL DATETIME", ValueType::kLocalDateTime},
                                   {"TIMESTAMP WITHOUT TIME ZONE", ValueType::kLocalDateTime},
                                   {"TIMESTAMP WITHOUT TIMEZONE", ValueType::kLocalDateTime},
                                   {"ZONED DATETIME", ValueType::kZonedDateTime},
                                   {"TIMESTAMP WITH TIME ZONE", ValueType::kZonedDateTime},
                                   {"TIMESTAMP WITH TIMEZONE", ValueType::kZonedDateTime},
                                   {"DURATION", ValueType::kDuration},
                                   {"POINT", ValueType::kPoint},
                                   {"NODE", ValueType::kNode},
                                   {"VERTEX", ValueType::kNode},
                                   {"RELATIONSHIP", ValueType::kRelationship},
                                   {"EDGE", ValueType::kRelationship},
                                   {"MAP", ValueType::kMap},
                                   {"PATH", ValueType::kPath},
                                   {"PATHS", ValueType::kPath},
                                   {"NULL", ValueType::kNull},
                                   {"ANY VALUE", ValueType::kAny},
                                   {"ANY", ValueType::kAny}};

ValueType ListOfType(ValueType items) {
  ValueType list{ValueType::kNull};
  list.lists.push_back(std::move(items));
  return list;
}

absl::StatusOr<ValueType> ParseTypeSuffixes(TokenReader& in, ValueType type) {
  TokenReader::NestingGuard guard(in);
  GRAPHDB_RETURN_IF_ERROR(guard.Check());
  if (in.TryPhrase("NOT NULL") || in.TryTake(TokenKind::kBang))
    type.kinds &= ~uint32_t{ValueType::kNull};
  if (!in.TryWord("LIST ARRAY")) return type;
  return ParseTypeSuffixes(in, ListOfType(std::move(type)));
}

absl::StatusOr<ValueType> ParseTypeName(TokenReader& in) {
  if (in.AtWord("ANY") && in.AtWord("NODE VERTEX RELATIONSHIP EDGE MAP PROPERTY", 1)) in.Take();
  if (in.TryWord("NOTHING")) return ValueType();
  if (in.TryPhrase("PROPERTY VALUE")) return ValueType::PropertyValue();
  const bool list = in.TryWord("LIST ARRAY");
  for (const TypeName& name : kTypeNames) {
    if (list || !in.TryPhrase(name.words)) continue;
    if (name.kinds != ValueType::kAny || !in.At(TokenKind::kLess)) {
      return ValueType{name.kinds | ValueType::kNull};
    }
    break;
  }
  GRAPHDB_RETURN_IF_ERROR(in.Expect(
      TokenKind::kLess, list ? "'<' and a type" : "a type, such as INTEGER or LIST<STRING>"));
  GRAPHDB_ASSIGN_OR_RETURN(ValueType inner, ParseType(in));
  GRAPHDB_RETURN_IF_ERROR(in.Expect(TokenKind::kGreater, "'|' or '>'"));
  return list ? ListOfType(std::move(inner)) : std::move(inner);
}

}  // namespace

absl::StatusOr<ValueType> ParseType(TokenReader& in, uint32_t end_bar) {
  TokenReader::NestingGuard guard(in);
  GRAPHDB_RETURN_IF_ERROR(guard.Check());
  ValueType all;
  size_t count = 0;
  do {
    if (++count > kAlternativesMax) return in.Unexpected("at most 64 alternatives in a type");
    GRAPHDB_ASSIGN_OR_RETURN(ValueType one, ParseTypeName(in));
    GRAPHDB_ASSIGN_OR_RETURN(one, ParseTypeSuffixes(in, std::move(one)));
    all.Add(std::move(one));
  } while (in.Peek().begin < end_bar && in.TryTake(TokenKind::kPipe));
  return all;
}

}  // namespace graphdb::cypher
// NOLINTEND(misc-no-recursion)
