// Label expressions, which also name the types of relationships.
//
// They are parsed into a kHasLabels whose element, args[0], is still null, as is that of the tests
// inside it. A wildcard or a dynamic label is a call of a function with a null first argument. An
// expression that has such a call is rewritten as an ordinary predicate on a variable.
#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/parser/parser_internal.h"
#include "core/cypher/value/error.h"

// NOLINTBEGIN(misc-no-recursion): NestingGuard limits the depth.
namespace graphdb::cypher {
namespace {

constexpr absl::string_view kHasAll = "graphdb.hasAllLabels";

bool IsDynamic(const Expr& test) {
  return test.kind == ExprKind::kFunction ||
         std::any_of(test.args.begin(), test.args.end(),
                     [](const ExprPtr& part) { return part != nullptr && IsDynamic(*part); });
}

bool IsOneName(const ExprPtr& test) {
  return test->kind == ExprKind::kHasLabels && test->names.size() == 1 && test->args.size() == 1;
}

// Empty unless the expression is A or A|B|C.
std::vector<std::string> AlternativesOf(const ExprPtr& labels) {
  if (IsOneName(labels)) return labels->names;
  if (!labels->names.empty() || labels->args.size() != 2) return {};
  const Expr& any = *labels->args[1];
  if (any.kind != ExprKind::kOr || !std::all_of(any.args.begin(), any.args.end(), IsOneName)) {
    return {};
  }
  std::vector<std::string> names;
  names.reserve(any.args.size());
  for (const ExprPtr& one : any.args) names.push_back(one->names[0]);
  return names;
}

}  // namespace

// :A, :A:B, :A&!B, :A|B or :(A|B)&C, after the first ':' or IS.
Parser::ExprOr Parser::ParseLabels(uint32_t end_bar) {
  ExprPtr any = NewExpr(ExprKind::kOr, PreviousEnd() - 1);
  do {
    TryTake(TokenKind::kColon);  // A|:B
    GRAPHDB_ASSIGN_OR_RETURN(ExprPtr all, ParseLabelsTogether());
    any->args.push_back(std::move(all));
  } while (Peek().begin < end_bar && TryTake(TokenKind::kPipe));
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
    if (AtName()) {
      GRAPHDB_ASSIGN_OR_RETURN(all->names.emplace_back(), TakeName("a label"));
    } else {
      GRAPHDB_ASSIGN_OR_RETURN(all->args.emplace_back(), ParseLabelTest());
    }
  } while (TryTake(TokenKind::kAmpersand) || TryTake(TokenKind::kColon));
  return Finish(std::move(all));
}

Parser::ExprOr Parser::ParseLabelTest() {
  NestingGuard guard(*this);
  GRAPHDB_RETURN_IF_ERROR(guard.Check());
  if (TryTake(TokenKind::kLeftParen)) {
    GRAPHDB_ASSIGN_OR_RETURN(ExprPtr test, ParseLabels());
    GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "'&', '|' or ')'"));
    return test;
  }
  if (At(TokenKind::kDollar) ||
      (At(TokenKind::kParameter) && Peek(1).kind == TokenKind::kLeftParen)) {
    return ParseDynamicLabel();
  }
  ExprPtr test = NewExpr(ExprKind::kHasLabels, Peek().begin);
  test->args.resize(1);
  if (TryTake(TokenKind::kBang)) {
    test->kind = ExprKind::kNot;
    GRAPHDB_ASSIGN_OR_RETURN(test->args[0], ParseLabelTest());
  } else if (TryTake(TokenKind::kPercent)) {
    test->kind = ExprKind::kFunction;
    test->name = "graphdb.hasSomeLabel";
  } else {
    GRAPHDB_ASSIGN_OR_RETURN(test->names.emplace_back(), TakeName("a label"));
  }
  return Finish(std::move(test));
}

// $(names), $all(names) or $any(names).
Parser::ExprOr Parser::ParseDynamicLabel() {
  const absl::string_view word = TextOf(Peek());
  const bool any = absl::EqualsIgnoreCase(word, "$any");
  if (!any && word != "$" && !absl::EqualsIgnoreCase(word, "$all")) return Unexpected("a label");
  ExprPtr call = NewExpr(ExprKind::kFunction, Take().begin);
  call->name = std::string(any ? "graphdb.hasAnyLabel" : kHasAll);
  call->args.resize(1);
  Take();
  GRAPHDB_ASSIGN_OR_RETURN(call->args.emplace_back(), ParseExpression());
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "')'"));
  return Finish(std::move(call));
}

