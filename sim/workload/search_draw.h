// SearchDraw: random statements that an index or a shard-side fragment can serve, the writes that
// give them something to find, and the commands that create and drop indexes and constraints.
//
// Conditions mostly name the properties of an existing index, and compare them with values that
// the graph holds, so that they meet the boundaries of ranges. The properties "v", "y" and "z" hold
// values of any type (sim/workload/index_values.h). Few nodes have "y", so it is often unique.
// No condition can raise an error, whatever node it is tested on.
//
// Deterministic thread only.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/model/naive_schema.h"
#include "sim/statements/expression_draw.h"
#include "sim/statements/statement.h"
#include "sim/workload/index_values.h"

namespace graphdb::sim {

// What a client knows about its part of the database. It guides the draw, and need not be current.
struct KnownState {
  const StatementPlace& place;
  const NaiveGraph& graph;
  const NaiveSchema& schema;
  bool temporals_refused = false;  // the cluster has been at a version that cannot store them
  bool ties = false;               // "v", "z" and "a" have only a few different values
};

// Draws one statement.
class SearchDraw {
 public:
  SearchDraw(const KnownState& known, Random& rng);

  Statement Read();
  Statement Write();
  // Creates enough nodes for several pages of a search.
  Statement Populate();
  // Asks for the first rows or the extremes, in a way that an index serves or just fails to serve.
  Statement ReadNearIndex();

 private:
  using Clauses = std::vector<NaiveClause>;
  using Properties = std::vector<std::string>;

  // Values.
  const NaiveGraph::Node* AnyNode();
  std::optional<NaiveValue> Existing(const std::string& property);
  NaiveValue Fresh(const std::string& property);
  NaiveValue Tied(const std::string& property);
  NaiveValue Wanted(const std::string& property);
  NaiveValue Prefix(const std::string& property);
  NaiveValue WantedList(const std::string& property);
  NaiveValue Stored(const std::string& property);

  // Searches.
  void ChooseProperties();
  NaivePlace Labelled(std::string name) const;
  Expression Comparison(const std::string& node, const std::string& property, bool lower);
  Expression Condition(const std::string& node, const std::string& property, bool equal);
  NaiveClause Search(const std::string& node);
  void AddCorrelated(Clauses* clauses);
  void AddOrdered(Clauses* clauses);
  NaiveClause ReturnAggregates();
  void AddResult(Clauses* clauses);
  void AddRead(Clauses* clauses);
  NaiveClause WideSearch();
  NaiveClause ReturnNearlyInOrder();
  NaiveClause ReturnNearlyExtremes();

  // Writes.
  Clauses CreateRows(uint64_t count);
  Clauses UpdateRows();
  Clauses MergeRows();
  Clauses ChangeFound();
  Statement Finish(Clauses clauses);

  const KnownState& known_;
  Random& rng_;
  const ExpressionDraw::Scope no_variables_;
  ExpressionDraw draw_;
  const bool stores_temporals_;
  const ValueFamily family_;                  // of a property that no node has yet
  const NaiveGraph::Node* anchor_ = nullptr;  // equalities mostly ask for its values
  Properties properties_;                     // that the search has conditions on
  bool has_label_x_ = false;
  Statement s_;
};

// Unset if nothing suitable was drawn.
std::optional<Statement> DrawSchemaCommand(const KnownState& known, Random& rng);

// The statements of the workload `cypher`: those of DrawStatement, those of this file, subqueries,
// FOREACH and shortest paths.
Statement DrawWideStatement(const KnownState& known, Random& rng);
// One that only reads, and is valid.
Statement DrawWideQuestion(const KnownState& known, Random& rng);
// The statements of the workload `ties`. Requires `known.ties`.
Statement DrawTiedStatement(const KnownState& known, bool only_reads, Random& rng);

}  // namespace graphdb::sim
