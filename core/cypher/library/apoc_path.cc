// apoc.path and apoc.algo: traversals whose filters are values.
#include <cmath>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/library/path_expander.h"
#include "core/cypher/library/procedure_call.h"
#include "core/cypher/library/procedure_tables.h"
#include "core/cypher/library/values.h"

namespace graphdb::cypher {
namespace library {
namespace {

// Dijkstra's algorithm reads the relationships of this many of the nearest nodes at once.
constexpr Threshold kNodesReadAhead{"dijkstra-read-nodes", 128};

enum class Yields : uint8_t { kPaths, kNodes };

Task<absl::Status> Expand(ProcedureCall& call, Datum config, Yields yields) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Expansion found, co_await ExpandPaths(call, call[0], config));
  for (const size_t last : found.results) {
    GRAPHDB_CO_RETURN_IF_ERROR(
        call.Yield(DatumList(1, yields == Yields::kPaths ? PathOf(found.branches, last)
                                                         : found.branches[last].step.node)));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await call.Work(1));
  }
  const bool optional = Config(call.name(), config).Flag("optional", false);
  co_return found.results.empty() && optional ? call.Yield(DatumList(1)) : absl::OkStatus();
}

Datum EachNodeOnce(const Datum& config) {
  DatumMap changed = config.map();
  changed["uniqueness"] = Text("NODE_GLOBAL");
  return Datum::Map(std::move(changed));
}

Task<absl::Status> ExpandByConfig(ProcedureCall& call) {
  return Expand(call, call[1], Yields::kPaths);
}
Task<absl::Status> SpanningTree(ProcedureCall& call) {
  return Expand(call, EachNodeOnce(call[1]), Yields::kPaths);
}
Task<absl::Status> SubgraphNodes(ProcedureCall& call) {
  return Expand(call, EachNodeOnce(call[1]), Yields::kNodes);
}

Task<absl::Status> ExpandByArguments(ProcedureCall& call) {
  return Expand(call,
                Datum::Map({{"relationshipFilter", call[1]},
                            {"labelFilter", call[2]},
                            {"minLevel", call[3]},
                            {"maxLevel", call[4]}}),
                Yields::kPaths);
}

Task<absl::Status> AllSimplePaths(ProcedureCall& call) {
  return Expand(call,
                Datum::Map({{"terminatorNodes", call[1]},
                            {"relationshipFilter", call[2]},
                            {"maxLevel", call[3]},
                            {"uniqueness", Text("NODE_PATH")}}),
                Yields::kPaths);
}

// All relationships between the nodes belong to the subgraph, whatever the filter says.
Task<absl::Status> SubgraphAll(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Expansion found,
                              co_await ExpandPaths(call, call[0], EachNodeOnce(call[1])));
  DatumList nodes;
  for (const size_t last : found.results) nodes.push_back(found.branches[last].step.node);
  const ValueSet within(nodes);
  const Datum all = Datum::List(std::move(nodes));
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      const ProcedureCall::Table links,
      co_await call.Query("UNWIND $0 AS n MATCH (n)-[r]->(m) RETURN r, m ORDER BY id(r)", all));
  DatumList relationships;
  for (const DatumList& row : links.rows) {
    if (within.Contains(row[1])) relationships.push_back(row[0]);
  }
  co_return call.Yield({all, Datum::List(std::move(relationships))});
}

class CheapestPath {
 public:
  explicit CheapestPath(ProcedureCall& call)
      : call_(call), neighbors_(call, RelationshipFilter(call[2].string())) {}

  Task<absl::Status> Find() {
    GRAPHDB_CO_RETURN_IF_ERROR(Offer(0, {Branch::kNone, 0, {Datum(), call_[0], Datum()}}));
    while (!queue_.empty()) {
      const auto [cost, branch] = *queue_.begin();
      const Datum node = branches_[branch].step.node;
      if (Neighbors::IdOf(node) == Neighbors::IdOf(call_[1]))
        co_return call_.Yield({PathOf(branches_, branch), Datum::Float(cost)});
      if (!neighbors_.Has(node)) GRAPHDB_CO_RETURN_IF_ERROR(co_await neighbors_.Read(Nearest()));
      queue_.erase(queue_.begin());
      for (const Neighbors::Step& step : neighbors_.Of(node)) {
        GRAPHDB_CO_ASSIGN_OR_RETURN(const double weight, WeightOf(step.relationship));
        GRAPHDB_CO_RETURN_IF_ERROR(Offer(cost + weight, {branch, 0, step}));
      }
      GRAPHDB_CO_RETURN_IF_ERROR(co_await call_.Work(1 + neighbors_.Of(node).size()));
    }
    co_return absl::OkStatus();
  }

 private:
  using Entry = std::pair<double, size_t>;  // a cost and a branch

