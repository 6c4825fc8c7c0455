#include "core/cypher/library/procedure_options.h"

#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "core/cypher/library/values.h"

namespace graphdb::cypher {
namespace {

struct ObeyedOptions {
  absl::string_view prefix;  // of the names of procedures; all rows that match apply
  // Separated by spaces. With `name=value`, the procedure always behaves as that value asks.
  absl::string_view options;
};

constexpr absl::string_view kTreeOptionNames = "nodes rels sortPaths";

constexpr ObeyedOptions kObeyedOptions[] = {
    {"apoc.convert.toTree", kTreeOptionNames},
    {"apoc.import.json", "cleanup importIdName compression=NONE"},
    {"apoc.load.json", "failOnError pathOptions compression=NONE"},
    {"apoc.meta.", "includeLabels excludeLabels includeRels excludeRels labels rels excludes"},
    {"apoc.meta.data", "sample maxRels=-1"},
    {"apoc.meta.graph", "sample=-1 maxRels=-1"},
    {"apoc.meta.subGraph", "sample=-1 maxRels=-1"},
    {"apoc.meta.nodeTypeProperties", "sample maxRels"},
    {"apoc.meta.relTypeProperties", "sample maxRels"},
    {"apoc.meta.schema", "sample maxRels=-1"},
    {"apoc.nodes.link", "avoidDuplicates"},
    {"apoc.path.",
     "minLevel maxLevel relationshipFilter labelFilter sequence beginSequenceAtStart bfs limit "
     "filterStartNode optional endNodes terminatorNodes allowlistNodes denylistNodes "
     "whitelistNodes blacklistNodes"},
    {"apoc.path.expandConfig", "uniqueness"},
    {"apoc.path.spanningTree", "uniqueness=NODE_GLOBAL"},
    {"apoc.path.subgraph", "uniqueness=NODE_GLOBAL"},
    {"apoc.paths.toJsonTree", kTreeOptionNames},
    {"apoc.periodic.iterate",
     "batchSize batchMode iterateList params retries failedParams parallel=false concurrency=1 "
     "planner=DEFAULT"},
    {"apoc.refactor.from", "failOnErrors=true"},
    {"apoc.refactor.invert", "failOnErrors=true"},
    {"apoc.refactor.merge", "properties singleElementAsArray"},
    {"apoc.refactor.mergeNodes", "mergeRels produceSelfRel preserveExistingSelfRels"},
    {"apoc.refactor.rename.", "parallel=false concurrency=1 retries=0 batchMode=BATCH"},
    {"apoc.refactor.to", "failOnErrors=true"},
    {"apoc.schema.nodes", "labels excludeLabels"},
    {"apoc.schema.relationships", "relationships excludeRelationships"},
    {"db.index.fulltext.query", "skip limit analyzer"},
};

// A driver for JavaScript sends whole numbers as floats.
bool OptionHasValue(const Datum& value, absl::string_view text) {
  if (value.is_float()) return absl::StrCat(value.number()) == text;
  return (value.is_string() || value.is_boolean() || value.is_integer()) &&
         absl::EqualsIgnoreCase(library::PlainText(value), text);
}

void WarnOfOption(const ProcedureCall& call, absl::string_view key, absl::string_view remark) {
  call.Warn({"ProcedureOptionIgnored", "A procedure has ignored an option",
             absl::StrCat(call.name(), " ignores the option '", key, "'", remark)});
}

void WarnUnlessObeyed(const ProcedureCall& call, const std::string& key, const Datum& value) {
  absl::string_view fixed;
  for (const ObeyedOptions& row : kObeyedOptions) {
    if (!absl::StartsWith(call.name(), row.prefix)) continue;
    for (const absl::string_view option : absl::StrSplit(row.options, ' ')) {
      const std::pair<absl::string_view, absl::string_view> parts = absl::StrSplit(option, '=');
      if (parts.first != key) continue;
      if (parts.second.empty() || OptionHasValue(value, parts.second)) return;
      fixed = parts.second;
    }
  }
  WarnOfOption(call, key,
               fixed.empty() ? "; SHOW PROCEDURES describes the options that it has"
                             : absl::StrCat(" and always behaves as if it were ", fixed));
}

}  // namespace

void WarnOfIgnoredOptions(const ProcedureCall& call, const Signature& signature) {
  for (size_t i = 0; i < signature.count; ++i) {
    const absl::string_view name = signature.arguments.at(i).name;
    if ((name != "config" && name != "options") || !call[i].is_map()) continue;
    for (const auto& [key, value] : call[i].map()) {
      if (!value.is_null()) WarnUnlessObeyed(call, key, value);
    }
  }
}

int64_t IntegerOrWarn(const ProcedureCall& call, const Datum& config, absl::string_view key,
                      int64_t otherwise) {
  library::Config options(call.name(), config);
  const int64_t value = options.Integer(key, otherwise);
  if (!options.status().ok()) WarnOfOption(call, key, ", because it is not an integer");
  return value;
}

}  // namespace graphdb::cypher
