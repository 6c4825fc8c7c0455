// The state of one planning. planner.cc holds clauses, planner_match.cc
// patterns and their conditions.
//
// One object per statement; not thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/cypher/cost/order.h"
#include "core/cypher/cost/pattern.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/parser/ast.h"
#include "core/cypher/planner/path_chain.h"
#include "core/cypher/planner/planner.h"

namespace graphdb::cypher {

class Planner {
 public:
  Planner(const Analysis& analysis, const PrepareOptions& options, PathUses& uses)
      : analysis_(analysis), options_(options), statistics_(options.catalog), uses_(uses) {}

  // All parts of a query, each beginning with the rows of `argument`, or with a
  // single row where that is -1.
  PlanPtr PlanQuery(const Query& query, int argument);
  // Not ok: what was planned is void.
  const absl::Status& status() const { return status_; }

 private:
  static constexpr int kNoArgument = -1;

  int Width() const {
    return FirstSpareSlot() + (uses_.is_second_plan ? PathUses::kSpareSlots : 0) +
           (numbers_rows_ ? 1 : 0);
  }
  template <typename Node>
  std::unique_ptr<Node> Make(PlanPtr input);

  PlanPtr PlanSingle(const SingleQuery& query, int argument);
  PlanPtr PlanClause(PlanPtr plan, const Clause& clause);
  PlanPtr Plan(PlanPtr plan, const MatchClause& match);
  PlanPtr Plan(PlanPtr plan, const UnwindClause& unwind);
  PlanPtr Plan(PlanPtr plan, const CreateClause& create);
  PlanPtr Plan(PlanPtr plan, const SetClause& set);
  PlanPtr Plan(PlanPtr plan, const RemoveClause& remove);
  PlanPtr Plan(PlanPtr plan, const MergeClause& merge);
  PlanPtr Plan(PlanPtr plan, const DeleteClause& clause);
  PlanPtr Plan(PlanPtr plan, const ProjectionClause& projection);
  PlanPtr Plan(PlanPtr plan, const CallClause& call);
  PlanPtr Plan(PlanPtr plan, const CommandClause& command);
  // planner_subquery.cc
  PlanPtr Plan(PlanPtr plan, const SubqueryClause& call);
  PlanPtr Plan(PlanPtr plan, const ForeachClause& loop);
  PlanPtr Plan(PlanPtr plan, const LoadCsvClause& load);
  // Follows a clause with transactions of its own. `graph_reads` is as in InTransactions.
  PlanPtr PlanAfterBatches(PlanPtr plan, int graph_reads);
  // As PlanQuery, but it leaves the state of the outer query as it was.
  PlanPtr PlanInner(const Query& query, int argument);
  PlanPtr PlanReduce(PlanPtr plan, const Expr& reduce);
  PlanPtr PlanItems(PlanPtr plan, std::span<const SetItem> items, bool remove);
  std::vector<MergeNode::Stage> PlanMergeItems(MergeNode& merge, std::span<const SetItem> items);

  PlanPtr PlanProjected(PlanPtr plan, const ProjectionClause& projection);
  PlanPtr PlanWhere(PlanPtr plan, const Expr* where);
  PlanPtr ArgumentPlan(int* id);
  // Puts before an operator what computes the patterns and subqueries inside
  // its expressions.
  PlanPtr PlanSubqueries(PlanPtr plan, const std::vector<const Expr*>& exprs);
  PlanPtr PlanSubquery(PlanPtr plan, const Expr& expr);
  PlanPtr PlanComprehension(ApplyNode& apply, const Expr& expr);

