#include "core/cypher/parser/token_reader.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
#include "core/cypher/parser/lexer.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {

absl::Status TokenReader::NestingGuard::Check() const {
  if (reader_.nesting_ <= reader_.limits_.nesting_depth_max) return absl::OkStatus();
  return WithOffset(
      LimitError("nesting_depth_max",
                 absl::StrCat("the statement is nested deeper than nesting_depth_max = ",
                              reader_.limits_.nesting_depth_max)),
      reader_.Peek().begin);
}

const Token& TokenReader::Peek(size_t ahead) const {
  return tokens_[std::min(at_ + ahead, tokens_.size() - 1)];
}

bool TokenReader::TryTake(TokenKind kind) {
  if (!At(kind)) return false;
  Take();
  return true;
}

bool TokenReader::TryKeyword(Keyword keyword) {
  if (!AtKeyword(keyword)) return false;
  Take();
  return true;
}

absl::Status TokenReader::Expect(TokenKind kind, absl::string_view what) {
  return TryTake(kind) ? absl::OkStatus() : Unexpected(what);
}

absl::Status TokenReader::ExpectKeyword(Keyword keyword, absl::string_view what) {
  return TryKeyword(keyword) ? absl::OkStatus() : Unexpected(what);
}

absl::Status TokenReader::Unexpected(absl::string_view expected) const {
  constexpr size_t kShown = 40;
  const Token& token = Peek();
  std::string found = "end of the statement";
  if (token.kind != TokenKind::kEnd) {
    const absl::string_view word = TextOf(token);
    found = word.size() > kShown ? "a long token" : absl::StrCat("'", word, "'");
  }
  return SyntaxError("UnexpectedSyntax", token.begin,
                     absl::StrCat("unexpected ", found, ", expected ", expected));
}

bool TokenReader::AtVariable(size_t ahead) const {
  const Token& token = Peek(ahead);
  return token.kind == TokenKind::kEscapedIdentifier ||
         (token.kind == TokenKind::kIdentifier && token.keyword != Keyword::kNull &&
          token.keyword != Keyword::kTrue && token.keyword != Keyword::kFalse);
}

bool TokenReader::IsKeywordVariable() const {
  return IsReserved(Peek().keyword) && keyword_variables_.count(TextOf(Peek())) > 0;
}

bool TokenReader::EndsOperand(size_t ahead) const {
  switch (Peek(ahead).kind) {
    case TokenKind::kIdentifier:
      return AtWord("AND AS ASC CONTAINS DESC ELSE ENDS IN IS OR STARTS THEN XOR", ahead) &&
             keyword_variables_.count(TextOf(Peek(ahead))) == 0;
    case TokenKind::kEscapedIdentifier:
    case TokenKind::kInteger:
    case TokenKind::kFloat:
    case TokenKind::kString:
    case TokenKind::kTextFirst:
    case TokenKind::kParameter:
    case TokenKind::kLeftParen:
    case TokenKind::kLeftBracket:
    case TokenKind::kLeftBrace:
    case TokenKind::kPlus:
    case TokenKind::kMinus:
      return false;
    default:
      return true;
  }
}

bool TokenReader::AtPrefix(Keyword keyword) const {
  return AtKeyword(keyword) && !(IsKeywordVariable() && EndsOperand(1));
}

bool TokenReader::TryDistinct() {
  const bool star = Peek(1).kind == TokenKind::kStar;
  return (star || AtPrefix(Keyword::kDistinct)) && TryKeyword(Keyword::kDistinct);
}

bool TokenReader::AtName() const {
  return At(TokenKind::kIdentifier) || At(TokenKind::kEscapedIdentifier);
}

absl::StatusOr<std::string> TokenReader::TakeVariable() {
  GRAPHDB_ASSIGN_OR_RETURN(std::string name, TakeName("a variable"));
  if (IsReserved(KeywordOf(name))) keyword_variables_.insert(name);
  return name;
}

absl::StatusOr<std::string> TokenReader::TakeName(absl::string_view what) {
  if (!AtName()) return Unexpected(what);
  const Token& token = Take();
  return token.kind == TokenKind::kEscapedIdentifier ? UnquoteIdentifier(TextOf(token))
                                                     : std::string(TextOf(token));
}

bool TokenReader::AtWord(absl::string_view words, size_t ahead) const {
  if (Peek(ahead).kind != TokenKind::kIdentifier) return false;
  for (const absl::string_view word : absl::StrSplit(words, ' ')) {
    if (absl::EqualsIgnoreCase(word, TextOf(Peek(ahead)))) return true;
  }
  return false;
}

bool TokenReader::TryWord(absl::string_view words) {
  if (!AtWord(words)) return false;
  Take();
  return true;
}

absl::Status TokenReader::ExpectWord(absl::string_view word) {
  return TryWord(word) ? absl::OkStatus() : Unexpected(word);
}

bool TokenReader::TryWords(absl::string_view first, absl::string_view second) {
  if (!AtWord(first) || !AtWord(second, 1)) return false;
  at_ += 2;
  return true;
}

bool TokenReader::TryPhrase(absl::string_view words) {
  size_t count = 0;
  for (const absl::string_view word : absl::StrSplit(words, ' ')) {
    if (!AtWord(word, count++)) return false;
  }
  at_ += count;
  return true;
}

}  // namespace graphdb::cypher
