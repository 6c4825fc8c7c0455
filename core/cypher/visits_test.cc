// Every change of a graph that alters the result of a statement must touch what it has visited.
#include "core/cypher/api/visits.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/cypher/testing/memory_image.h"
#include "core/cypher/testing/run_query.h"
#include "core/shard/planted.h"

namespace graphdb::cypher {
namespace {

// One write, and whether a transaction with these visits would conflict with it.
struct GraphChange {
  std::string name;
  std::function<void(GraphState&)> apply;
  std::function<bool(const txn::Visited&)> conflicts;
};

bool ListsInclude(const txn::Visited& visited, const graph::Relationship& one, bool at_start) {
  const auto other = at_start ? graph::Direction::kIncoming : graph::Direction::kOutgoing;
  const ElementId from = at_start ? one.start : one.end;
  const ElementId to = at_start ? one.end : one.start;
  return absl::c_any_of(visited.lists, [&](const txn::Visited::Lists& lists) {
    return lists.direction != other &&
           (lists.types.empty() || absl::c_linear_search(lists.types, one.type)) &&
           (absl::c_linear_search(lists.ends, std::pair(from, to)) ||
            absl::c_linear_search(lists.ends, std::pair(from, ElementId())));
  });
}

void AddNodeChanges(ElementId id, std::vector<GraphChange>* changes) {
  const auto conflicts = [id](const txn::Visited& visited) {
    return absl::c_linear_search(visited.nodes, id);
  };
  const auto set = [id](GraphState& state) {
    state.nodes[id].id = id;
    state.nodes[id].properties["x"] = graph::Value::Integer(100);
  };
  changes->push_back({absl::StrCat("property of node ", id.value()), set, conflicts});
  for (const std::vector<std::string>& labels : {std::vector<std::string>(), {"N", "Rare"}}) {
    const auto relabel = [id, labels](GraphState& state) {
      state.nodes[id].id = id;
      state.nodes[id].labels = labels;
    };
    changes->push_back({absl::StrCat("labels of node ", id.value()), relabel, conflicts});
  }
}

void AddRelationshipChanges(const graph::Relationship& one, bool exists,
                            std::vector<GraphChange>* changes) {
  const std::string name = absl::StrCat(one.start.value(), "-", one.type, "->", one.end.value());
  const auto toggle = [one](GraphState& state) {
    if (state.relationships.erase(one.id) == 0) state.relationships[one.id] = one;
  };
  changes->push_back({"existence of " + name, toggle, [one](const txn::Visited& visited) {
                        return ListsInclude(visited, one, true) ||
                               ListsInclude(visited, one, false);
                      }});
  if (!exists) return;
  const auto set = [one](GraphState& state) {
    state.relationships.at(one.id).properties["w"] = graph::Value::Integer(100);
  };
  changes->push_back({"property of " + name, set, [one](const txn::Visited& visited) {
                        const auto same = [&](const auto& other) { return other.id == one.id; };
                        return ListsInclude(visited, one, true) ||
                               absl::c_any_of(visited.relationships, same);
                      }});
}

class VisitsTest : public testing::Test {
 protected:
  static constexpr uint64_t kNodes = 8;

  void SetUp() override {
    for (uint64_t i = 1; i <= kNodes; ++i) {
      const auto x = graph::Value::Integer(static_cast<int64_t>(i));
      graph_.state.nodes[ElementId(i)] = {ElementId(i), {"N"}, {{"x", x}}};
    }
    uint64_t last = 100;
    for (const auto& [start, end] :
         {std::pair(1, 2), {1, 3}, {2, 4}, {3, 4}, {3, 5}, {4, 6}, {7, 1}, {7, 2}, {6, 8}}) {
      const RelationshipId id(++last);
      graph_.state.relationships[id] = {
          id, "R", ElementId(start), ElementId(end), {{"w", graph::Value::Integer(start)}}};
      AddRelationshipChanges(graph_.state.relationships[id], /*exists=*/true, &changes_);
    }
    for (uint64_t start = 1; start <= kNodes; ++start) {
      for (uint64_t end = 1; end <= kNodes; ++end) {
        const graph::Relationship fresh{
            RelationshipId(++last), end % 4 == 1 ? "S" : "R", ElementId(start), ElementId(end), {}};
        AddRelationshipChanges(fresh, /*exists=*/false, &changes_);
      }
    }
    for (uint64_t i = 1; i <= kNodes + 1; ++i) AddNodeChanges(ElementId(i), &changes_);
    options_.image = *ImageOf(graph_.state, 2, {SIZE_MAX});
  }

  static std::vector<std::string> SortedRows(MemoryGraph graph, const std::string& text,
                                             const RunOptions& options = {}) {
    const absl::StatusOr<QueryResult> result = RunQuery(graph, text, options);
    EXPECT_TRUE(result.ok()) << text << ": " << result.status();
    std::vector<std::string> rows;
    for (const DatumList& row : result.value_or(QueryResult()).rows) {
      rows.push_back(Datum::List(row).ToString());
    }
    absl::c_sort(rows);
    return rows;
  }

