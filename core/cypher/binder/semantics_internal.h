// The state of one analysis. semantics.cc holds clauses, semantics_pattern.cc
// patterns, semantics_expression.cc expressions, semantics_projection.cc WITH
// and RETURN.
//
// One object per statement; not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/cypher/api/procedures.h"
#include "core/cypher/binder/advice.h"
#include "core/cypher/binder/scope_finder.h"
#include "core/cypher/binder/semantics.h"
#include "core/cypher/expression/signature.h"
#include "core/cypher/parser/ast.h"
#include "core/cypher/value/limits.h"

namespace graphdb::cypher {

struct Symbol {
  std::string name;
  int slot = kNoSlot;
  StaticType type;
  bool local = false;   // of a comprehension or quantifier
  bool carry = false;   // lives in the layout before a projection, see Carry()
  bool pinned = false;  // imported into a subquery for its whole length
  int declared_by = 0;  // number of the clause
};

using Scope = std::vector<Symbol>;

enum class PatternMode : uint8_t { kMatch, kCreate, kMerge, kPredicate, kComprehension };

class Analyzer {
 public:
  Analyzer(Statement& statement, const Limits& limits, const ProcedureRegistry* procedures)
      : statement_(statement), limits_(limits), procedures_(procedures) {}

  absl::StatusOr<Analysis> Run();

 private:
  using TypeOr = absl::StatusOr<StaticType>;

  // Slots and names.
  absl::StatusOr<int> NewSlot(uint32_t offset);
  int NewLayout();
  Symbol* Find(absl::string_view name);
  // The slot of a symbol that is used at `offset`; carries it over a projection.
  absl::StatusOr<int> Use(Symbol& symbol, uint32_t offset);
  absl::StatusOr<int> Declare(absl::string_view name, StaticType type, uint32_t offset,
                              bool local = false);

  // Clauses.
  absl::Status AnalyzePart(Query& query, SingleQuery& part);
  absl::Status AnalyzeSingle(SingleQuery& query);
  absl::Status AnalyzeClause(Clause& clause, bool only);
  absl::Status NoteWrite(uint32_t offset);
  absl::Status Visit(MatchClause& match);
  absl::Status Visit(UnwindClause& unwind);
  absl::Status Visit(CreateClause& create);
  absl::Status Visit(SetClause& set);
  absl::Status Visit(RemoveClause& remove);
  absl::Status Visit(MergeClause& merge);
  absl::Status Visit(DeleteClause& clause);
  absl::Status Visit(ProjectionClause& projection);
  absl::Status Visit(CommandClause& command);
  absl::Status CheckSetItems(std::vector<SetItem>& items);

  // semantics_call.cc
  absl::Status Visit(CallClause& call);
  absl::Status CheckSearch(MatchClause& match);
  absl::Status CheckArguments(CallClause& call, const std::vector<Field>& wanted);
  absl::Status DeclareYields(CallClause& call, const std::vector<Field>& fields);
  absl::Status NoteEffects(const CallClause& call, const BuiltinProcedure& procedure);

  // semantics_subquery.cc
  using ImportsOf = std::function<absl::StatusOr<Scope>(const SingleQuery&, const Scope& outer)>;
  struct Pins {
    Scope symbols;  // with their slots in the outer row
    int query = 0;
  };
  absl::Status Visit(SubqueryClause& call);
  absl::Status Visit(ForeachClause& loop);
  absl::Status Visit(LoadCsvClause& load);
  // Lets linenumber() and file() pass a WITH that neither aggregates nor has DISTINCT.
  void KeepCsvPosition(ProjectionClause& projection);
  absl::Status AnalyzeInner(Query& query, bool pins, const ImportsOf& imports);
  absl::StatusOr<Scope> Imported(const SubqueryClause& call, const SingleQuery& part,
                                 const Scope& outer);
  // Adds the pinned variables to the columns of a WITH.
  absl::Status Repin(ProjectionClause& projection, Scope& columns);
  absl::Status CheckBatches(InTransactions& batches, uint32_t offset);
  absl::StatusOr<int> DeclareNew(const std::string& name, StaticType type, uint32_t offset);
  // Marks the comprehensions around what is checked as computed by a plan.
  void PlanComprehensions();

