// The parser's state and its methods; parser.cc holds the clauses,
// parser_pattern.cc patterns, parser_expression.cc expressions.
//
// One object per statement; not thread-safe.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cypher/parser/ast.h"
#include "core/cypher/parser/parser.h"
#include "core/cypher/parser/token.h"
#include "core/cypher/parser/token_reader.h"
#include "core/cypher/value/limits.h"
#include "core/cypher/value/value_type.h"

namespace graphdb::cypher {

// An `end_bar` is the offset from which a '|' ends the expression, as in a comprehension or
// reduce(). One before that offset, or in brackets, separates labels or types.
inline constexpr uint32_t kAnyBar = 0;
inline constexpr uint32_t kNoBar = ~uint32_t{0};

// parser_bars.cc
// The `end_bar` of a comprehension's condition, which begins at the next token.
uint32_t BarBeforeProjection(const TokenReader& in, const Expr& comprehension);

// parser_gql.cc
bool AtLabelExpression(const TokenReader& in, size_t ahead);
// Takes the LABELED after IS, unless that is the name of the label.
void SkipLabeled(TokenReader& in);

// parser_hints.cc
absl::Status SkipUse(TokenReader& in);
absl::Status SkipHints(TokenReader& in);

// parser_types.cc
absl::StatusOr<ValueType> ParseType(TokenReader& in, uint32_t end_bar = kNoBar);

class Parser : private TokenReader {
 public:
  Parser(absl::string_view text, std::vector<Token> tokens, const Limits& limits,
         ExpansionOf expansion_of)
      : TokenReader(text, std::move(tokens), limits), expansion_of_(expansion_of) {}

  absl::StatusOr<std::unique_ptr<Statement>> ParseStatement();

 private:
  using ExprOr = absl::StatusOr<ExprPtr>;
  enum class PatternUse : uint8_t { kMatched, kWritten, kInExpression };

  // Clauses (parser.cc).
  absl::StatusOr<SingleQuery> ParseSingleQuery();
  absl::Status CountClauses(uint32_t count);
  bool AtEndOfPart() const;
  absl::StatusOr<Clause> ParseClause();
  void SkipOptions();
  absl::Status CheckLastClause(const Clause& last) const;
  absl::StatusOr<MatchClause> ParseMatch(bool optional);
  absl::StatusOr<CreateClause> ParseCreate();
  absl::StatusOr<UnwindClause> ParseUnwind();
  absl::StatusOr<MergeClause> ParseMerge();
  absl::StatusOr<DeleteClause> ParseDelete(bool detach);
  absl::StatusOr<RemoveClause> ParseRemove();
  absl::StatusOr<CallClause> ParseCall(bool optional);
  absl::Status ParseYields(CallClause& call);
  absl::StatusOr<ProjectionClause> ParseProjection(bool is_return);
  absl::Status ParseOrderAndWindow(ProjectionClause& projection);
  absl::Status RewriteClause(Clause& clause);
  absl::Status ParseReturnItems(ProjectionClause& projection);
  absl::StatusOr<std::vector<SetItem>> ParseSetItems();
  absl::StatusOr<SetItem> ParseSetItem(bool remove);
  absl::Status ParseSetLabels(SetItem& item);

  // parser_composition.cc
  absl::StatusOr<Query> ParseQuery();
  absl::StatusOr<Query> ParseNext(Query first);
  absl::StatusOr<Query> ParseUnion();
  absl::StatusOr<SingleQuery> ParseUnionPart();
  absl::StatusOr<Query> ParseWhen();

  // parser_gql.cc
  absl::StatusOr<ProjectionClause> ParseLet();
  absl::StatusOr<ProjectionClause> ParseFilter();
  absl::StatusOr<UnwindClause> ParseFor();
  absl::Status ParseGroupBy(ProjectionClause& projection);
  ExprOr ParsePropertyExists();
  ExprOr ParseAllReduce();
  ExprOr ParseInterpolation();

  // parser_search.cc
  absl::Status ParseSearch(MatchClause& match);

  // parser_modes.cc
  bool AtMatchMode() const;
  // Returns true for REPEATABLE ELEMENTS.
  bool ParseMatchMode();
  bool AtPathMode() const;
  void ParsePathMode(PathPattern& path);
  absl::Status ApplyModes(MatchClause& match, bool repeatable);
  absl::Status RequireAcyclic(PathPattern& path);

  // parser_subquery.cc
  absl::StatusOr<SubqueryClause> ParseCallSubquery(bool optional);
  absl::Status ParseInTransactions(InTransactions& batches);
  absl::Status ParseOnError(InTransactions& batches);
  absl::StatusOr<ForeachClause> ParseForeach();
  absl::StatusOr<LoadCsvClause> ParseLoadCsv();

  // Commands (parser_command.cc).
  bool AtCommand() const;
  // Fails at one of Neo4j's commands for databases, users and servers that GraphDB lacks.
  absl::Status RefuseAdministration() const;
  absl::StatusOr<Query> ParseCommand();

  // parser_schema.cc
  absl::Status ParseCommandName(CommandClause& command);
  absl::Status ParseCreateIndex(CommandClause& command);
  absl::Status ParseDropIndex(CommandClause& command);

  // parser_show.cc
  bool AtCommandResult() const;
  absl::Status ParseShowOrTerminate(SingleQuery& query);
  absl::Status ParseCommandArguments(CommandClause& command);
  absl::Status ParseListing(CommandClause& command);
  absl::Status ParseCommandResult(CommandClause::Kind kind, SingleQuery& query);

