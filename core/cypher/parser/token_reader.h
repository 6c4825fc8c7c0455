// TokenReader: the position in the tokens of a statement, and the words that it has declared as
// variables. The parser and the parts of the grammar that need no expressions read through it.
//
// Invariant: every function that can recurse holds a NestingGuard.
//
// One object per statement; not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cypher/parser/token.h"
#include "core/cypher/value/limits.h"

namespace graphdb::cypher {

class TokenReader {
 public:
  TokenReader(absl::string_view text, std::vector<Token> tokens, const Limits& limits)
      : text_(text), tokens_(std::move(tokens)), limits_(limits) {}

  class NestingGuard {
   public:
    explicit NestingGuard(TokenReader& reader) : reader_(reader) { ++reader_.nesting_; }
    ~NestingGuard() { --reader_.nesting_; }
    absl::Status Check() const;

   private:
    TokenReader& reader_;
  };

  const Token& Peek(size_t ahead = 0) const;
  bool At(TokenKind kind) const { return Peek().kind == kind; }
  bool AtKeyword(Keyword keyword, size_t ahead = 0) const {
    return Peek(ahead).kind == TokenKind::kIdentifier && Peek(ahead).keyword == keyword;
  }
  const Token& Take() { return tokens_[at_ + 1 < tokens_.size() ? at_++ : at_]; }
  bool TryTake(TokenKind kind);
  bool TryKeyword(Keyword keyword);
  absl::Status Expect(TokenKind kind, absl::string_view what);
  absl::Status ExpectKeyword(Keyword keyword, absl::string_view what);
  absl::Status Unexpected(absl::string_view expected) const;
  absl::string_view TextOf(const Token& token) const {
    return text_.substr(token.begin, token.end - token.begin);
  }
  uint32_t PreviousEnd() const { return at_ == 0 ? 0 : tokens_[at_ - 1].end; }
  // Whether a variable could be declared here.
  bool AtVariable(size_t ahead = 0) const;
  // Whether the next word is reserved, and the statement has declared a variable of that name.
  bool IsKeywordVariable() const;
  // Whether that token can only follow an operand, and cannot begin one.
  bool EndsOperand(size_t ahead) const;
  // Whether the next word is this keyword, and not a variable of that name.
  bool AtPrefix(Keyword keyword) const;
  bool TryDistinct();
  bool AtName() const;  // any word, reserved or not
  absl::StatusOr<std::string> TakeVariable();
  absl::StatusOr<std::string> TakeName(absl::string_view what);

  // `words`, `first` and `second` are alternatives, separated by spaces.
  bool AtWord(absl::string_view words, size_t ahead = 0) const;
  bool TryWord(absl::string_view words);
  absl::Status ExpectWord(absl::string_view word);
  bool TryWords(absl::string_view first, absl::string_view second);
  // The words of a phrase follow each other.
  bool TryPhrase(absl::string_view words);

 protected:
  const absl::string_view text_;
  const std::vector<Token> tokens_;
  const Limits& limits_;
  size_t at_ = 0;

 private:
  std::set<std::string, std::less<>> keyword_variables_;
  uint32_t nesting_ = 0;
};

}  // namespace graphdb::cypher
