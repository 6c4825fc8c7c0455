// Quantified patterns, paths in parentheses, and the selectors of shortest paths.
#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/status_macros.h"
#include "core/cypher/parser/lexer.h"
#include "core/cypher/parser/parser_internal.h"
#include "core/cypher/value/error.h"

// NOLINTBEGIN(misc-no-recursion): NestingGuard limits the depth.
namespace graphdb::cypher {
namespace {

bool IsQuantifier(TokenKind kind) {
  return kind == TokenKind::kPlus || kind == TokenKind::kStar || kind == TokenKind::kLeftBrace;
}

bool IsBare(const NodePattern& node) {
  return node.variable.empty() && node.labels.empty() && node.label_tests.empty() &&
         node.properties == nullptr && node.where == nullptr;
}

bool NestsPattern(const Expr* expr) {
  return expr != nullptr &&
         (expr->pattern != nullptr || expr->subquery != nullptr ||
          std::any_of(expr->args.begin(), expr->args.end(),
                      [](const ExprPtr& arg) { return NestsPattern(arg.get()); }));
}

absl::Status Invalid(uint32_t offset, std::string why) {
  return SyntaxError("InvalidRelationshipPattern", offset, std::move(why));
}

// The types and the direction are only for estimates, and to tell which hops can collide.
void Summarize(RelationshipPattern& hop) {
  const std::vector<RelationshipPattern>& inner = hop.repeated->path.relationships;
  const auto is_untyped = [](const RelationshipPattern& one) { return one.types.empty(); };
  const bool typed = std::none_of(inner.begin(), inner.end(), is_untyped);
  hop.direction = inner[0].direction;
  for (const RelationshipPattern& one : inner) {
    if (typed) hop.types.insert(hop.types.end(), one.types.begin(), one.types.end());
    if (one.direction != hop.direction) hop.direction = PatternDirection::kBoth;
  }
}

}  // namespace

bool Parser::AtQuantifier() const { return IsQuantifier(Peek().kind); }

bool Parser::AtPathInParentheses() const {
  const bool named = Peek(2).kind == TokenKind::kEqual && AtVariable(1);
  return At(TokenKind::kLeftParen) && (named || Peek(1).kind == TokenKind::kLeftParen);
}

bool Parser::AtQuantifiedPath() const {
  return AtPathInParentheses() && Peek().partner != 0 &&
         IsQuantifier(tokens_[Peek().partner + 1].kind);
}

absl::StatusOr<std::optional<uint64_t>> Parser::TryCount() {
  if (!At(TokenKind::kInteger)) return std::nullopt;
  const std::optional<uint64_t> count = IntegerOf(TextOf(Peek()));
  if (!count.has_value()) {
    return SyntaxError("IntegerOverflow", Peek().begin, "the number is too large");
  }
  Take();
  return count;
}

absl::StatusOr<RelationshipPattern> Parser::Quantify(PathPattern path) {
  RelationshipPattern hop;
  hop.begin = path.begin;
  hop.variable_length = true;
  if (path.relationships.empty())
    return Invalid(hop.begin, "a quantified path needs a relationship");
  for (const RelationshipPattern& inner : path.relationships) {
    if (!inner.variable_length) continue;
    return Invalid(inner.begin, "a quantified pattern cannot contain one of variable length");
  }
  const Token& quantifier = Take();
  hop.min = quantifier.kind == TokenKind::kPlus ? 1 : 0;
  if (quantifier.kind == TokenKind::kLeftBrace) {
    GRAPHDB_ASSIGN_OR_RETURN(hop.max, TryCount());
    hop.min = hop.max.value_or(0);
    if (TryTake(TokenKind::kComma)) {
      GRAPHDB_ASSIGN_OR_RETURN(hop.max, TryCount());
    } else if (!hop.max.has_value()) {
      return Unexpected("a number of repetitions, such as {2} or {1,3}");
    }
    GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightBrace, "'}'"));
  }
  if (hop.max.has_value() && (*hop.max == 0 || hop.max < hop.min)) {
    return Invalid(quantifier.begin,
                   "the upper bound must be at least 1, and not below the lower one");
  }
  hop.repeated = std::make_unique<RepeatedPattern>();
  hop.repeated->path = std::move(path);
  Summarize(hop);
  return hop;
}