  // Patterns (planner_match.cc).
  struct Match {
    Pattern pattern;
    std::vector<const PatternHop*> walked;
    std::optional<PathChain> chain = {};
    RelationshipPattern summary = {};  // the hop that stands for the chain
  };
  PlanPtr PlanPattern(PlanPtr plan, const std::vector<PatternPart>& parts, bool keys_first = false);
  PlanPtr Test(PlanPtr plan, const std::vector<Conjunct*>& conjuncts);
  PlanPtr TestReady(PlanPtr plan, Match& match, bool all);
  std::set<int> GivenBy(PlanNode& plan) const;
  static std::vector<Conjunct*> GuardsOn(Match& match, const std::set<int>& given);
  PlanPtr PlanSeek(PlanPtr plan, Match& match, const Step& step);
  PlanPtr PlanStep(PlanPtr plan, Match& match, const Step& step);
  PlanPtr PlanStart(PlanPtr plan, Match& match, const Step& step);
  PlanPtr PlanAccess(PlanPtr plan, Match& match, const Step& step);
  PlanPtr PlanUnionSeek(PlanPtr plan, int slot, const Access& access);
  // `nodes` finds the start node of `step` without regard to the rows of `plan`.
  PlanPtr PlanJoin(PlanPtr plan, PlanPtr nodes, Match& match, const Step& step);
  PlanPtr PlanEndpoints(PlanPtr plan, Match& match, const PatternHop& hop);
  PlanPtr PlanHop(PlanPtr plan, Match& match, const Step& step);
  std::vector<int> Walk(Match& match, const PatternHop& hop);
  PlanPtr PlanPathValue(PlanPtr plan, const PathPattern& path);
  PlanPtr PlanShortest(PlanPtr plan, Match& match, absl::Span<const PathPattern* const> paths);
  // planner_quantified.cc
  PlanPtr PlanPaths(PlanPtr plan, const MatchClause& match);
  PlanPtr PlanSelection(PlanPtr plan, const std::vector<PatternPart>& parts);
  void PlanRepetition(const RepeatedPattern& repeated, RepeatNode& node);
  // Path searches (planner_search.cc).
  class SearchDraft;
  int FirstSpareSlot() const;
  bool SearchesFor(const PathPattern& selected);
  void ChooseChain(Match& match, const PathList& paths);
  // Asks what is read of the rows of `last`, which ends the plan of these paths.
  void NoteUse(PlanNode& last, const PathList& paths);
  PlanPtr PlanChain(PlanPtr plan, Match& match, const Step& step);
  PlanPtr PlanShortestSearch(PlanPtr plan, const PathPattern& path,
                             std::vector<Conjunct*> conditions);
  void PlanSearch(PathSearchNode& node, const PathChain& chain, std::vector<Conjunct>& conjuncts);
  void PlanLegs(PathSearchNode& node, const SearchDraft& draft);
  PlanPtr SearchArgument(const PathSearchNode& node);
  PlanPtr TestAll(PlanPtr plan, const std::vector<const Expr*>& tests);
  // Both return the number of the new child.
  size_t AddSearchChild(PathSearchNode& node, const PathPattern* pattern,
                        const std::vector<const Expr*>& tests);
  size_t AddPathCheck(PathSearchNode& node, const PathChain& chain,
                      const std::vector<const Expr*>& tests);
  // For an image (planner_image.cc).
  // Plans the first of `clauses`, which is a MATCH, together with as many further ones as it may.
  PlanPtr PlanMatches(PlanPtr plan, absl::Span<const Clause>* clauses);
  PlanPtr PlanImageStart(PlanPtr plan, Match& match, const Step& step);
  void AddImageTests(Match& match, const Step& step, ImageExpandNode& node);
  PlanPtr PlanCombine(PlanPtr plan, const Step& step);

  void RefuseCircle(const RelationshipPattern& relationship);
  bool AreBound(const std::set<int>& slots) const;
  bool IsBound(int slot) const { return bound_.count(slot) > 0; }
  void BindPath(const PathPattern& path);

  const Analysis& analysis_;
  const PrepareOptions& options_;
  const Statistics statistics_;
  PathUses& uses_;
  int search_nesting_ = 0;
  double rows_ = 1;  // estimated, of the plan so far
  int layout_ = 0;
  int arguments_ = 0;
  int joins_ = 0;
  size_t order_budget_ = 4000;  // see ChooseOrder
  // For the next pattern, as Pattern::counted_except. It may have further slots.
  std::optional<std::set<int>> counted_except_;
  bool after_batches_ = false;  // CALL { } IN TRANSACTIONS has been planned
  bool numbers_rows_ = false;   // inside the body of a node with numbers_rows
  std::set<int> bound_;         // slots of the current layout
  absl::Status status_;
};

template <typename Node>
std::unique_ptr<Node> Planner::Make(PlanPtr input) {
  auto node = std::make_unique<Node>();
  node->width = static_cast<size_t>(Width());
  if (statistics_.known()) node->estimate = rows_;
  if (input != nullptr) node->children.push_back(std::move(input));
  return node;
}

}  // namespace graphdb::cypher
