// Patterns: paths, nodes, relationships.
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/parser/lexer.h"
#include "core/cypher/parser/parser_internal.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {

absl::StatusOr<std::vector<PathPattern>> Parser::ParsePattern(PatternUse use) {
  std::vector<PathPattern> paths;
  do {
    GRAPHDB_ASSIGN_OR_RETURN(PathPattern path, ParsePathPattern(use));
    paths.push_back(std::move(path));
  } while (TryTake(TokenKind::kComma));
  return paths;
}

absl::StatusOr<PathPattern> Parser::ParsePathPattern(PatternUse use) {
  PathPattern path;
  path.begin = Peek().begin;
  if (AtVariable() && Peek(1).kind == TokenKind::kEqual) {
    GRAPHDB_ASSIGN_OR_RETURN(path.variable, TakeVariable());
    Take();
  }
  if (use == PatternUse::kMatched && AtSelector()) {
    GRAPHDB_RETURN_IF_ERROR(ParseSelector(path));
  } else if (use == PatternUse::kMatched && AtPathMode()) {
    ParsePathMode(path);
  }
  const bool function = AtShortest() && !path.selector && !path.written_mode;
  GRAPHDB_RETURN_IF_ERROR(function ? ParseShortest(path) : ParsePatternElement(path, use));
  GRAPHDB_RETURN_IF_ERROR(SimplifyQuantified(path));
  return path;
}

bool Parser::AtShortest() const {
  return Peek(1).kind == TokenKind::kLeftParen && AtWord("shortestPath allShortestPaths");
}

absl::Status Parser::ParseShortest(PathPattern& path) {
  const uint32_t begin = Peek().begin;
  path.shortest = AtWord("shortestPath") ? Shortest::kOne : Shortest::kAll;
  at_ += 2;
  GRAPHDB_RETURN_IF_ERROR(ParsePatternElement(path, PatternUse::kInExpression));
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "')'"));
  if (path.relationships.size() == 1 && !path.relationships[0].variable_length &&
      path.relationships[0].variable.empty()) {
    path.relationships[0].variable_length = true;
    path.relationships[0].max = path.relationships[0].min = 1;
  }
  if (path.relationships.size() != 1 || !path.relationships[0].variable_length) {
    return SyntaxError("InvalidRelationshipPattern", begin,
                       "a shortest path takes one relationship of variable length, such as "
                       "(a)-[*]->(b)");
  }
  if (path.relationships[0].min > 1) {
    return SyntaxError("InvalidRelationshipPattern", path.relationships[0].begin,
                       "the lower bound of a shortest path must be 0 or 1; for a higher one, add "
                       "a condition on length() of the path");
  }
  return absl::OkStatus();
}

// allShortestPaths(...) is [p = allShortestPaths(...) | p], and shortestPath(...) is the head of
// such a list.
Parser::ExprOr Parser::ParseShortestExpression() {
  const uint32_t begin = Peek().begin;
  DepthScope scope(*this);
  ExprPtr paths = NewExpr(ExprKind::kPatternComprehension, begin);
  paths->pattern = std::make_unique<PathPattern>();
  PathPattern& pattern = *paths->pattern;
  pattern.begin = begin;
  pattern.variable = absl::StrCat("shortest path at ", begin);
  GRAPHDB_RETURN_IF_ERROR(ParseShortest(pattern));
  paths->args.resize(2);
  paths->args[1] = NewExpr(ExprKind::kVariable, begin);
  paths->args[1]->name = pattern.variable;
  if (pattern.shortest == Shortest::kAll) return Finish(std::move(paths), scope.deepest());
  ExprPtr head = NewExpr(ExprKind::kFunction, begin);
  head->name = "head";
  GRAPHDB_ASSIGN_OR_RETURN(head->args.emplace_back(), Finish(std::move(paths), scope.deepest()));
  return Finish(std::move(head));
}

