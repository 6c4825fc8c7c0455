// apoc.path and apoc.algo: traversals whose filters are values.
#include <memory>
#include <utility>
#include <vector>

#include "core/base/status_macros.h"
#include "core/cypher/library/cheapest_paths.h"
#include "core/cypher/library/path_expander.h"
#include "core/cypher/library/procedure_call.h"
#include "core/cypher/library/procedure_tables.h"
#include "core/cypher/library/values.h"

namespace graphdb::cypher {
namespace library {
namespace {

enum class Yields : uint8_t { kPaths, kNodes };

class ExpansionStream final : public ProcedureCall::Stream {
 public:
  // If `optional`, a null stands for no results.
  ExpansionStream(ProcedureCall& call, std::unique_ptr<PathExpander> expander, Yields yields,
                  bool optional)
      : call_(call), expander_(std::move(expander)), yields_(yields), owes_row_(optional) {}

  txn::AsyncOr<bool> Advance() override {
    const PathExpander::Take take = [this](const std::vector<Branch>& branches, size_t last) {
      owes_row_ = false;
      return call_.Yield(
          {yields_ == Yields::kPaths ? PathOf(branches, last) : branches[last].step.node});
    };
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await expander_->Advance(take));
    if (!more && owes_row_) GRAPHDB_CO_RETURN_IF_ERROR(call_.Yield(DatumList(1)));
    co_return more;
  }

 private:
  ProcedureCall& call_;
  const std::unique_ptr<PathExpander> expander_;
  const Yields yields_;
  bool owes_row_;
};

Task<absl::Status> Expand(ProcedureCall& call, Datum config, Yields yields) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(std::unique_ptr<PathExpander> expander,
                              co_await PathExpander::Begin(call, call[0], config));
  const bool optional = Config(call.name(), config).Flag("optional", false);
  call.Continue(std::make_unique<ExpansionStream>(call, std::move(expander), yields, optional));
  co_return absl::OkStatus();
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
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::unique_ptr<PathExpander> expander,
                              co_await PathExpander::Begin(call, call[0], EachNodeOnce(call[1])));
  DatumList nodes;
  const PathExpander::Take take = [&nodes](const std::vector<Branch>& branches, size_t last) {
    nodes.push_back(branches[last].step.node);
    return absl::OkStatus();
  };
  for (bool more = true; more;) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(more, co_await expander->Advance(take));
  }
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

Task<absl::Status> Dijkstra(ProcedureCall& call) {
  call.Continue(CheapestPaths(call));
  co_return absl::OkStatus();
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
     ProcedureMode::kRead,
     "The paths with the least sums of weights that repeat no node, cheapest first.", Dijkstra},
    {"apoc.path.expand(startNode :: ANY, relFilter :: STRING | NULL, labelFilter :: STRING | NULL, "
     "minDepth :: INTEGER | FLOAT, maxDepth :: INTEGER | FLOAT) :: (path :: PATH)",
     ProcedureMode::kRead, "As apoc.path.expandConfig.", ExpandByArguments},
    {"apoc.path.expandConfig(startNode :: ANY, config :: MAP) :: (path :: PATH)",
     ProcedureMode::kRead,
     "The paths from some nodes. The config may have relationshipFilter (KNOWS>|<LIKES), "
     "labelFilter (+A|-B|>C|/D), sequence, beginSequenceAtStart, minLevel, maxLevel, uniqueness, "
     "bfs, limit, filterStartNode, optional, allowlistNodes, denylistNodes, endNodes and "
     "terminatorNodes. Commas in a filter separate the steps of a repeating sequence.",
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
