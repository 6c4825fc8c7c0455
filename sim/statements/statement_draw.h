// StatementDraw: what the draws of reading and of writing statements share: the
// statement so far and the variables it has bound.
//
// Deterministic thread only.
#pragma once

#include <string>
#include <vector>

#include "sim/statements/expression_draw.h"
#include "sim/statements/statement.h"

namespace graphdb::sim {

// The type of relationships that never fork: a trail along them ends soon.
inline constexpr char kTrack[] = "T";

// A column whose lists are in any order.
inline constexpr char kBag[] = "w2";

// The two arguments of a call.
std::vector<Expression> Both(Expression a, Expression b);

class StatementDraw {
 public:
  StatementDraw(const StatementPlace& place, Random& rng)
      : place_(place), rng_(rng), parameters_(rng.Chance(1, 2)), draw_(scope_, parameters_, rng) {}

  Statement Read();
  Statement Write();
  // One that has to be refused, whatever is there.
  Statement Refused();
  // Creates a few nodes with relationships between them; if `dense`, about four at each node.
  Statement WriteGraph(bool dense = false);
  // With CALL { }, FOREACH, shortest paths or reachability, which Read and Write do not draw.
  Statement ReadNested();
  Statement WriteNested();
  // A join of which mostly counts are returned.
  Statement Report();
  // A graph with a hub, self-loops and parallel relationships, and statements that suit it.
  Statement CreateHub();
  Statement ReadHub();
  Statement ChangeHub();

 private:
  using Clauses = std::vector<NaiveClause>;

  // What both need.
  int64_t AnyK();
  Expression SomeK();
  NaivePlace Place(std::string name, bool labelled);
  NaivePlace PlaceAt(std::string name, Expression k);
  NaiveLabelTest LabelTest();
  NaiveClause MatchChain(uint64_t hops);
  void AddFork(NaiveClause* match);
  NaiveClause MatchMore();
  void Stretch(Hop* hop);
  bool MatchAgain(NaivePattern* chain);
  void Bind(const NaiveClause& match);
  std::vector<std::string> Names(NaiveType type) const;
  Expression Simple();
  Expression Where(bool patterns);
  NaiveType AnyScalar();
  NaiveItem Item(Expression of);
  NaiveItem AggregateItem();
  void DrawMixed(const std::string& node, NaiveItem* item);
  NaiveItem ScalarItem(bool patterns);
  NaiveClause Return();
  NaiveClause ReturnAll();
  NaiveClause ReturnWindow();
  void AddKey(const Expression& key, NaiveItem* call);
  NaiveClause ReturnGroups();
  void Sort(NaiveClause* projection);
  void SortGroups(NaiveClause* projection);
  void Finish(Clauses clauses);

  // Reading.
  Clauses ReadClauses();
  uint64_t FewRows();
  Clauses CountWindow();
  Clauses TrailTo();
  void AddWith(Clauses* clauses);
  void AddRenamed(Clauses* clauses);
  void ReadUnion();
  void DrawRead();
  void AskHowMany();

  // Reports.
  NaiveClause MatchJoin();
  Clauses MatchInSteps();
  NaiveClause MatchByValue();
  NaiveClause ReturnCounts();
  NaiveClause MatchAroundHub(uint64_t hops, bool closes);
  NaiveClause ReturnMixedAggregates();

  // Writing.
  NaiveMap Values();
  NaivePlace NewPlace(std::string name, Expression k);
  NaivePlace NewBeside(std::string name);
  Hop NewHop();
  int64_t NextK() { return place_.next_k + s_.nodes++; }
  int64_t NextE() { return place_.next_e + s_.edges++; }
  Clauses CreateGraph(bool dense = false);
  Clauses CreateNodes();
  Clauses CreateRows();
  Clauses CreateTrack();
  Clauses CreateEdge();
  Clauses MergeNode();
  Clauses MergeEdge();
  Clauses MergeBeyond();
  Clauses MergeAll();
  Clauses SetOrRemove();
  Clauses CopyNode();
  Clauses Delete();
  Clauses DeleteInTurn();
  Clauses MatchTwo();
  std::vector<NaiveSet> Sets(const std::string& target, bool is_edge, bool remove);
  NaiveSet SetOne(const std::string& target, bool is_edge, bool remove);
  Expression MapOf(const std::string& target, bool is_edge, bool replace);
  void AddTail(bool reads, Clauses* clauses);

  // Paths, subqueries and loops.
  NaiveClause MatchSome(const char* name);
  Expression PathCondition();
  Hop LongHop();
  Clauses ShortestPaths();
  Clauses Reachable();
  Clauses SubqueryPart(bool correlated);
  Clauses CallReading();
  Clauses CallCreating();
  Clauses CallUnit();
  Expression NewNumbers();
  Clauses ForeachWriting();

  const StatementPlace& place_;
  Random& rng_;
  const bool parameters_;
  ExpressionDraw::Scope scope_;
  ExpressionDraw draw_;
  std::vector<std::string> whole_;   // variables that can be returned as they are
  std::vector<std::string> trails_;  // lists of relationships among them
  Statement s_;
  bool stretched_ = false;  // one hop: the number of trails explodes
};

}  // namespace graphdb::sim
