// apoc.load.json and apoc.import.json, which read the files and URLs that LOAD CSV may read.
#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/library/import_location.h"
#include "core/cypher/library/json_path.h"
#include "core/cypher/library/procedure_call.h"
#include "core/cypher/library/procedure_tables.h"
#include "core/cypher/library/values.h"
#include "core/cypher/value/error.h"
#include "core/env/csv_files.h"

namespace graphdb::cypher {
namespace library {
namespace {

constexpr size_t kFileBytesMax = 64u << 20;  // json_file_bytes_max

absl::Status Failure(const absl::Status& status) {
  return RuntimeError("ExternalResourceFailed", "LoadJson", std::string(status.message()));
}

absl::Status Unreadable(const ProcedureCall& call, const absl::Status& status) {
  if (Config(call.name(), call[2]).Flag("failOnError", true)) return Failure(status);
  call.Warn({"JsonFileSkipped", "A file could not be read",
             absl::StrCat(call.name(), " has yielded no rows: ", status.message())});
  return absl::OkStatus();
}

// A list of maps yields these, and any other value is one row. Only `as_array` leaves it unwrapped.
absl::Status YieldMaps(ProcedureCall& call, const Datum& value, bool as_array) {
  const DatumList items = ItemsOf(value);
  const auto is_map = [](const Datum& item) { return item.is_map(); };
  if (as_array && !items.empty() && !items[0].is_map()) return call.Yield(DatumList(1, value));
  if (!as_array && !std::all_of(items.begin(), items.end(), is_map))
    return call.Yield({Datum::Map({{"result", value}})});
  for (const Datum& item : items) GRAPHDB_RETURN_IF_ERROR(call.Yield({item}));
  return absl::OkStatus();
}

template <bool kAsArray>
Task<absl::Status> LoadJson(ProcedureCall& call) {
  const absl::StatusOr<std::string> location =
      ImportLocation(call.name(), call[0], call.options().csv_files, /*scheme_optional=*/true);
  if (!location.ok()) co_return Failure(location.status());
  const size_t leaves_loop = call.options().limits.yield_rows;  // reading may block
  GRAPHDB_CO_RETURN_IF_ERROR(co_await call.Work(leaves_loop));
  auto file = call.options().csv_files->Request(*location, kFileBytesMax);
  GRAPHDB_CO_RETURN_IF_ERROR(co_await AwaitImport(*file, call.host()));
  const absl::StatusOr<std::string> text = std::exchange(file, nullptr)->ReadText(kFileBytesMax);
  if (!text.ok()) co_return Unreadable(call, text.status());
  GRAPHDB_CO_RETURN_IF_ERROR(call.Hold(text->size()));
  for (absl::string_view rest = absl::StripAsciiWhitespace(*text); !rest.empty();
       rest = absl::StripAsciiWhitespace(rest)) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Datum value,
                                TakeJson(call.eval(), call.name(), rest, call[1].string(),
                                         Config(call.name(), call[2]).Get("pathOptions")));
    GRAPHDB_CO_RETURN_IF_ERROR(YieldMaps(call, value, kAsArray));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await call.Work(1));
  }
  co_return absl::OkStatus();
}

// The items of an export, which has one in each line or all in one map. A point is written as a
// map.
constexpr char kReadItems[] =
    "CALL apoc.load.json($0) YIELD value "
    "UNWIND coalesce(CASE WHEN value.type IS NULL THEN value.nodes + value.rels END, [value]) AS "
    "item "
    "CALL apoc.util.validate(NOT coalesce(item.type, '') IN ['node', 'relationship'], "
    "'the file has an item that is neither a node nor a relationship', []) "
    "WITH item, coalesce(item.properties, {}) AS p "
    "RETURN collect({type: item.type, id: item.id, labels: item.labels, label: item.label, "
    "start: item.start.id, end: item.end.id, startLabels: item.start.labels, "
    "endLabels: item.end.labels, properties: apoc.map.fromPairs([k IN keys(p) | "
    "[k, CASE WHEN p[k] IS :: MAP NOT NULL THEN point(apoc.map.clean(p[k], [], [])) ELSE p[k] "
    "END]])})";
