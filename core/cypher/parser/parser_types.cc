// The types that follow `IS ::`.
#include <memory>
#include <utility>

#include "absl/strings/str_split.h"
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

}  // namespace

bool Parser::TryPhrase(absl::string_view words) {
  size_t count = 0;
  for (const absl::string_view word : absl::StrSplit(words, ' ')) {
    if (!AtWord(word, count++)) return false;
  }
  at_ += count;
  return true;
}

bool Parser::AtDoubleColon() const {
  return At(TokenKind::kColon) && Peek(1).kind == TokenKind::kColon &&
         AtWord(
             "ANY ARRAY BOOL BOOLEAN DATE DURATION EDGE FLOAT INT INTEGER LIST LOCAL MAP NODE "
             "NOTHING NULL PATH PATHS POINT PROPERTY RELATIONSHIP SIGNED STRING TIME TIMESTAMP "
             "VARCHAR VERTEX ZONED",
             2);
}

absl::StatusOr<ValueType> Parser::ParseType(bool alternatives) {
  NestingGuard guard(*this);
  GRAPHDB_RETURN_IF_ERROR(guard.Check());
  ValueType all;
  size_t count = 0;
  do {
    if (++count > kAlternativesMax) return Unexpected("at most 64 alternatives in a type");
    GRAPHDB_ASSIGN_OR_RETURN(ValueType one, ParseTypeName());
    GRAPHDB_ASSIGN_OR_RETURN(one, ParseTypeSuffixes(std::move(one)));
    all.Add(std::move(one));
  } while (alternatives && TryTake(TokenKind::kPipe));
  return all;
}

absl::StatusOr<ValueType> Parser::ParseTypeSuffixes(ValueType type) {
  NestingGuard guard(*this);
  GRAPHDB_RETURN_IF_ERROR(guard.Check());
  if (TryPhrase("NOT NULL") || TryTake(TokenKind::kBang)) type.kinds &= ~uint32_t{ValueType::kNull};
  if (!TryWord("LIST ARRAY")) return type;
  return ParseTypeSuffixes(ListOfType(std::move(type)));
}

absl::StatusOr<ValueType> Parser::ParseTypeName() {
  if (AtWord("ANY") && AtWord("NODE VERTEX RELATIONSHIP EDGE MAP PROPERTY", 1)) Take();
  if (TryWord("NOTHING")) return ValueType();
  if (TryPhrase("PROPERTY VALUE")) return ValueType::PropertyValue();
  const bool list = TryWord("LIST ARRAY");
  for (const TypeName& name : kTypeNames) {
    if (list || !TryPhrase(name.words)) continue;
    if (name.kinds != ValueType::kAny || !At(TokenKind::kLess)) {
      return ValueType{name.kinds | ValueType::kNull};
    }
    break;
  }
  GRAPHDB_RETURN_IF_ERROR(Expect(
      TokenKind::kLess, list ? "'<' and a type" : "a type, such as INTEGER or LIST<STRING>"));
  GRAPHDB_ASSIGN_OR_RETURN(ValueType inner, ParseType(true));
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kGreater, "'|' or '>'"));
  return list ? ListOfType(std::move(inner)) : std::move(inner);
}

}  // namespace graphdb::cypher
// NOLINTEND(misc-no-recursion)