  // Patterns.
  absl::Status CheckPath(PathPattern& path, PatternMode mode);
  absl::Status CheckNode(NodePattern& node, PatternMode mode, bool alone);
  absl::Status CheckRelationship(RelationshipPattern& relationship, PatternMode mode);
  absl::Status CheckWrittenRelationship(const RelationshipPattern& relationship, PatternMode mode);
  absl::Status CheckBoundRelationship(RelationshipPattern& relationship, Symbol& symbol,
                                      PatternMode mode);
  absl::Status CheckPatternProperties(Expr* properties, PatternMode mode);
  absl::Status CheckMatchConditions(PathPattern& path);
  absl::Status CheckDynamicNames(Expr* names, PatternMode mode);
  absl::Status DeclareRepeated(RepeatedPattern& repeated);
  absl::Status CheckRepeatedConditions(RepeatedPattern& repeated);

  // Projections (semantics_projection.cc).
  absl::Status ExpandStar(ProjectionClause& projection);
  absl::Status CheckItems(ProjectionClause& projection, std::vector<StaticType>& types);
  absl::Status Group(ProjectionClause& projection);
  absl::Status RewriteGrouped(ExprPtr& expr, ProjectionClause& projection,
                              std::map<int, int>& local_slots);
  absl::Status CheckSortAndFilter(ProjectionClause& projection,
                                  const std::vector<ExprPtr>& originals);
  absl::Status SubstituteProjected(ExprPtr& expr, ProjectionClause& projection,
                                   const std::vector<ExprPtr>& originals, bool only_simple,
                                   const std::vector<std::string>& hidden = {});
  absl::Status SubstituteAggregates(ExprPtr& expr, ProjectionClause& projection);
  absl::Status CheckPagination(Expr* expr, absl::string_view word);
  absl::StatusOr<int> Carry(const Symbol& symbol, ProjectionClause& projection, uint32_t offset);
  absl::Status Undefined(const Expr& variable);

  // Expressions.
  TypeOr Check(Expr& expr);
  TypeOr CheckDispatch(Expr& expr);
  TypeOr CheckVariable(Expr& expr);
  TypeOr CheckProperty(Expr& expr);
  TypeOr CheckList(Expr& expr);
  TypeOr CheckBooleans(Expr& expr);
  TypeOr CheckArithmetic(Expr& expr);
  TypeOr CheckFunction(Expr& expr);
  // `last` is the type of the last argument.
  bool MayReadClock(const Expr& call, const StaticType& last);
  TypeOr CheckAggregate(Expr& expr);
  TypeOr CheckComprehension(Expr& expr);
  TypeOr CheckReduce(Expr& expr);
  TypeOr CheckCase(Expr& expr);
  TypeOr CheckPatternPredicate(Expr& expr);
  TypeOr CheckPatternComprehension(Expr& expr);
  TypeOr CheckSubquery(Expr& expr);
  TypeOr CheckOperand(Expr& expr);
  TypeOr CheckChildren(Expr& expr, StaticType result);
  absl::Status CheckPredicate(Expr& expr);  // of WHERE: boolean, no aggregates
  absl::Status Require(const StaticType& type, KindMask kinds, const Expr& expr,
                       absl::string_view what);

