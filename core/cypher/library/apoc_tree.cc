// apoc.convert.toTree and apoc.paths.toJsonTree: paths as nested maps.
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/procedure_call.h"
#include "core/cypher/library/procedure_tables.h"
#include "core/cypher/library/values.h"

namespace graphdb::cypher {
namespace library {
namespace {

// One row for each node of each path: its place in the path, the id of the relationship before it
// or else its own, the key under which its parent lists it, and its map.
constexpr char kSteps[] =
    "UNWIND $0 AS p UNWIND range(0, length(p)) AS i "
    "WITH i, nodes(p)[i] AS n, CASE WHEN i > 0 THEN relationships(p)[i - 1] END AS r "
    "WITH i, n, r, CASE WHEN $1 THEN toLower(type(r)) ELSE type(r) END AS key "
    "RETURN i, id(coalesce(r, n)), key, apoc.map.setPairs("
    "n {.*, _id: id(n), _elementId: elementId(n), _type: apoc.text.join(labels(n), ':')}, "
    "CASE WHEN r IS NULL THEN [] ELSE [[key + '._id', id(r)], [key + '._elementId', elementId(r)]] "
    "+ [k IN keys(r) | [key + '.' + k, r[k]]] END)";

struct Branch {
  size_t parent = 0;
  std::string key = {};
  DatumMap entries = {};
  std::map<std::string, DatumList> children = {};  // each list in reverse order
};

Task<absl::Status> ToTree(ProcedureCall& call) {
  if (!call[2].map().empty()) co_return InvalidArgument(call.name(), "a config is not supported");
  GRAPHDB_CO_ASSIGN_OR_RETURN(const ProcedureCall::Table steps,
                              co_await call.Query(kSteps, call[0], call[1]));
  // A branch comes after its parent. The first one is the parent of the roots.
  std::vector<Branch> branches(1);
  std::map<std::pair<size_t, int64_t>, size_t> numbers;
  size_t last = 0;
  for (const DatumList& step : steps.rows) {
    if (step[0].integer() >= call.options().limits.nesting_depth_max / 2) {
      co_return InvalidArgument(call.name(), "a path is longer than half of nesting_depth_max");
    }
    const size_t parent = step[0].integer() == 0 ? 0 : last;
    const auto [found, is_new] = numbers.try_emplace({parent, step[1].integer()}, branches.size());
    if (is_new) branches.push_back({parent, parent == 0 ? "" : step[2].string(), step[3].map()});
    last = found->second;
  }
  for (; branches.size() > 1; branches.pop_back()) {
    Branch& branch = branches.back();
    for (const auto& [key, list] : branch.children) {
      branch.entries[key] = Datum::List(DatumList(list.rbegin(), list.rend()));
    }
    branches[branch.parent].children[branch.key].push_back(Datum::Map(std::move(branch.entries)));
  }
  DatumList roots = std::move(branches[0].children[""]);
  if (roots.empty()) roots.push_back(Datum::Map({}));
  for (; !roots.empty(); roots.pop_back()) {
    GRAPHDB_CO_RETURN_IF_ERROR(call.Yield(DatumList(1, roots.back())));
  }
  co_return absl::OkStatus();
}

constexpr BuiltinProcedure kApocTreeProcedures[] = {
    {"apoc.convert.toTree(paths :: LIST<PATH>, lowerCaseRels = true :: BOOLEAN, config = {} :: "
     "MAP) :: (value :: MAP)",
     ProcedureMode::kRead,
     "Yields a nested map for each node at which paths begin. The config must be empty.", ToTree},
    {"apoc.paths.toJsonTree(paths :: LIST<PATH>, lowerCaseRels = true :: BOOLEAN, config = {} :: "
     "MAP) :: (value :: MAP)",
     ProcedureMode::kRead, "The same as apoc.convert.toTree.", ToTree},
};

}  // namespace
}  // namespace library

absl::Span<const BuiltinProcedure> ApocTreeProcedures() { return library::kApocTreeProcedures; }

}  // namespace graphdb::cypher