// An id need only be unique among the nodes with the same labels.
#define GRAPHDB_IMPORT_KEY(id, labels) \
  "apoc.convert.toJson([toString(" id "), apoc.coll.sort(apoc.convert.toList(" labels "))])"
constexpr char kCreateNodes[] =
    "UNWIND $0 AS item WITH item WHERE item.type = 'node' "
    "CREATE (n:$(coalesce(item.labels, []))) SET n = item.properties "
    "SET n[coalesce(toStringOrNull($1.importIdName), 'neo4jImportId')] = CASE WHEN "
    "toBoolean($1.cleanup) THEN null ELSE item.id END "
    "RETURN count(*), apoc.map.fromPairs(collect([toString(item.id), n])), "
    "apoc.map.fromPairs(collect([" GRAPHDB_IMPORT_KEY("item.id", "item.labels") ", n]))";
constexpr char kCreateRelationships[] =
    "UNWIND $0 AS item WITH item WHERE item.type = 'relationship' WITH item, "
    "coalesce($2[" GRAPHDB_IMPORT_KEY("item.start", "item.startLabels") "], "
    "$1[toString(item.start)]) AS a, "
    "coalesce($2[" GRAPHDB_IMPORT_KEY("item.end", "item.endLabels") "], "
    "$1[toString(item.end)]) AS b "
    "CALL apoc.util.validate(a IS NULL OR b IS NULL, 'the file lacks a node of the relationship "
    "%s', [item.id]) CREATE (a)-[r:$(item.label)]->(b) SET r = item.properties RETURN count(*)";
#undef GRAPHDB_IMPORT_KEY

Task<absl::Status> ImportJson(ProcedureCall& call) {
  using Table = ProcedureCall::Table;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Table read, co_await call.Query(kReadItems, call[0]));
  const Datum& items = read.rows[0][0];
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Table nodes, co_await call.Query(kCreateNodes, items, call[1]));
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      const Table relationships,
      co_await call.Query(kCreateRelationships, items, nodes.rows[0][1], nodes.rows[0][2]));
  co_return call.Yield({call[0], nodes.rows[0][0], relationships.rows[0][0]});
}

constexpr BuiltinProcedure kApocLoadProcedures[] = {
    {"apoc.import.json(url :: STRING, config = {} :: MAP) :: (file :: STRING, nodes :: INTEGER, "
     "relationships :: INTEGER)",
     ProcedureMode::kWrite,
     "Creates the graph of a file that apoc.export.json has written, in the statement's "
     "transaction. Each node gets its old id as the property neo4jImportId, or the importIdName of "
     "the config, unless that has cleanup: true. Temporal values stay strings.",
     ImportJson, kReadsFiles},
    {"apoc.load.json(url :: STRING, path = \"\" :: STRING, config = {} :: MAP) :: (value :: MAP)",
     ProcedureMode::kRead,
     "Yields the maps of a JSON file that LOAD CSV may read, or those at a path such as $.items. "
     "The file may hold several values, and at most 64 MiB. With failOnError: false, a file that "
     "cannot be read yields no rows.",
     LoadJson<false>, kReadsFiles},
    {"apoc.load.jsonArray(url :: STRING, path = \"\" :: STRING, config = {} :: MAP) :: (value :: "
     "ANY)",
     ProcedureMode::kRead,
     "As apoc.load.json, but a value that is not a list of maps is yielded as it is.",
     LoadJson<true>, kReadsFiles},
};

}  // namespace
}  // namespace library

absl::Span<const BuiltinProcedure> ApocLoadProcedures() { return library::kApocLoadProcedures; }

}  // namespace graphdb::cypher