absl::StatusOr<RelationshipPattern> Parser::QuantifyRelationship(RelationshipPattern relationship) {
  PathPattern path;
  path.begin = relationship.begin;
  path.nodes.resize(2);
  for (NodePattern& node : path.nodes) node.begin = relationship.begin;
  path.relationships.push_back(std::move(relationship));
  return Quantify(std::move(path));
}

absl::Status Parser::ParsePathInParentheses(PathPattern& path, PatternUse use) {
  Take();
  if (Peek(1).kind == TokenKind::kEqual) {
    if (!path.variable.empty()) return NotSupported(Peek().begin, "two names for one path");
    GRAPHDB_ASSIGN_OR_RETURN(path.variable, TakeVariable());
    Take();
  }
  GRAPHDB_RETURN_IF_ERROR(ParsePatternElement(path, use));
  if (use == PatternUse::kMatched) GRAPHDB_RETURN_IF_ERROR(ParseInlineWhere(path.where));
  return Expect(TokenKind::kRightParen, "')'");
}

absl::StatusOr<RelationshipPattern> Parser::ParseQuantifiedPath() {
  PathPattern path;
  path.begin = Peek().begin;
  GRAPHDB_RETURN_IF_ERROR(ParsePathInParentheses(path, PatternUse::kMatched));
  if (!path.variable.empty()) return Invalid(path.begin, "a quantified path cannot have a name");
  return Quantify(std::move(path));
}

bool Parser::AtSelector() const {
  return AtWord("ANY ALL SHORTEST") && Peek(1).kind != TokenKind::kEqual;
}

// Any k paths are chosen as the k shortest.
absl::Status Parser::ParseSelector(PathPattern& path) {
  const uint32_t begin = Peek().begin;
  const bool all = TryWord("ALL");
  const bool any = !all && TryWord("ANY");
  const bool shortest = TryWord("SHORTEST");
  std::optional<uint64_t> count;
  std::string parameter;
  if (!all && any != shortest && At(TokenKind::kParameter)) {
    GRAPHDB_ASSIGN_OR_RETURN(const ExprPtr given, ParseAtom());
    parameter = given->name;
    if (!parameter.empty()) count = 1;
  } else if (!all && any != shortest) {
    GRAPHDB_ASSIGN_OR_RETURN(count, TryCount());
  }
  ParsePathMode(path);
  const bool groups = !all && !any && TryWord("GROUP GROUPS");
  if (!all && !any && !groups && !count.has_value()) return Unexpected("a number of paths");
  if (count == 0) return Invalid(begin, "a selector must choose at least one path");
  if (shortest || any) path.selector = PathSelector{count.value_or(1), all || groups, parameter};
  return absl::OkStatus();
}

// A repeated relationship between bare nodes is one of variable length. Its conditions would be
// tested only on whole trails, so one that has any is left alone. A selector's search tests them
// for each relationship, unless they contain a pattern.
absl::Status Parser::SimplifyQuantified(PathPattern& path) {
  const bool may_search = path.selector.has_value() && path.relationships.size() == 1;
  for (RelationshipPattern& hop : path.relationships) {
    if (hop.repeated == nullptr) continue;
    PathPattern& inner = hop.repeated->path;
    if (inner.nodes.size() > 2 || !IsBare(inner.nodes[0]) || !IsBare(inner.nodes[1])) continue;
    RelationshipPattern& one = inner.relationships[0];
    const bool has_condition = one.where != nullptr || inner.where != nullptr;
    const bool plans = NestsPattern(one.where.get()) || NestsPattern(inner.where.get()) ||
                       NestsPattern(one.properties.get());
    if (may_search ? plans : has_condition) continue;
    GRAPHDB_RETURN_IF_ERROR(AddCondition(std::move(inner.where), one.where));
    RelationshipPattern plain = std::move(one);
    plain.variable_length = true;
    plain.min = hop.min;
    plain.max = hop.max;
    hop = std::move(plain);
  }
  return absl::OkStatus();
}

}  // namespace graphdb::cypher
// NOLINTEND(misc-no-recursion)