  Statement& statement_;
  const Limits& limits_;
  const ProcedureRegistry* const procedures_;
  Analysis analysis_;
  ScopeFinder finder_;
  Advisor advisor_{statement_.text, &analysis_.advice};
  Scope scope_;
  int layout_ = 0;
  int clause_number_ = 0;
  int subqueries_ = 0;  // nesting of exists { } and count { }
  int nesting_ = 0;     // of those and of CALL { }
  int queries_ = 0;
  int updates_ = 0;  // writing clauses so far
  Pins pins_;
  bool in_batches_ = false;                      // of CALL { } IN TRANSACTIONS
  std::set<std::string>* used_names_ = nullptr;  // if set, Use adds to it
  std::optional<uint32_t> update_outside_batches_at_;
  uint32_t matched_nodes_ = 0;
  bool aggregates_allowed_ = false;
  bool inside_aggregate_ = false;
  bool predicate_position_ = false;    // may a pattern stand here?
  std::vector<Expr*> comprehensions_;  // that enclose what is checked
  size_t local_barrier_ = 0;           // local symbols below can't be used (see CheckSubquery)
  // While ORDER BY and WHERE of a projection are checked.
  ProjectionClause* carrying_ = nullptr;
  const ProjectionClause* result_ = nullptr;  // the last RETURN outside any subquery
};

// `what` is "function" or "procedure".
absl::Status UnknownName(absl::string_view type, absl::string_view what, absl::string_view name,
                         uint32_t offset);

// Does it hold an aggregating call outside of subqueries?
bool HasAggregate(const Expr& expr);

// Does it hold exists { } or count { }? Such an expression can't be copied.
bool HoldsSubquery(const Expr& expr);

// Does it hold a pattern or a subquery, which a plan has to match first?
bool HoldsPattern(const Expr& expr);

// semantics_rewrite.cc

bool IsAggregate(const Expr& expr);
// Makes `expr` a column of `with`, and a reference to that column.
void MoveToColumn(ExprPtr& expr, ProjectionClause& with);
// For a matched path whose elements have their slots: properties that hold patterns become
// conditions, and the condition of a hop of variable length applies to each of its relationships.
void MoveConditionsToWhere(PathPattern& path);
// If the expression compares elementId() with another value, an integer there counts as its text.
// Spring Data sends element ids that look like numbers back as integers.
void AcceptNumbersAsElementIds(Expr& expr);
// Replaces each value that holds a pattern by a variable, and returns the clauses that bind those.
std::vector<UnwindClause> HoistPatterns(PathPattern& merged);
// If a column has both an aggregation and a pattern: the WITH that must come before `projection`,
// which then no longer aggregates.
std::optional<ProjectionClause> SplitOffAggregation(ProjectionClause& projection);
// The WITH that a clause needs before it, if any. It changes the clause accordingly.
absl::StatusOr<std::optional<ProjectionClause>> SplitOff(Clause& clause, const Scope& scope,
                                                         bool is_first);
// For a SEARCH whose variable is bound already: it must be among the elements that are found.
void CompareWithFound(CallClause& search);

// semantics_grouping.cc

// The WITH that does the work of GROUP BY. `projection` then no longer aggregates.
absl::StatusOr<ProjectionClause> SplitOffGrouping(ProjectionClause& projection, const Scope& scope);

// semantics_composition.cc

// Holds all rows that a subquery of the role kAllRows receives.
inline constexpr absl::string_view kRowsVariable = "\x01 all rows";
// The WITH that gathers the rows in that variable. Each part of `call` then begins by unwinding it.
ProjectionClause SplitOffRows(SubqueryClause& call, const Scope& scope);
// The variable for a column of a subquery that is no CALL. The column may have the name of an outer
// variable.
std::string ResultVariable(const Query& query, size_t column);
void ForwardColumns(const Query& query, ProjectionClause& projection);

// semantics_projection.cc

bool Mentions(const Expr& expr, absl::string_view variable);
// The names that a comprehension, a quantifier or reduce() gives its argument `arg`.
std::vector<std::string> NamesInside(const Expr& expr, size_t arg);
// A map projection without AS takes the name of its variable. Empty for any other item.
std::string ImplicitName(const ReturnItem& item);

}  // namespace graphdb::cypher