  // Patterns (parser_pattern.cc).
  bool AtShortest() const;
  absl::Status ParseShortest(PathPattern& path);
  ExprOr ParseShortestExpression();
  absl::StatusOr<std::vector<PathPattern>> ParsePattern(PatternUse use);
  absl::StatusOr<PathPattern> ParsePathPattern(PatternUse use);
  absl::Status ParsePatternElement(PathPattern& path, PatternUse use);
  absl::StatusOr<NodePattern> ParseNodePattern(PatternUse use);
  absl::StatusOr<RelationshipPattern> ParseRelationshipPattern(PatternUse use);
  absl::Status ParseRelationshipDetail(RelationshipPattern& relationship, PatternUse use);
  absl::Status ParseLength(RelationshipPattern& relationship);
  bool AtElementVariable() const;
  absl::Status ParseInlineWhere(ExprPtr& where);
  // `condition` may be null.
  absl::Status AddCondition(ExprPtr condition, ExprPtr& where);
  absl::StatusOr<ExprPtr> ParsePatternProperties();
  // Does a pattern with at least one relationship begin here?
  bool AtRelationshipsPattern(size_t ahead = 0) const;

  // parser_quantified.cc
  bool AtQuantifier() const;
  bool AtPathInParentheses() const;
  bool AtQuantifiedPath() const;
  bool AtSelector() const;
  absl::StatusOr<std::optional<uint64_t>> TryCount();
  // Both parse the quantifier that follows.
  absl::StatusOr<RelationshipPattern> Quantify(PathPattern path);
  absl::StatusOr<RelationshipPattern> QuantifyRelationship(RelationshipPattern relationship);
  absl::Status ParsePathInParentheses(PathPattern& path, PatternUse use);
  absl::StatusOr<RelationshipPattern> ParseQuantifiedPath();
  absl::Status ParseSelector(PathPattern& path);
  absl::Status SimplifyQuantified(PathPattern& path);

  // parser_labels.cc
  bool TryLabelsStart();
  ExprOr ParseLabels(uint32_t end_bar = kNoBar);
  ExprOr ParseLabelsTogether();
  ExprOr ParseLabelTest();
  ExprOr ParseDynamicLabel();
  ExprOr ParseLabelPredicate(ExprPtr element, uint32_t begin);
  ExprOr TestOfVariable(ExprPtr test, const std::string& variable);
  ExprOr TakeDynamicNames(Expr& labels);
  template <typename Element>
  absl::Status RequireLabels(ExprPtr labels, Element& element);
  absl::Status ParseNodeLabels(NodePattern& node, PatternUse use);
  absl::Status ParseRelationshipTypes(RelationshipPattern& relationship, PatternUse use);

  // parser_predicates.cc
  bool AtDoubleColon() const;
  bool AtPredicate() const;
  ExprOr ParsePredicateOf(ExprPtr operand, uint32_t begin);
  ExprOr ParseIs(ExprPtr operand, uint32_t begin);
  ExprOr ParseCaseTest();
  ExprOr ParseCaseTests();
  ExprOr ParseCase();

  // parser_function.cc
  ExprPtr NewCall(absl::string_view function, ExprPtr first, ExprPtr second) const;
  ExprOr ParseFunction();
  bool AtAllBeforeArgument() const;
  ExprOr ParseTrim(ExprPtr call);
  ExprOr Expand(absl::string_view expansion, ExprPtr call);
  // The expression in `text`, in which $0, $1 and so on each occur once and stand for `parts`.
  ExprOr Fill(absl::string_view text, uint32_t begin, std::vector<ExprPtr> parts);

  // Expressions (parser_expression.cc).
  static std::optional<Op> ComparisonOp(TokenKind kind);
  ExprOr ParseExpression(uint32_t end_bar = kNoBar);
  ExprOr ParseLogical(ExprKind kind);
  ExprOr ParseNot();
  ExprOr ParseComparison();
  ExprOr ParsePredicate();
  ExprOr ParseArithmetic(int level);
  ExprOr ParseUnary();
  ExprOr ParsePostfix();
  ExprOr ParseSubscript(ExprPtr base);
  ExprOr ParseAtom();
  ExprOr ParseWordAtom();
  ExprOr ParseNumber(bool negative);
  bool AtListComprehension() const;
  ExprOr ParseBracketAtom();
  ExprOr ParseListComprehension(uint32_t begin);
  ExprOr ParsePatternComprehension(uint32_t begin);
  ExprOr ParseMap();
  ExprOr ParseMapProjection(ExprPtr base);
  absl::Status ParseProjectedEntry(Expr& projection);
  ExprOr ParseQuantifier();
  ExprOr ParseReduce();
  ExprOr ParseSubquery(absl::string_view name);
  ExprPtr NewExpr(ExprKind kind, uint32_t begin) const;
  // Sets end and depth, and checks depth; `inner` is what a pattern or subquery
  // inside adds.
  ExprOr Finish(ExprPtr expr, uint32_t inner = 0);

  // Within its life, deepest() is the greatest depth of an expression parsed.
  class DepthScope {
   public:
    explicit DepthScope(Parser& parser) : parser_(parser), outer_(parser.deepest_) {
      parser_.deepest_ = 0;
    }
    ~DepthScope() { parser_.deepest_ = std::max(outer_, parser_.deepest_); }
    uint32_t deepest() const { return parser_.deepest_; }

   private:
    Parser& parser_;
    const uint32_t outer_;
  };

  const ExpansionOf expansion_of_;
  // If the text is an expansion: the position and the arguments of the call that it replaces.
  std::optional<uint32_t> call_begin_;
  std::vector<ExprPtr> call_arguments_;
  uint32_t clauses_ = 0;
  uint32_t deepest_ = 0;
  std::vector<ParameterUse> parameters_;
  bool reads_csv_position_ = false;
  uint32_t end_bar_ = kNoBar;  // of the expression at hand
  bool in_subquery_ = false;   // which may end with a reading clause
};

}  // namespace graphdb::cypher
