// apoc.refactor: merging and copying elements, and changing the type or the ends of a relationship.
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/regex.h"
#include "core/cypher/library/procedure_call.h"
#include "core/cypher/library/procedure_tables.h"
#include "core/cypher/library/values.h"

namespace graphdb::cypher {
namespace library {
namespace {

using Table = ProcedureCall::Table;

// What becomes of a property that two merged elements have.
class PropertyMerger {
 public:
  // `rule` is a strategy, or a map from keys or regular expressions to strategies.
  PropertyMerger(ProcedureCall& call, Datum rule, absl::string_view otherwise)
      : call_(call), rule_(std::move(rule)), otherwise_(otherwise) {}

  absl::Status Merge(const DatumMap& more, DatumMap& all) {
    for (const auto& [key, value] : more) {
      const auto [known, added] = all.emplace(key, value);
      GRAPHDB_ASSIGN_OR_RETURN(const std::string strategy, StrategyOf(key));
      if (strategy == "overwrite" || strategy == "override") {
        known->second = value;
      } else if (strategy == "combine") {
        if (!added) known->second = Combined(known->second, value);
      } else if (strategy != "discard") {
        return InvalidArgument(call_.name(), "properties must be overwrite, discard or combine");
      }
    }
    return absl::OkStatus();
  }

 private:
  static Datum Combined(const Datum& first, const Datum& second) {
    ValueSet seen;
    DatumList items;
    for (const Datum* one : {&first, &second}) {
      for (const Datum& item : ItemsOf(*one)) {
        if (seen.Insert(item)) items.push_back(item);
      }
    }
    return items.size() == 1 ? items[0] : Datum::List(std::move(items));
  }

  absl::StatusOr<std::string> StrategyOf(const std::string& key) {
    if (!rule_.is_map()) return rule_.is_null() ? std::string(otherwise_) : PlainText(rule_);
    if (const auto exact = rule_.map().find(key); exact != rule_.map().end())
      return PlainText(exact->second);
    for (const auto& [pattern, strategy] : rule_.map()) {
      GRAPHDB_ASSIGN_OR_RETURN(const bool matches, MatchesRegex(key, pattern, call_.eval()));
      if (matches) return PlainText(strategy);
    }
    return std::string(otherwise_);
  }

  ProcedureCall& call_;
  const Datum rule_;
  const absl::string_view otherwise_;
};

// The relationships that the merged node gets instead of those of the merged ones.
class Rewiring {
 public:
  Rewiring(ProcedureCall& call, const Config& config, const DatumList& nodes)
      : kept_(nodes[0]),
        merged_(nodes),
        merger_(call, config.Get("properties"), "combine"),
        merges_(config.Flag("mergeRels", false)),
        makes_loops_(config.Flag("produceSelfRel", true)),
        keeps_loops_(config.Flag("preserveExistingSelfRels", true)) {}

  // `row` has a relationship, its start, its end and its properties.
  absl::Status Add(const DatumList& row) {
    const auto moved = [this](const Datum& node) { return merged_.Contains(node) ? kept_ : node; };
    const graph::Relationship& old = row[0].relationship()->relationship;
    const Datum start = moved(row[1]);
    const Datum end = moved(row[2]);
    const auto key = std::tuple(start.node()->node.id, old.type, end.node()->node.id);
    const bool loop = std::get<0>(key) == std::get<2>(key);
    const bool stays = old.start == std::get<0>(key) && old.end == std::get<2>(key);
    if (loop && !(old.start == old.end ? keeps_loops_ : makes_loops_)) {
      removed_.push_back(row[0]);
      return absl::OkStatus();
    }
    const auto [place, first] = places_.emplace(key, made_.size());
    if (merges_ && !first) {
      removed_.push_back(row[0]);
      return merger_.Merge(row[3].map(), made_[place->second].properties);
    }
    if (!stays) removed_.push_back(row[0]);
    made_.push_back({stays ? row[0] : Datum(), start, end, old.type, row[3].map()});
    return absl::OkStatus();
  }

