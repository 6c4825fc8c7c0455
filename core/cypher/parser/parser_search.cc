// The SEARCH of a MATCH, which becomes the arguments of SearchProcedure() (library/db_vector.h).
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/parser/parser_internal.h"
#include "core/cypher/value/error.h"

// NOLINTBEGIN(misc-no-recursion): NestingGuard limits the depth.
namespace graphdb::cypher {
namespace {

// Unset unless the variable is a node or a single relationship of the pattern.
std::optional<bool> IsRelationshipOf(const MatchClause& match, const std::string& variable) {
  for (const PathPattern& path : match.paths) {
    for (const NodePattern& node : path.nodes) {
      if (node.variable == variable) return false;
    }
    for (const RelationshipPattern& hop : path.relationships) {
      if (hop.variable == variable && !hop.variable_length) return true;
    }
  }
  return std::nullopt;
}

// Turns the WHERE inside a SEARCH into a list of [property, operator, value].
class FilterTerms {
 public:
  FilterTerms(const std::string& variable, Expr& terms) : variable_(variable), terms_(terms) {}

  absl::Status Add(Expr& test) {
    if (test.kind == ExprKind::kAnd) {
      for (const ExprPtr& term : test.args) GRAPHDB_RETURN_IF_ERROR(Add(*term));
      return absl::OkStatus();
    }
    if (test.kind == ExprKind::kComparison ? AddComparisons(test) : AddPredicate(test)) {
      return absl::OkStatus();
    }
    return SyntaxError("UnexpectedSyntax", test.begin,
                       absl::StrCat("the WHERE inside SEARCH takes comparisons, IN and IS NULL on "
                                    "properties of '",
                                    variable_, "', joined by AND; put other conditions after it"));
  }

 private:
  bool IsOwnProperty(const Expr& expr) const {
    return expr.kind == ExprKind::kProperty && expr.args[0]->kind == ExprKind::kVariable &&
           expr.args[0]->name == variable_;
  }

  bool AddTerm(const Expr& property, absl::string_view op, ExprPtr value) {
    if (!IsOwnProperty(property) || value == nullptr) return false;
    Expr& term = *terms_.args.emplace_back(MakeExpr(ExprKind::kList, property.begin));
    term.args.push_back(MakeLiteral(Datum::String(property.name), property.begin));
    term.args.push_back(MakeLiteral(Datum::String(std::string(op)), property.begin));
    term.args.push_back(std::move(value));
    return true;
  }

  bool AddComparisons(Expr& test) {
    // Indexed by Op.
    constexpr absl::string_view kOperators[] = {"=", "<>", "<", "<=", ">", ">="};
    constexpr absl::string_view kMirrored[] = {"=", "<>", ">", ">=", "<", "<="};
    for (size_t i = 0; i < test.ops.size(); ++i) {
      if (test.args[i] == nullptr) return false;
      const bool on_left = IsOwnProperty(*test.args[i]);
      const auto op = static_cast<size_t>(test.ops[i]);
      if (!AddTerm(*test.args[on_left ? i : i + 1], on_left ? kOperators[op] : kMirrored[op],
                   std::move(test.args[on_left ? i + 1 : i]))) {
        return false;
      }
    }
    return true;
  }

  bool AddPredicate(Expr& test) {
    const auto flag = [&test](bool value) {
      return MakeLiteral(Datum::Boolean(value), test.begin);
    };
    switch (test.kind) {
      case ExprKind::kIn:
        return AddTerm(*test.args[0], "IN", std::move(test.args[1]));
      case ExprKind::kIsNull:
      case ExprKind::kIsNotNull:
        return AddTerm(*test.args[0], "IS NULL", flag(test.kind == ExprKind::kIsNull));
      case ExprKind::kNot:
        return AddTerm(*test.args[0], "=", flag(false));
      default:
        return AddTerm(test, "=", flag(true));
    }
  }

  const std::string& variable_;
  Expr& terms_;
};

}  // namespace

// SEARCH variable IN (VECTOR INDEX name FOR vector [WHERE filter] LIMIT count) [SCORE AS variable]
absl::Status Parser::ParseSearch(MatchClause& match) {
  match.search = std::make_unique<CallClause>();
  CallClause& call = *match.search;
  call.begin = Take().begin;
  call.has_arguments = call.has_yield = true;
  const uint32_t begin = Peek().begin;
  GRAPHDB_ASSIGN_OR_RETURN(const std::string variable, TakeVariable());
  const std::optional<bool> relationship = IsRelationshipOf(match, variable);
  if (variable.empty() || !relationship.has_value()) {
    return SyntaxError("UndefinedVariable", begin,
                       absl::StrCat("'", variable, "' is no node or relationship of the pattern"));
  }
  call.yields.push_back({"element", variable, begin});
  GRAPHDB_RETURN_IF_ERROR(ExpectKeyword(Keyword::kIn, "IN"));
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kLeftParen, "'('"));
  if (!TryPhrase("VECTOR INDEX")) return Unexpected("VECTOR INDEX");
  GRAPHDB_ASSIGN_OR_RETURN(std::string index, TakeName("the name of an index"));
  GRAPHDB_RETURN_IF_ERROR(ExpectWord("FOR"));
  GRAPHDB_ASSIGN_OR_RETURN(ExprPtr query, ParseExpression());
  ExprPtr terms = MakeExpr(ExprKind::kList, Peek().begin);
  if (TryKeyword(Keyword::kWhere)) {
    GRAPHDB_ASSIGN_OR_RETURN(const ExprPtr filter, ParseExpression());
    GRAPHDB_RETURN_IF_ERROR(FilterTerms(variable, *terms).Add(*filter));
  }
  GRAPHDB_RETURN_IF_ERROR(ExpectKeyword(Keyword::kLimit, "WHERE or LIMIT"));
  call.arguments.push_back(MakeLiteral(Datum::String(std::move(index)), begin));
  GRAPHDB_ASSIGN_OR_RETURN(call.arguments.emplace_back(), ParseExpression());
  call.arguments.push_back(std::move(query));
  call.arguments.push_back(std::move(terms));
  call.arguments.push_back(MakeLiteral(Datum::Boolean(*relationship), begin));
  GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "')'"));
  if (!TryPhrase("SCORE AS")) return absl::OkStatus();
  call.yields.push_back({"score", "", Peek().begin});
  GRAPHDB_ASSIGN_OR_RETURN(call.yields.back().variable, TakeVariable());
  return absl::OkStatus();
}

}  // namespace graphdb::cypher
// NOLINTEND(misc-no-recursion)
