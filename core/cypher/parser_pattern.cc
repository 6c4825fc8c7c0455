// Patterns: paths, nodes, relationships.
#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/error.h"
#include "core/cypher/lexer.h"
#include "core/cypher/parser_internal.h"

namespace graphdb::cypher {

absl::StatusOr<std::vector<PathPattern>> Parser::ParsePattern() {
  std::vector<PathPattern> paths;
  do {
    GRAPHDB_ASSIGN_OR_RETURN(PathPattern path, ParsePathPattern());
    paths.push_back(std::move(path));
  } while (TryTake(TokenKind::kComma));
  return paths;
}

absl::StatusOr<PathPattern> Parser::ParsePathPattern() {
  PathPattern path;
  path.begin = Peek().begin;
  if (AtVariable() && Peek(1).kind == TokenKind::kEqual) {
    GRAPHDB_ASSIGN_OR_RETURN(path.variable, TakeVariable());
    Take();
  }
  GRAPHDB_RETURN_IF_ERROR(AtShortest() ? ParseShortest(path) : ParsePatternElement(path));
  return path;
}

bool Parser::AtShortest() const {
  return Peek(1).kind == TokenKind::kLeftParen && AtWord("shortestPath allShortestPaths");
}

absl::Status Parser::ParseShortest(PathPattern& path) {
  const uint32_t begin = Peek().begin;
  path.shortest = AtWord("shortestPath") ? Shortest::kOne : Shortest::kAll;
  at_ += 2;
  GRAPHDB_RETURN_IF_ERROR(ParsePatternElement(path));
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "')'"));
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

absl::Status Parser::ParsePatternElement(PathPattern& path) {
  NestingGuard guard(*this);
  GRAPHDB_RETURN_IF_ERROR(guard.Check());
  // A whole path may stand in brackets.
  if (At(TokenKind::kLeftParen) && Peek(1).kind == TokenKind::kLeftParen) {
    Take();
    GRAPHDB_RETURN_IF_ERROR(ParsePatternElement(path));
    return Expect(TokenKind::kRightParen, "')'");
  }
  GRAPHDB_ASSIGN_OR_RETURN(NodePattern first, ParseNodePattern());
  path.nodes.push_back(std::move(first));
  while (At(TokenKind::kMinus) || At(TokenKind::kLess)) {
    GRAPHDB_ASSIGN_OR_RETURN(RelationshipPattern relationship, ParseRelationshipPattern());
    path.relationships.push_back(std::move(relationship));
    GRAPHDB_ASSIGN_OR_RETURN(NodePattern node, ParseNodePattern());
    path.nodes.push_back(std::move(node));
  }
  return absl::OkStatus();
}

absl::StatusOr<NodePattern> Parser::ParseNodePattern() {
  NodePattern node;
  node.begin = Peek().begin;
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kLeftParen, "a node pattern: '('"));
  if (AtVariable()) {
    GRAPHDB_ASSIGN_OR_RETURN(node.variable, TakeVariable());
  }
  if (At(TokenKind::kColon)) {
    GRAPHDB_ASSIGN_OR_RETURN(ExprPtr labels, ParseLabels(true));
    node.labels = std::move(labels->names);
    std::move(labels->args.begin() + 1, labels->args.end(), std::back_inserter(node.label_tests));
  }
  GRAPHDB_ASSIGN_OR_RETURN(node.properties, ParsePatternProperties());
  if (TryKeyword(Keyword::kWhere)) {
    GRAPHDB_ASSIGN_OR_RETURN(node.where, ParseExpression());
  }
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "a label, properties or ')'"));
  return node;
}

// :A, :A:B, :A&!B, :A|B, :(A|B)&C as one kHasLabels whose element, args[0], the caller puts in.
// Tests inside it are of the same element, and have none of their own. Where '|' means something
// else, `alternatives` stand in brackets only.
Parser::ExprOr Parser::ParseLabels(bool alternatives) {
  ExprPtr any = NewExpr(ExprKind::kOr, Take().begin);
  do {
    TryTake(TokenKind::kColon);  // A|:B
    GRAPHDB_ASSIGN_OR_RETURN(ExprPtr all, ParseLabelsTogether());
    any->args.push_back(std::move(all));
  } while (alternatives && TryTake(TokenKind::kPipe));
  if (any->args.size() == 1) return std::move(any->args[0]);
  ExprPtr labels = NewExpr(ExprKind::kHasLabels, any->begin);
  labels->args.resize(1);
  GRAPHDB_ASSIGN_OR_RETURN(any, Finish(std::move(any)));
  labels->args.push_back(std::move(any));
  return Finish(std::move(labels));
}

