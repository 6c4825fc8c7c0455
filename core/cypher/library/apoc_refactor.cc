// apoc.refactor: merging and copying elements, and changing the type or the ends of a relationship.
#include <map>
#include <set>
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
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace library {
namespace {

using Table = ProcedureCall::Table;

// What becomes of a property that two merged elements have.
class PropertyMerger {
 public:
  // The option `properties` is a strategy, or a map from regular expressions to strategies.
  // `otherwise` applies if it is absent.
  PropertyMerger(ProcedureCall& call, const Config& config, absl::string_view otherwise)
      : call_(call),
        rule_(config.Get("properties")),
        otherwise_(otherwise),
        keeps_lists_(config.Flag("singleElementAsArray", false)) {}

  absl::Status Merge(const DatumMap& more, DatumMap& all) {
    for (const auto& [key, value] : more) {
      const auto [known, added] = all.emplace(key, value);
      GRAPHDB_ASSIGN_OR_RETURN(const std::string strategy, StrategyOf(key));
      if (strategy == "overwrite" || strategy == "override") {
        known->second = value;
      } else if (strategy == "combine") {
        if (!added) known->second = Combined(known->second, value);
        const size_t items = known->second.is_list() ? known->second.list().size() : 1;
        GRAPHDB_RETURN_IF_ERROR(CountWork(call_.eval(), items));
      } else if (strategy != "discard") {
        return InvalidArgument(call_.name(), "properties must be overwrite, discard or combine");
      }
    }
    return absl::OkStatus();
  }

 private:
  static Datum TypeTag(const Datum& value) {
    return Datum::List(
        {Count(static_cast<uint64_t>(value.kind())),
         Count(value.is_temporal() ? static_cast<uint64_t>(value.temporal().kind) : 0)});
  }

  // Values of different types all become strings.
  Datum Combined(const Datum& first, const Datum& second) const {
    ValueSet seen;
    ValueSet types;
    DatumList items;
    for (const Datum* one : {&first, &second}) {
      for (const Datum& item : ItemsOf(*one)) {
        const size_t type = types.Number(TypeTag(item));
        if (seen.Insert(Datum::List({Count(type), item}))) items.push_back(item);
      }
    }
    for (size_t i = 0; types.size() > 1 && i < items.size(); ++i)
      items[i] = Text(PlainText(items[i]));
    return items.size() == 1 && !keeps_lists_ ? items[0] : Datum::List(std::move(items));
  }

  absl::StatusOr<std::string> StrategyOf(const std::string& key) {
    constexpr absl::string_view kAllKeys = ".*";  // it applies only if no other entry does
    if (!rule_.is_map()) return rule_.is_null() ? std::string(otherwise_) : PlainText(rule_);
    const DatumMap& rules = rule_.map();
    if (const auto exact = rules.find(key); exact != rules.end()) return PlainText(exact->second);
    for (const auto& [pattern, strategy] : rules) {
      if (pattern == kAllKeys) continue;
      GRAPHDB_ASSIGN_OR_RETURN(const bool matches, MatchesRegex(key, pattern, call_.eval()));
      if (matches) return PlainText(strategy);
    }
    const auto rest = rules.find(kAllKeys);
    return rest == rules.end() ? "overwrite" : PlainText(rest->second);
  }

  ProcedureCall& call_;
  const Datum rule_;
  const absl::string_view otherwise_;
  const bool keeps_lists_;
};

// Computes what becomes of the relationships while one node after the other is merged into the kept
// one. As in APOC, a relationship that moves becomes the newest, and parallel relationships are
// merged into the newest of them.
class Rewiring {
 public:
  Rewiring(ProcedureCall& call, const Config& config, Datum kept)
      : kept_(std::move(kept)),
        merger_(call, config, "combine"),
        merges_(config.Flag("mergeRels", false)),
        makes_loops_(config.Flag("produceSelfRel", true)),
        keeps_loops_(config.Flag("preserveExistingSelfRels", true)) {}

  // `row` has a relationship, its start, its end and its properties. The oldest comes first.
  void Add(const DatumList& row) {
    stored_.push_back(row[0]);
    Attach({row[0], row[1], row[2], row[0].relationship()->relationship.type, row[3].map()});
  }

  absl::Status Absorb(const Datum& node) {
    const std::vector<size_t> numbers = std::move(by_node_[IdOf(node)]);
    for (size_t i = numbers.size(); i-- > 0;) {
      Link& old = links_[numbers[i]];
      if (std::exchange(old.gone, true) || (old.is_loop() && !makes_loops_)) continue;
      const auto moved = [&](const Datum& end) { return IdOf(end) == IdOf(node) ? kept_ : end; };
      Attach({Datum(), moved(old.start), moved(old.end), old.type, std::move(old.properties)});
    }
    for (const Key& key : std::exchange(grown_, {})) GRAPHDB_RETURN_IF_ERROR(MergeParallel(key));
    return absl::OkStatus();
  }

  Datum Removed() const {
    ValueSet staying;
    for (const Link& link : links_) {
      if (!link.gone) staying.Insert(link.stored);
    }
    DatumList removed = stored_;
    std::erase_if(removed, [&staying](const Datum& one) { return staying.Contains(one); });
    return Datum::List(std::move(removed));
  }

  // Lists of the relationship if it stays, the start, the end, the type and the properties.
  Datum Made() const {
    DatumList rows;
    for (const Link& link : links_) {
      if (link.gone || !(link.stored.is_null() || link.merged)) continue;
      rows.push_back(Datum::List(
          {link.stored, link.start, link.end, Text(link.type), Datum::Map(link.properties)}));
    }
    return Datum::List(std::move(rows));
  }

 private:
  using Key = std::tuple<ElementId, std::string, ElementId>;

  static ElementId IdOf(const Datum& node) { return node.node()->node.id; }

  struct Link {
    Datum stored;  // null if it has to be created
    Datum start;
    Datum end;
    std::string type;
    DatumMap properties;
    bool merged = false;
    bool gone = false;

    bool is_loop() const { return IdOf(start) == IdOf(end); }
  };

  void Attach(Link link) {
    const Key key(IdOf(link.start), link.type, IdOf(link.end));
    by_node_[IdOf(link.start)].push_back(links_.size());
    by_node_[IdOf(link.end)].push_back(links_.size());
    const bool at_kept = IdOf(link.start) == IdOf(kept_) || IdOf(link.end) == IdOf(kept_);
    const bool preserved = keeps_loops_ && link.is_loop() && !link.stored.is_null();
    if (merges_ && at_kept && !preserved) {
      parallel_[key].push_back(links_.size());
      grown_.insert(key);
    }
    links_.push_back(std::move(link));
  }

  // A stored relationship among them takes the result, so that it keeps its id.
  absl::Status MergeParallel(const Key& key) {
    std::vector<size_t>& numbers = parallel_[key];
    std::erase_if(numbers, [this](size_t number) { return links_[number].gone; });
    if (numbers.empty()) return absl::OkStatus();
    Link& newest = links_[numbers.back()];
    newest.gone = newest.is_loop() && !makes_loops_;
    for (size_t i = numbers.size() - 1; i-- > 0;) {
      Link& older = links_[numbers[i]];
      older.gone = newest.merged = true;
      if (newest.stored.is_null()) newest.stored = older.stored;
      GRAPHDB_RETURN_IF_ERROR(merger_.Merge(older.properties, newest.properties));
    }
    return absl::OkStatus();
  }

  const Datum kept_;
  PropertyMerger merger_;
  const bool merges_;
  const bool makes_loops_;
  const bool keeps_loops_;
  DatumList stored_;
  std::vector<Link> links_;  // the oldest first
  // These two have positions in links_, also of links that are gone.
  std::map<ElementId, std::vector<size_t>> by_node_;
  std::map<Key, std::vector<size_t>> parallel_;  // those at the kept node that may be merged
  std::set<Key> grown_;                          // since the last merge
};

// Each node once. Deleted nodes are skipped, but the others cannot be merged into one.
absl::StatusOr<Datum> NodesToMerge(const Datum& given) {
  ValueSet seen;
  DatumList nodes;
  for (const Datum& node : ItemsOf(given)) {
    if (node.node()->deleted && nodes.empty()) return DeletedError("node");
    if (!node.node()->deleted && seen.Insert(node)) nodes.push_back(node);
  }
  return Datum::List(std::move(nodes));
}

Task<absl::Status> MergeNodes(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Datum all, NodesToMerge(call[0]));
  const DatumList& nodes = all.list();
  if (nodes.size() < 2) co_return nodes.empty() ? absl::OkStatus() : call.Yield(nodes);
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      const Table found,
      co_await call.Query("UNWIND $0 AS n RETURN properties(n), labels(n)", all));
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      const Table links,
      co_await call.Query("UNWIND $0 AS n MATCH (n)-[r]-() WITH DISTINCT r "
                          "RETURN r, startNode(r), endNode(r), properties(r) ORDER BY id(r)",
                          all));
  const Config config(call.name(), call[1]);
  PropertyMerger merger(call, config, "overwrite");
  Rewiring rewiring(call, config, nodes[0]);
  for (const DatumList& row : links.rows) rewiring.Add(row);
  DatumList labels;
  DatumMap properties = found.rows[0][0].map();
  for (size_t i = 1; i < nodes.size(); ++i) {
    labels.push_back(found.rows[i][1]);
    GRAPHDB_CO_RETURN_IF_ERROR(merger.Merge(found.rows[i][0].map(), properties));
    GRAPHDB_CO_RETURN_IF_ERROR(rewiring.Absorb(nodes[i]));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await call.Work(1));
  }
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
  PropertyMerger merger(call, Config(call.name(), call[1]), "combine");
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