Parser::ExprOr Parser::TestOfVariable(ExprPtr test, const std::string& variable) {
  ExprPtr element = NewExpr(ExprKind::kVariable, test->begin);
  element->name = variable;
  const bool plain = test->kind == ExprKind::kHasLabels && !IsDynamic(*test);
  if (plain || test->kind == ExprKind::kFunction) {
    test->args[0] = std::move(element);
    return Finish(std::move(test));
  }
  const bool conjunction = test->kind == ExprKind::kHasLabels;
  for (size_t i = conjunction ? 1 : 0; i < test->args.size(); ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(test->args[i], TestOfVariable(std::move(test->args[i]), variable));
  }
  if (conjunction) {
    test->kind = ExprKind::kAnd;
    ExprPtr named = NewExpr(ExprKind::kHasLabels, test->begin);
    named->names = std::exchange(test->names, {});
    named->args.push_back(std::move(element));
    GRAPHDB_ASSIGN_OR_RETURN(test->args[0], Finish(std::move(named)));
  }
  return Finish(std::move(test));
}

Parser::ExprOr Parser::ParseLabelPredicate(ExprPtr element, uint32_t begin) {
  GRAPHDB_ASSIGN_OR_RETURN(ExprPtr labels, ParseLabels(end_bar_));
  labels->begin = begin;
  if (!IsDynamic(*labels)) {
    labels->args[0] = std::move(element);
    return Finish(std::move(labels));
  }
  if (element->kind != ExprKind::kVariable) {
    return NotSupported(begin, "a dynamic label or % after anything but a variable");
  }
  return TestOfVariable(std::move(labels), element->name);
}

// Moves the arguments of the $() in a conjunction into a list, which is null if there are none.
Parser::ExprOr Parser::TakeDynamicNames(Expr& labels) {
  ExprPtr list = NewExpr(ExprKind::kList, labels.begin);
  std::erase_if(labels.args, [&list](const ExprPtr& test) {
    if (test == nullptr || test->name != kHasAll) return false;
    list->args.push_back(std::move(test->args[1]));
    return true;
  });
  if (list->args.empty()) return nullptr;
  return Finish(std::move(list));
}

bool Parser::TryLabelsStart() { return TryTake(TokenKind::kColon) || TryKeyword(Keyword::kIs); }

// An element without a variable gets a hidden one.
template <typename Element>
absl::Status Parser::RequireLabels(ExprPtr labels, Element& element) {
  if (element.variable.empty()) element.variable = HiddenName(absl::StrCat("at ", element.begin));
  GRAPHDB_ASSIGN_OR_RETURN(element.where, TestOfVariable(std::move(labels), element.variable));
  return absl::OkStatus();
}

absl::Status Parser::ParseNodeLabels(NodePattern& node, PatternUse use) {
  GRAPHDB_ASSIGN_OR_RETURN(ExprPtr labels, ParseLabels());
  node.labels = std::exchange(labels->names, {});
  if (use == PatternUse::kWritten) {
    GRAPHDB_ASSIGN_OR_RETURN(node.dynamic_labels, TakeDynamicNames(*labels));
  } else if (IsDynamic(*labels)) {
    return RequireLabels(std::move(labels), node);
  }
  std::move(labels->args.begin() + 1, labels->args.end(), std::back_inserter(node.label_tests));
  return absl::OkStatus();
}

absl::Status Parser::ParseRelationshipTypes(RelationshipPattern& relationship, PatternUse use) {
  if (At(TokenKind::kRightBracket)) return Unexpected("a relationship type");
  GRAPHDB_ASSIGN_OR_RETURN(ExprPtr labels, ParseLabels());
  relationship.types = AlternativesOf(labels);
  if (!relationship.types.empty()) return absl::OkStatus();
  if (use != PatternUse::kWritten) return RequireLabels(std::move(labels), relationship);
  if (!labels->names.empty() || labels->args.size() != 2) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(relationship.dynamic_type, TakeDynamicNames(*labels));
  return absl::OkStatus();
}

}  // namespace graphdb::cypher
// NOLINTEND(misc-no-recursion)