absl::Status Parser::ParsePatternElement(PathPattern& path, PatternUse use) {
  NestingGuard guard(*this);
  GRAPHDB_RETURN_IF_ERROR(guard.Check());
  const auto at_quantified = [&] { return use == PatternUse::kMatched && AtQuantifiedPath(); };
  if (AtPathInParentheses() && !at_quantified()) {
    GRAPHDB_RETURN_IF_ERROR(ParsePathInParentheses(path, use));
    if (!At(TokenKind::kLeftParen)) return absl::OkStatus();
    return NotSupported(Peek().begin, "a pattern after a path in parentheses without a quantifier");
  }
  // The node on either side of a quantified path may be left out.
  for (bool after_quantified = false;;) {
    if (at_quantified() || (after_quantified && !At(TokenKind::kLeftParen))) {
      path.nodes.emplace_back().begin = Peek().begin;
    } else {
      GRAPHDB_ASSIGN_OR_RETURN(path.nodes.emplace_back(), ParseNodePattern(use));
    }
    after_quantified = at_quantified();
    if (!after_quantified && !At(TokenKind::kMinus) && !At(TokenKind::kLess)) break;
    GRAPHDB_ASSIGN_OR_RETURN(
        path.relationships.emplace_back(),
        after_quantified ? ParseQuantifiedPath() : ParseRelationshipPattern(use));
  }
  if (!AtPathInParentheses()) return absl::OkStatus();
  return NotSupported(Peek().begin,
                      use == PatternUse::kMatched
                          ? "a path in parentheses without a quantifier as a part of a pattern"
                          : "a quantified path outside MATCH");
}

// In (IS Book) and (WHERE true), the word is no variable.
bool Parser::AtElementVariable() const {
  if (!AtWord("IS WHERE")) return AtName();
  const TokenKind next = Peek(1).kind;
  return next == TokenKind::kRightParen || next == TokenKind::kRightBracket ||
         next == TokenKind::kColon || next == TokenKind::kLeftBrace || next == TokenKind::kStar ||
         AtWord("IS WHERE", 1);
}

absl::Status Parser::AddCondition(ExprPtr condition, ExprPtr& where) {
  if (condition == nullptr) return absl::OkStatus();
  if (where == nullptr) {
    where = std::move(condition);
    return absl::OkStatus();
  }
  ExprPtr both = NewExpr(ExprKind::kAnd, condition->begin);
  both->args.push_back(std::move(where));
  both->args.push_back(std::move(condition));
  GRAPHDB_ASSIGN_OR_RETURN(where, Finish(std::move(both)));
  return absl::OkStatus();
}

absl::Status Parser::ParseInlineWhere(ExprPtr& where) {
  if (!TryKeyword(Keyword::kWhere)) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(ExprPtr condition, ParseExpression());
  return AddCondition(std::move(condition), where);
}

absl::StatusOr<NodePattern> Parser::ParseNodePattern(PatternUse use) {
  NodePattern node;
  node.begin = Peek().begin;
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kLeftParen, "a node pattern: '('"));
  if (AtElementVariable()) {
    GRAPHDB_ASSIGN_OR_RETURN(node.variable, TakeVariable());
  }
  if (TryLabelsStart()) GRAPHDB_RETURN_IF_ERROR(ParseNodeLabels(node, use));
  GRAPHDB_ASSIGN_OR_RETURN(node.properties, ParsePatternProperties());
  GRAPHDB_RETURN_IF_ERROR(ParseInlineWhere(node.where));
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "a label, properties or ')'"));
  return node;
}

absl::StatusOr<ExprPtr> Parser::ParsePatternProperties() {
  if (At(TokenKind::kLeftBrace)) return ParseMap();
  if (At(TokenKind::kParameter)) return ParseAtom();
  return ExprPtr();
}