Parser::ExprOr Parser::ParseLabelsTogether() {
  ExprPtr all = NewExpr(ExprKind::kHasLabels, Peek().begin);
  all->args.resize(1);
  do {
    const bool negated = TryTake(TokenKind::kBang);
    if (!negated && !At(TokenKind::kLeftParen)) {
      GRAPHDB_ASSIGN_OR_RETURN(std::string label, TakeName("a label"));
      all->names.push_back(std::move(label));
      continue;
    }
    GRAPHDB_ASSIGN_OR_RETURN(ExprPtr test, ParseLabelTest());
    if (negated) {
      ExprPtr outer = NewExpr(ExprKind::kNot, test->begin);
      outer->args.push_back(std::move(test));
      GRAPHDB_ASSIGN_OR_RETURN(test, Finish(std::move(outer)));
    }
    all->args.push_back(std::move(test));
  } while (TryTake(TokenKind::kAmpersand) || TryTake(TokenKind::kColon));
  return Finish(std::move(all));
}

// What '!' takes: a label, or an expression in brackets.
Parser::ExprOr Parser::ParseLabelTest() {
  NestingGuard guard(*this);
  GRAPHDB_RETURN_IF_ERROR(guard.Check());
  if (At(TokenKind::kLeftParen)) {
    GRAPHDB_ASSIGN_OR_RETURN(ExprPtr test, ParseLabels(true));
    GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "'&', '|' or ')'"));
    return test;
  }
  ExprPtr one = NewExpr(ExprKind::kHasLabels, Peek().begin);
  one->args.resize(1);
  GRAPHDB_ASSIGN_OR_RETURN(std::string label, TakeName("a label"));
  one->names.push_back(std::move(label));
  return Finish(std::move(one));
}

absl::StatusOr<ExprPtr> Parser::ParsePatternProperties() {
  if (At(TokenKind::kLeftBrace)) return ParseMap();
  if (At(TokenKind::kParameter)) return ParseAtom();
  return ExprPtr();
}

absl::StatusOr<RelationshipPattern> Parser::ParseRelationshipPattern() {
  RelationshipPattern relationship;
  relationship.begin = Peek().begin;
  const bool left = TryTake(TokenKind::kLess);
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kMinus, "'-' of a relationship"));
  if (TryTake(TokenKind::kLeftBracket)) {
    GRAPHDB_RETURN_IF_ERROR(ParseRelationshipDetail(relationship));
    GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightBracket, "']'"));
  }
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kMinus, "'-' of a relationship"));
  const bool right = TryTake(TokenKind::kGreater);
  relationship.both_arrows = left && right;
  relationship.direction = left == right ? PatternDirection::kBoth
                           : left        ? PatternDirection::kLeft
                                         : PatternDirection::kRight;
  return relationship;
}

absl::Status Parser::ParseRelationshipDetail(RelationshipPattern& relationship) {
  if (AtVariable()) {
    GRAPHDB_ASSIGN_OR_RETURN(relationship.variable, TakeVariable());
  }
  if (TryTake(TokenKind::kColon)) {
    do {
      TryTake(TokenKind::kColon);  // the old form :A|:B
      GRAPHDB_ASSIGN_OR_RETURN(std::string type, TakeName("a relationship type"));
      relationship.types.push_back(std::move(type));
    } while (TryTake(TokenKind::kPipe));
  }
  if (At(TokenKind::kDotDot)) {
    return SyntaxError("InvalidRelationshipPattern", Peek().begin,
                       "the length of a relationship begins with '*'");
  }
  if (TryTake(TokenKind::kStar)) GRAPHDB_RETURN_IF_ERROR(ParseLength(relationship));
  GRAPHDB_ASSIGN_OR_RETURN(relationship.properties, ParsePatternProperties());
  if (TryKeyword(Keyword::kWhere)) {
    GRAPHDB_ASSIGN_OR_RETURN(relationship.where, ParseExpression());
  }
  return absl::OkStatus();
}

absl::Status Parser::ParseLength(RelationshipPattern& relationship) {
  relationship.variable_length = true;
  const auto number = [&](std::optional<uint64_t>& to) -> absl::Status {
    if (At(TokenKind::kMinus)) {
      return SyntaxError("InvalidRelationshipPattern", Peek().begin,
                         "the length of a relationship can't be negative");
    }
    if (!At(TokenKind::kInteger)) return absl::OkStatus();
    to = IntegerOf(TextOf(Peek()));
    if (!to.has_value()) {
      return SyntaxError("IntegerOverflow", Peek().begin, "the number is too large");
    }
    Take();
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