  // The name of a change that alters the result unnoticed, or "".
  std::string UnnoticedChange(const std::string& text) {
    Visits visits(/*most=*/1000, /*drops_repeats=*/true);
    options_.execute.visits = &visits;
    const std::vector<std::string> rows = SortedRows(graph_, text, options_);
    options_.execute.visits = nullptr;
    if (!visits.complete()) return "it has given up";
    visited_ = std::move(visits).Take();
    for (const GraphChange& change : changes_) {
      if (change.conflicts(visited_)) continue;
      MemoryGraph changed = graph_;
      change.apply(changed.state);
      if (SortedRows(changed, text) != rows) return change.name;
    }
    return "";
  }

  MemoryGraph graph_;
  RunOptions options_;
  std::vector<GraphChange> changes_;
  txn::Visited visited_;
};

constexpr char kFromFirstNode[] = "MATCH (a) WHERE id(a) = 1 ";

TEST_F(VisitsTest, EachKindOfReadIsListed) {
  for (const auto& [mutant, rest] : std::vector<std::pair<std::string, std::string>>{
           {"lists", "MATCH (a)-[:R]->()-[:R]->(c) RETURN count(*)"},
           {"lists", "MATCH (a)--(b) WHERE NOT (b)-[:R]->(a) RETURN id(b)"},
           {"lists", "MATCH (a)-[*1..2]->(b) RETURN DISTINCT id(b)"},
           {"lists", "MATCH (b) WHERE id(b) = 6 RETURN length(shortestPath((a)-[*]-(b)))"},
           {"lists", "MATCH p = SHORTEST 2 (a)(()-[:R]->()){2,}(b) RETURN id(b), length(p)"},
           {"meeting", "MATCH (b) WHERE id(b) = 5 RETURN length(shortestPath((a)-[*]->(b)))"},
           {"anchors", "MATCH (b) WHERE id(b) = 6 MATCH (a)-[:R]->()-[:R]->(b) RETURN count(*)"},
           {"relationships",
            "MATCH (b) WHERE id(b) = 7 MATCH p = shortestPath((a)-[*]-(b)) "
            "RETURN relationships(p)[0].w"},
           {"ends", "MATCH (a)-[:R]->(:N) RETURN count(*)"},
           {"ends", "MATCH (a)-[:R]->(b:Rare) RETURN id(b)"},
           {"columns", "MATCH (a)-[:R]->(b) RETURN sum(b.x)"},
           {"columns", "MATCH (a)-[r:R]->() RETURN endNode(r):Rare"},
           {"nodes", "MATCH (a)-[:R]->(b) RETURN b"},
           {"nodes", "MATCH p = (a)-[*2]->() RETURN [n IN nodes(p) | [n.x, labels(n)]]"},
           {"relationships", "MATCH (a)<-[r]-() RETURN r.w"},
           {"relationships", "MATCH (a)<-[r*1..1 {w: 7}]-() RETURN count(*)"},
           {"ids", "MATCH (b) WHERE id(b) = 9 RETURN count(*)"}}) {
    const std::string text = kFromFirstNode + rest;
    EXPECT_EQ(UnnoticedChange(text), "") << text;
    EXPECT_TRUE(HoldsAndIsGuarded("rule-R3.visits-" + mutant, [&] {
      return UnnoticedChange(text).empty();
    })) << text;
  }
}

TEST_F(VisitsTest, ParallelTasksListTheirReads) {
  int tasks = 0;
  options_.prepare.limits.task_rows = options_.execute.limits.task_rows = 1;
  RunTasksInTurn(1, &tasks, &options_);
  const std::string text = absl::StrCat(
      kFromFirstNode, "MATCH (a)--(b) WITH DISTINCT b MATCH (b)-->(c) RETURN sum(c.x)");
  EXPECT_TRUE(
      HoldsAndIsGuarded("rule-R3.visits-of-tasks", [&] { return UnnoticedChange(text).empty(); }));
  EXPECT_GT(tasks, 0);
}

TEST_F(VisitsTest, NodesThatAreOnlyPassedAreNotListed) {
  EXPECT_EQ(UnnoticedChange(absl::StrCat(kFromFirstNode, "MATCH (a)-->()-->(c) RETURN id(c)")), "");
  EXPECT_EQ(visited_.nodes, std::vector{ElementId(1)});
}

TEST_F(VisitsTest, AScanOrTooManyVisitsEndTheList) {
  EXPECT_EQ(UnnoticedChange("MATCH (n:N) RETURN sum(n.x)"), "it has given up");
  for (const bool drops_repeats : {false, true}) {
    Visits visits(/*most=*/3, drops_repeats);
    for (int i = 0; i < 10'000; ++i) visits.AddNode(ElementId(1 + i % 2));
    EXPECT_EQ(visits.complete(), drops_repeats);
    for (int i = 0; i < 10'000; ++i) visits.AddNode(ElementId(1 + i));
    EXPECT_FALSE(visits.complete());
  }
}

}  // namespace
}  // namespace graphdb::cypher
