// The parser's state and its methods; parser.cc holds the clauses,
// parser_pattern.cc patterns, parser_expression.cc expressions.
//
// Invariant: every method that can recurse holds a NestingGuard.
//
// One object per statement; not thread-safe.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cypher/parser/ast.h"
#include "core/cypher/parser/parser.h"
#include "core/cypher/parser/token.h"
#include "core/cypher/value/limits.h"
#include "core/cypher/value/value_type.h"

namespace graphdb::cypher {

class Parser {
 public:
  Parser(absl::string_view text, std::vector<Token> tokens, const Limits& limits,
         ExpansionOf expansion_of)
      : text_(text), tokens_(std::move(tokens)), limits_(limits), expansion_of_(expansion_of) {}

  absl::StatusOr<std::unique_ptr<Statement>> ParseStatement();

 private:
  using ExprOr = absl::StatusOr<ExprPtr>;
  enum class PatternUse : uint8_t { kMatched, kWritten, kInExpression };

  class NestingGuard {
   public:
    explicit NestingGuard(Parser& parser) : parser_(parser) { ++parser_.nesting_; }
    ~NestingGuard() { --parser_.nesting_; }
    absl::Status Check() const;

   private:
    Parser& parser_;
  };

  // Tokens.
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
  bool TryLabeled();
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

  // parser_hints.cc
  absl::Status SkipUse();
  absl::Status SkipHints();
  absl::Status SkipNames(absl::string_view what);

  // parser_subquery.cc
  absl::StatusOr<SubqueryClause> ParseCallSubquery(bool optional);
  absl::Status ParseInTransactions(InTransactions& batches);
  absl::Status ParseOnError(InTransactions& batches);
  absl::StatusOr<ForeachClause> ParseForeach();
  absl::StatusOr<LoadCsvClause> ParseLoadCsv();

  // Commands (parser_command.cc). `words` are alternatives, separated by spaces.
  bool AtWord(absl::string_view words, size_t ahead = 0) const;
  bool TryWord(absl::string_view words);
  absl::Status ExpectWord(absl::string_view word);
  bool AtCommand() const;
  // Fails at one of Neo4j's commands for databases, users and servers that GraphDB lacks.
  absl::Status RefuseAdministration() const;
  absl::StatusOr<Query> ParseCommand();

  // parser_schema.cc
  absl::Status ParseCommandName(CommandClause& command);
  absl::Status ParseIndexKind(CommandClause& command);
  absl::Status ParseCreateIndex(CommandClause& command);
  absl::StatusOr<std::string> ParseIndexedPattern(graph::IndexDefinition& index);
  absl::Status ExpectVariable(absl::string_view variable);
  absl::Status ParseLookup(absl::string_view variable, const graph::IndexDefinition& index);
  absl::Status ParseIndexedProperties(absl::string_view variable, graph::IndexDefinition& index);
  absl::Status ParseProperty(absl::string_view variable, graph::IndexDefinition& index);
  absl::Status ParseFilterProperties(absl::string_view variable, graph::IndexDefinition& index);
  absl::Status ParseRequirement(graph::IndexDefinition& index);
  absl::Status ParseDropIndex(CommandClause& command);

  // parser_show.cc
  bool TryWords(absl::string_view first, absl::string_view second);
  bool AtCommandResult() const;
  absl::Status ParseShowOrTerminate(SingleQuery& query);
  absl::Status ParseCommandArguments(CommandClause& command);
  absl::Status ParseListing(CommandClause& command);
  absl::Status ParseExecutable();
  absl::Status ParseSchemaListing(CommandClause& command);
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
  ExprOr ParseLabels(bool alternatives);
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

  // parser_types.cc. The words of a phrase follow each other.
  bool TryPhrase(absl::string_view words);
  bool AtDoubleColon() const;
  absl::StatusOr<ValueType> ParseType(bool alternatives);
  absl::StatusOr<ValueType> ParseTypeName();
  absl::StatusOr<ValueType> ParseTypeSuffixes(ValueType type);

  // parser_predicates.cc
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
  // `before_bar`: a '|' ends it, as in a comprehension or reduce(), unless it stands in brackets.
  ExprOr ParseExpression(bool before_bar = false);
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

  const absl::string_view text_;
  const std::vector<Token> tokens_;
  const Limits& limits_;
  const ExpansionOf expansion_of_;
  // If the text is an expansion: the position and the arguments of the call that it replaces.
  std::optional<uint32_t> call_begin_;
  std::vector<ExprPtr> call_arguments_;
  std::set<std::string, std::less<>> keyword_variables_;
  size_t at_ = 0;
  uint32_t nesting_ = 0;
  uint32_t clauses_ = 0;
  uint32_t deepest_ = 0;
  std::vector<ParameterUse> parameters_;
  bool reads_csv_position_ = false;
  bool before_bar_ = false;   // of the expression at hand
  bool in_subquery_ = false;  // which may end with a reading clause
};

}  // namespace graphdb::cypher
