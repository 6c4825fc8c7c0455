#include "sim/rehearse/statement_text.h"

#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/cypher/parser/lexer.h"

namespace graphdb::sim::rehearse {
namespace {

using cypher::Token;
using cypher::TokenKind;

bool IsName(const Token& token) {
  return token.kind == TokenKind::kIdentifier || token.kind == TokenKind::kEscapedIdentifier;
}

bool IsValue(const Token& token) {
  return token.kind == TokenKind::kInteger || token.kind == TokenKind::kFloat ||
         token.kind == TokenKind::kString || token.kind == TokenKind::kParameter ||
         token.keyword == cypher::Keyword::kTrue || token.keyword == cypher::Keyword::kFalse;
}

std::string WordOf(absl::string_view text, const Token& token) {
  const absl::string_view word = text.substr(token.begin, token.end - token.begin);
  return token.kind == TokenKind::kEscapedIdentifier ? cypher::UnquoteIdentifier(word)
                                                     : std::string(word);
}

}  // namespace

std::string StableName(absl::string_view name) {
  constexpr int kGeneratedDigits = 4;
  return absl::c_count_if(name, absl::ascii_isdigit) >= kGeneratedDigits ? "?" : std::string(name);
}

std::string ShapeOf(absl::string_view text) {
  const absl::StatusOr<std::vector<Token>> tokens = cypher::Tokenize(text);
  if (!tokens.ok()) return std::string(text);
  std::string shape;
  for (const Token& token : *tokens) {
    if (token.kind == TokenKind::kEnd || token.kind == TokenKind::kSemicolon) break;
    if (!IsValue(token)) {
      absl::StrAppend(&shape, StableName(WordOf(text, token)), " ");
      continue;
    }
    // The sign of a number and the length of a list belong to the literal.
    for (const char* const sign : {": - ", "= - ", ", - ", "[ - ", "( - "}) {
      if (shape.ends_with(sign)) shape.resize(shape.size() - 2);
    }
    if (shape.ends_with("$ , ")) shape.resize(shape.size() - 4);
    shape += "$ ";
  }
  return shape;
}

std::set<std::string> GraphNamesIn(absl::string_view text) {
  const std::vector<Token> tokens = cypher::Tokenize(text).value_or(std::vector<Token>());
  std::set<std::string> names;
  std::set<std::string> elements;
  std::vector<const Token*> open;  // brackets
  for (size_t i = 2; i + 1 < tokens.size(); ++i) {
    if (tokens[i - 1].partner >= i) open.push_back(&tokens[i - 1]);
    while (!open.empty() && open.back()->partner <= i) open.pop_back();
    if (!IsName(tokens[i])) continue;
    const bool in_map = !open.empty() && open.back()->kind == TokenKind::kLeftBrace;
    const std::string owner = WordOf(text, tokens[i - 2]);
    const bool is_label = tokens[i - 1].kind == TokenKind::kColon && owner != ":" && !in_map;
    if (is_label) elements.insert(owner);
    if (is_label || (tokens[i - 1].kind == TokenKind::kDot && elements.contains(owner))) {
      names.insert(WordOf(text, tokens[i]));
    }
  }
  return names;
}

bool Mentions(absl::string_view text, absl::string_view name) {
  const auto continues = [text](size_t at) {
    return at < text.size() &&
           (absl::ascii_isalnum(static_cast<unsigned char>(text[at])) || text[at] == '_');
  };
  for (size_t at = text.find(name); at != absl::string_view::npos; at = text.find(name, at + 1)) {
    if ((at == 0 || !continues(at - 1)) && !continues(at + name.size())) return true;
  }
  return false;
}

}  // namespace graphdb::sim::rehearse