  DatumList Nearest() const {
    DatumList nodes;
    for (auto it = queue_.begin(); it != queue_.end() && nodes.size() < kNodesReadAhead(); ++it) {
      nodes.push_back(branches_[it->second].step.node);
    }
    return nodes;
  }

  absl::StatusOr<double> WeightOf(const Datum& relationship) {
    GRAPHDB_ASSIGN_OR_RETURN(const Datum stored,
                             PropertyOf(relationship, call_[3].string(), call_.eval()));
    const Datum& weight = stored.is_null() ? call_[4] : stored;
    if (weight.is_number() && weight.number() >= 0) return weight.number();
    return InvalidArgument(call_.name(),
                           absl::StrCat("the weight '", call_[3].string(), "' of relationship ",
                                        relationship.relationship()->relationship.id.value(),
                                        " is missing, negative or not a number"));
  }

  absl::Status Offer(double cost, Branch branch) {
    const Entry entry(cost, branches_.size());
    const auto [best, first] = best_.try_emplace(Neighbors::IdOf(branch.step.node), entry);
    if (!first && best->second.first <= cost) return absl::OkStatus();
    queue_.erase(std::exchange(best->second, entry));
    queue_.insert(entry);
    branches_.push_back(std::move(branch));
    return call_.Hold(3 * sizeof(Branch));
  }

  ProcedureCall& call_;
  Neighbors neighbors_;
  std::vector<Branch> branches_;
  std::map<ElementId, Entry> best_;
  std::set<Entry> queue_;
};

Task<absl::Status> Dijkstra(ProcedureCall& call) {
  if (call[5].integer() != 1)
    co_return InvalidArgument(call.name(), "only one path can be asked for");
  CheapestPath search(call);
  co_return co_await search.Find();
}

constexpr BuiltinProcedure kApocPathProcedures[] = {
    {"apoc.algo.allSimplePaths(startNode :: NODE, endNode :: NODE, relTypesAndDirections :: "
     "STRING, maxNodes :: INTEGER) :: (path :: PATH)",
     ProcedureMode::kRead,
     "The paths of at most maxNodes relationships between two nodes that repeat no node.",
     AllSimplePaths},
    {"apoc.algo.aStar(startNode :: NODE, endNode :: NODE, relTypesAndDirections :: STRING, "
     "weightPropertyName :: STRING, latPropertyName :: STRING, lonPropertyName :: STRING) :: (path "
     ":: PATH, weight :: FLOAT)",
     ProcedureMode::kRead, "The same as apoc.algo.dijkstra. The coordinates are not used.",
     "CALL apoc.algo.dijkstra($0, $1, $2, $3) YIELD path, weight RETURN path, weight"},
    {"apoc.algo.dijkstra(startNode :: NODE, endNode :: NODE, relTypesAndDirections :: STRING, "
     "weightPropertyName :: STRING, defaultWeight = null :: INTEGER | FLOAT, numberOfWantedPaths = "
     "1 :: INTEGER) :: (path :: PATH, weight :: FLOAT)",
     ProcedureMode::kRead, "One path with the least sum of weights.", Dijkstra},
    {"apoc.path.expand(startNode :: ANY, relFilter :: STRING | NULL, labelFilter :: STRING | NULL, "
     "minDepth :: INTEGER | FLOAT, maxDepth :: INTEGER | FLOAT) :: (path :: PATH)",
     ProcedureMode::kRead, "As apoc.path.expandConfig.", ExpandByArguments},
    {"apoc.path.expandConfig(startNode :: ANY, config :: MAP) :: (path :: PATH)",
     ProcedureMode::kRead,
     "The paths from some nodes, breadth first. The config may have relationshipFilter "
     "(KNOWS>|<LIKES), labelFilter (+A|-B|>C|/D), minLevel, maxLevel, uniqueness, limit, "
     "filterStartNode, optional, allowlistNodes, denylistNodes, endNodes and terminatorNodes.",
     ExpandByConfig},
    {"apoc.path.spanningTree(startNode :: ANY, config :: MAP) :: (path :: PATH)",
     ProcedureMode::kRead, "As apoc.path.expandConfig, with one path to each node.", SpanningTree},
    {"apoc.path.subgraphAll(startNode :: ANY, config :: MAP) :: (nodes :: LIST<NODE>, "
     "relationships :: LIST<RELATIONSHIP>)",
     ProcedureMode::kRead,
     "The nodes of apoc.path.subgraphNodes, and all relationships between them.", SubgraphAll},
    {"apoc.path.subgraphNodes(startNode :: ANY, config :: MAP) :: (node :: NODE)",
     ProcedureMode::kRead, "The nodes that apoc.path.spanningTree reaches.", SubgraphNodes},
};

}  // namespace
}  // namespace library

absl::Span<const BuiltinProcedure> ApocPathProcedures() { return library::kApocPathProcedures; }

}  // namespace graphdb::cypher