  Datum Removed() const { return Datum::List(removed_); }
  // Lists of the relationship if it stays, the start, the end, the type and the properties.
  Datum Made() const {
    DatumList rows;
    for (const Link& link : made_) {
      if (link.same.is_null() || merges_) {
        rows.push_back(Datum::List(
            {link.same, link.start, link.end, Text(link.type), Datum::Map(link.properties)}));
      }
    }
    return Datum::List(std::move(rows));
  }

 private:
  struct Link {
    Datum same;
    Datum start;
    Datum end;
    std::string type;
    DatumMap properties;
  };

  const Datum kept_;
  const ValueSet merged_;
  PropertyMerger merger_;
  const bool merges_;
  const bool makes_loops_;
  const bool keeps_loops_;
  std::map<std::tuple<ElementId, std::string, ElementId>, size_t> places_;  // in made_
  std::vector<Link> made_;
  DatumList removed_;
};

Task<absl::Status> MergeNodes(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      const Table found,
      co_await call.Query("UNWIND apoc.coll.toSet($0) AS n RETURN n, properties(n), labels(n)",
                          call[0]));
  if (found.rows.empty()) co_return absl::OkStatus();
  const Config config(call.name(), call[1]);
  PropertyMerger merger(call, config.Get("properties"), "overwrite");
  DatumList nodes;
  DatumList labels;
  DatumMap properties;
  for (const DatumList& row : found.rows) {
    nodes.push_back(row[0]);
    labels.push_back(row[2]);
    GRAPHDB_CO_RETURN_IF_ERROR(merger.Merge(row[1].map(), properties));
  }
  const Datum all = Datum::List(nodes);
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      const Table links,
      co_await call.Query("UNWIND range(0, size($0) - 1) AS i WITH i, $0[i] AS n MATCH (n)-[r]-() "
                          "WITH r, min(i) AS i "
                          "RETURN r, startNode(r), endNode(r), properties(r) ORDER BY i, id(r)",
                          all));
  Rewiring rewiring(call, config, nodes);
  for (const DatumList& row : links.rows) GRAPHDB_CO_RETURN_IF_ERROR(rewiring.Add(row));
  GRAPHDB_CO_RETURN_IF_ERROR(
      (co_await call.Query(
           "FOREACH (r IN $1 | DELETE r) FOREACH (n IN $0[1..] | DELETE n) "
           "WITH $0[0] AS n SET n = $3, n:$($4) WITH n UNWIND $2 AS link "
           "WITH link[0] AS same, link[1] AS a, link[2] AS b, link SET same = link[4] "
           "WITH * WHERE same IS NULL CREATE (a)-[r:$(link[3])]->(b) SET r = link[4]",
           all, rewiring.Removed(), rewiring.Made(), Datum::Map(std::move(properties)),
           Datum::List(std::move(labels))))
          .status());
  co_return call.Yield(DatumList(1, nodes[0]));
}

Task<absl::Status> MergeRelationships(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      const Table found,
      co_await call.Query("UNWIND apoc.coll.toSet($0) AS r RETURN r, properties(r)", call[0]));
  if (found.rows.empty()) co_return absl::OkStatus();
  PropertyMerger merger(call, Config(call.name(), call[1]).Get("properties"), "overwrite");
  const graph::Relationship& kept = found.rows[0][0].relationship()->relationship;
  DatumMap properties;
  for (const DatumList& row : found.rows) {
    const graph::Relationship& one = row[0].relationship()->relationship;
    if (one.start != kept.start || one.end != kept.end)
      co_return InvalidArgument(call.name(), "all relationships must have the same start and end");
    GRAPHDB_CO_RETURN_IF_ERROR(merger.Merge(row[1].map(), properties));
  }
  GRAPHDB_CO_RETURN_IF_ERROR(
      (co_await call.Query(
           "FOREACH (r IN apoc.coll.toSet($0)[1..] | DELETE r) WITH $0[0] AS r SET r = $1", call[0],
           Datum::Map(std::move(properties))))
          .status());
  co_return call.Yield(DatumList(1, found.rows[0][0]));
}

