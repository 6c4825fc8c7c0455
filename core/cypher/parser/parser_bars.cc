// Tells the '|' before the projection of a comprehension from those between labels or types, as in
// [x IN list WHERE x:A|B | x.name].
#include <set>

#include "core/cypher/parser/parser_internal.h"

namespace graphdb::cypher {
namespace {

using Names = std::set<absl::string_view>;

int ChangeOfDepth(const TokenReader& in, size_t ahead) {
  using enum TokenKind;
  const TokenKind kind = in.Peek(ahead).kind;
  if (kind == kLeftParen || kind == kLeftBracket || kind == kLeftBrace) return 1;
  return kind == kRightParen || kind == kRightBracket || kind == kRightBrace ? -1 : 0;
}

bool MayBeLabel(const TokenReader& in, size_t ahead, const Names& variables) {
  using enum TokenKind;
  const Token& token = in.Peek(ahead);
  if (token.kind != kIdentifier && token.kind != kEscapedIdentifier) {
    return token.kind == kBang || token.kind == kPercent || token.kind == kColon ||
           token.kind == kDollar || token.kind == kLeftParen ||
           (token.kind == kParameter && in.Peek(ahead + 1).kind == kLeftParen);
  }
  return in.Peek(ahead + 1).kind != kDot && ChangeOfDepth(in, ahead + 1) != 1 &&
         !variables.contains(in.TextOf(token));
}

Names VariablesOf(const Expr& comprehension) {
  if (comprehension.pattern == nullptr) return {comprehension.name};
  Names names = {comprehension.pattern->variable};
  for (const auto& node : comprehension.pattern->nodes) names.insert(node.variable);
  for (const auto& step : comprehension.pattern->relationships) names.insert(step.variable);
  return names;
}

}  // namespace

// As in Neo4j, it is the last bar outside brackets. But the projection may itself end with a test
// such as x:A|B, which Neo4j refuses. Then it is the last bar before that test.
uint32_t BarBeforeProjection(const TokenReader& in, const Expr& comprehension) {
  const Names variables = VariablesOf(comprehension);
  uint32_t separator = kAnyBar;
  bool in_later_test = false;  // A test of labels or types has begun after `separator`.
  int depth = 0, open_cases = 0;
  for (size_t i = 0; depth >= 0 && in.Peek(i).kind != TokenKind::kEnd; ++i) {
    depth += ChangeOfDepth(in, i);
    if (depth != 0 || (i > 0 && in.Peek(i - 1).kind == TokenKind::kDot)) continue;
    const bool is_label = i > 0 && in.Peek(i - 1).kind == TokenKind::kColon;
    if (in.AtWord("CASE", i) && !is_label) ++open_cases;
    if (in.AtWord("END", i) && !is_label && open_cases > 0) --open_cases;
    if (open_cases > 0) continue;
    if (in.Peek(i).kind == TokenKind::kColon || in.AtWord("IS", i)) {
      in_later_test = separator != kAnyBar;
    } else if (in.Peek(i).kind == TokenKind::kPipe &&
               !(in_later_test && MayBeLabel(in, i + 1, variables))) {
      separator = in.Peek(i).begin;
      in_later_test = false;
    }
  }
  return separator;
}

}  // namespace graphdb::cypher