absl::StatusOr<RelationshipPattern> Parser::ParseRelationshipPattern(PatternUse use) {
  RelationshipPattern relationship;
  relationship.begin = Peek().begin;
  const bool left = TryTake(TokenKind::kLess);
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kMinus, "'-' of a relationship"));
  if (TryTake(TokenKind::kLeftBracket)) {
    GRAPHDB_RETURN_IF_ERROR(ParseRelationshipDetail(relationship, use));
    GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightBracket, "']'"));
  }
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kMinus, "'-' of a relationship"));
  const bool right = TryTake(TokenKind::kGreater);
  relationship.both_arrows = left && right;
  relationship.direction = left == right ? PatternDirection::kBoth
                           : left        ? PatternDirection::kLeft
                                         : PatternDirection::kRight;
  if (!AtQuantifier()) return relationship;
  if (use != PatternUse::kMatched) return NotSupported(Peek().begin, "a quantifier outside MATCH");
  return QuantifyRelationship(std::move(relationship));
}

absl::Status Parser::ParseRelationshipDetail(RelationshipPattern& relationship, PatternUse use) {
  if (AtElementVariable()) {
    GRAPHDB_ASSIGN_OR_RETURN(relationship.variable, TakeVariable());
  }
  if (TryLabelsStart()) GRAPHDB_RETURN_IF_ERROR(ParseRelationshipTypes(relationship, use));
  if (At(TokenKind::kDotDot)) {
    return SyntaxError("InvalidRelationshipPattern", Peek().begin,
                       "the length of a relationship begins with '*'");
  }
  if (TryTake(TokenKind::kStar)) GRAPHDB_RETURN_IF_ERROR(ParseLength(relationship));
  GRAPHDB_ASSIGN_OR_RETURN(relationship.properties, ParsePatternProperties());
  return ParseInlineWhere(relationship.where);
}

absl::Status Parser::ParseLength(RelationshipPattern& relationship) {
  relationship.variable_length = true;
  const auto number = [&](std::optional<uint64_t>& to) -> absl::Status {
    if (At(TokenKind::kMinus)) {
      return SyntaxError("InvalidRelationshipPattern", Peek().begin,
                         "the length of a relationship can't be negative");
    }
    GRAPHDB_ASSIGN_OR_RETURN(to, TryCount());
    return absl::OkStatus();
  };
  GRAPHDB_RETURN_IF_ERROR(number(relationship.min));
  if (TryTake(TokenKind::kDotDot)) {
    GRAPHDB_RETURN_IF_ERROR(number(relationship.max));
    if (!relationship.min.has_value()) relationship.min = 1;
  } else if (relationship.min.has_value()) {
    relationship.max = relationship.min;
  } else {
    relationship.min = 1;
  }
  return absl::OkStatus();
}

// A look ahead of a few tokens thanks to Token::partner: ( ... ) followed by
// the dash of a relationship and, at its other end, by another node. No
// backtracking, so parsing stays linear.
bool Parser::AtRelationshipsPattern(size_t ahead) const {
  const size_t open = at_ + ahead;
  if (open >= tokens_.size() || tokens_[open].kind != TokenKind::kLeftParen) return false;
  const uint32_t close = tokens_[open].partner;
  if (close == 0) return false;
  const auto kind = [&](size_t i) {
    return i < tokens_.size() ? tokens_[i].kind : TokenKind::kEnd;
  };
  const TokenKind inner = kind(open + 1);
  const bool node = inner == TokenKind::kRightParen || inner == TokenKind::kColon ||
                    inner == TokenKind::kLeftBrace || inner == TokenKind::kIdentifier ||
                    inner == TokenKind::kEscapedIdentifier;
  if (!node) return false;
  size_t i = close + 1;
  if (kind(i) == TokenKind::kLess) ++i;
  if (kind(i) != TokenKind::kMinus) return false;
  ++i;
  if (kind(i) == TokenKind::kLeftBracket) {
    if (tokens_[i].partner == 0) return false;
    i = tokens_[i].partner + 1;
  }
  if (kind(i) != TokenKind::kMinus) return false;
  ++i;
  if (kind(i) == TokenKind::kGreater) ++i;
  return kind(i) == TokenKind::kLeftParen;
}

}  // namespace graphdb::cypher