// Replaces the relationship $0 by one from `a` to `b` with the type `type`.
#define GRAPHDB_REPLACE(with)                            \
  "WITH $0 AS old WITH old, " with                       \
  " CREATE (a)-[r:$(type)]->(b) SET r = old DELETE old " \
  "RETURN id(old), r, null"

constexpr BuiltinProcedure kApocRefactorProcedures[] = {
    {"apoc.refactor.mergeNodes(nodes :: LIST<NODE>, config = {} :: MAP) :: (node :: NODE)",
     ProcedureMode::kWrite,
     "Moves the labels, properties and relationships of all nodes to the first, and deletes the "
     "others. The config may have properties (overwrite, discard, combine, or a map of these by "
     "key), mergeRels, produceSelfRel and preserveExistingSelfRels.",
     MergeNodes},
    {"apoc.refactor.mergeRelationships(rels :: LIST<RELATIONSHIP>, config = {} :: MAP) :: (rel :: "
     "RELATIONSHIP)",
     ProcedureMode::kWrite,
     "Moves the properties of all relationships to the first, and deletes the others. The config "
     "may have properties, as for apoc.refactor.mergeNodes.",
     MergeRelationships},
    {"apoc.refactor.cloneNodes(nodes :: LIST<NODE>, withRelationships = false :: BOOLEAN, "
     "skipProperties = [] :: LIST<STRING>) :: (input :: INTEGER, output :: NODE, error :: STRING)",
     ProcedureMode::kWrite, "Copies nodes, and optionally their relationships.",
     "UNWIND $0 AS old CREATE (n:$(labels(old))) SET n = apoc.map.removeKeys(properties(old), $2) "
     "WITH old, n CALL (old, n) { WITH * WHERE $1 MATCH (old)-[r]-() WITH DISTINCT r, "
     "[e IN [startNode(r), endNode(r)] | CASE WHEN e = old THEN n ELSE e END] AS ends "
     "WITH r, ends[0] AS a, ends[1] AS b CREATE (a)-[s:$(type(r))]->(b) SET s = r } "
     "RETURN id(old), n, null"},
    {"apoc.refactor.from(rel :: RELATIONSHIP, newNode :: NODE) :: (input :: INTEGER, output :: "
     "RELATIONSHIP, error :: STRING)",
     ProcedureMode::kWrite, "Replaces a relationship by one with another start.",
     GRAPHDB_REPLACE("$1 AS a, endNode(old) AS b, type(old) AS type")},
    {"apoc.refactor.invert(rel :: RELATIONSHIP) :: (input :: INTEGER, output :: RELATIONSHIP, "
     "error :: STRING)",
     ProcedureMode::kWrite, "Replaces a relationship by one in the other direction.",
     GRAPHDB_REPLACE("endNode(old) AS a, startNode(old) AS b, type(old) AS type")},
    {"apoc.refactor.setType(rel :: RELATIONSHIP, newType :: STRING) :: (input :: INTEGER, output "
     ":: RELATIONSHIP, error :: STRING)",
     ProcedureMode::kWrite, "Replaces a relationship by one with another type.",
     GRAPHDB_REPLACE("startNode(old) AS a, endNode(old) AS b, $1 AS type")},
    {"apoc.refactor.to(rel :: RELATIONSHIP, endNode :: NODE) :: (input :: INTEGER, output :: "
     "RELATIONSHIP, error :: STRING)",
     ProcedureMode::kWrite, "Replaces a relationship by one with another end.",
     GRAPHDB_REPLACE("startNode(old) AS a, $1 AS b, type(old) AS type")},
};

#undef GRAPHDB_REPLACE

}  // namespace
}  // namespace library

absl::Span<const BuiltinProcedure> ApocRefactorProcedures() {
  return library::kApocRefactorProcedures;
}

}  // namespace graphdb::cypher