// Replaces the relationship $0 by one from `a` to `b` with the type `type`. Nulls give no row.
#define GRAPHDB_REPLACE(with)                                                                     \
  "WITH $0 AS old WITH old, " with                                                                \
  " WHERE old IS NOT NULL AND a IS NOT NULL AND b IS NOT NULL CREATE (a)-[r:$(type)]->(b) SET r " \
  "= old DELETE old "                                                                             \
  "RETURN id(old), r, null"

constexpr BuiltinProcedure kApocRefactorProcedures[] = {
    {"apoc.refactor.mergeNodes(nodes :: LIST<NODE> | NULL, config = {} :: MAP) :: (node :: NODE)",
     ProcedureMode::kWrite,
     "Moves the labels, properties and relationships of all nodes to the first, and deletes the "
     "others. The config may have properties (overwrite, discard, combine, or a map of these by "
     "key or regular expression), singleElementAsArray, mergeRels, produceSelfRel and "
     "preserveExistingSelfRels. With mergeRels, parallel relationships are merged into the one "
     "that moved last, by default with combine. Only then does produceSelfRel: false remove the "
     "relationships between the nodes.",
     MergeNodes},
    {"apoc.refactor.mergeRelationships(rels :: LIST<RELATIONSHIP> | NULL, config = {} :: MAP) :: "
     "(rel :: "
     "RELATIONSHIP)",
     ProcedureMode::kWrite,
     "Moves the properties of all relationships to the first, and deletes the others. The config "
     "may have properties (by default combine) and singleElementAsArray, as for "
     "apoc.refactor.mergeNodes.",
     MergeRelationships},
    {"apoc.refactor.cloneNodes(nodes :: LIST<NODE> | NULL, withRelationships = false :: BOOLEAN, "
     "skipProperties = [] :: LIST<STRING>) :: (input :: INTEGER, output :: NODE, error :: STRING)",
     ProcedureMode::kWrite, "Copies nodes, and optionally their relationships.",
     "UNWIND $0 AS old CREATE (n:$(labels(old))) SET n = apoc.map.removeKeys(properties(old), $2) "
     "WITH old, n CALL (old, n) { WITH * WHERE $1 MATCH (old)-[r]-() WITH DISTINCT r, "
     "[e IN [startNode(r), endNode(r)] | CASE WHEN e = old THEN n ELSE e END] AS ends "
     "WITH r, ends[0] AS a, ends[1] AS b CREATE (a)-[s:$(type(r))]->(b) SET s = r } "
     "RETURN id(old), n, null"},
    {"apoc.refactor.from(rel :: RELATIONSHIP | NULL, newNode :: NODE | NULL, config = {} :: MAP) "
     ":: (input :: INTEGER, output :: "
     "RELATIONSHIP, error :: STRING)",
     ProcedureMode::kWrite, "Replaces a relationship by one with another start.",
     GRAPHDB_REPLACE("$1 AS a, endNode(old) AS b, type(old) AS type")},
    {"apoc.refactor.invert(rel :: RELATIONSHIP | NULL, config = {} :: MAP) :: (input :: INTEGER, "
     "output :: RELATIONSHIP, "
     "error :: STRING)",
     ProcedureMode::kWrite, "Replaces a relationship by one in the other direction.",
     GRAPHDB_REPLACE("endNode(old) AS a, startNode(old) AS b, type(old) AS type")},
    {"apoc.refactor.setType(rel :: RELATIONSHIP | NULL, newType :: STRING) :: (input :: INTEGER, "
     "output "
     ":: RELATIONSHIP, error :: STRING)",
     ProcedureMode::kWrite, "Replaces a relationship by one with another type.",
     GRAPHDB_REPLACE("startNode(old) AS a, endNode(old) AS b, $1 AS type")},
    {"apoc.refactor.to(rel :: RELATIONSHIP | NULL, endNode :: NODE | NULL, config = {} :: MAP) :: "
     "(input :: INTEGER, output :: "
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
