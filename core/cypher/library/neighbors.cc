#include "core/cypher/library/neighbors.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"

namespace graphdb::cypher::library {

Task<absl::Status> Neighbors::Read(DatumList nodes) {
  std::erase_if(nodes,
                [this](const Datum& node) { return !steps_.try_emplace(IdOf(node)).second; });
  if (nodes.empty()) co_return absl::OkStatus();
  std::string text;
  for (const bool outgoing : {true, false}) {
    const std::optional<std::string> types = filter_.Types(outgoing);
    if (!types.has_value()) continue;
    // A loop may be found in both directions.
    absl::StrAppend(&text, text.empty() ? "" : " UNION ", "UNWIND $0 AS n MATCH (n)",
                    outgoing ? "-[r" : "<-[r", *types, outgoing ? "]->" : "]-",
                    "(m) RETURN n, r, m");
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      const ProcedureCall::Table found,
      co_await call_.Query(
          absl::StrCat("CALL () { ", text, " } RETURN n, r, m, labels(m) ORDER BY id(r)"),
          Datum::List(std::move(nodes))));
  for (const DatumList& row : found.rows) steps_[IdOf(row[0])].push_back({row[1], row[2], row[3]});
  co_return absl::OkStatus();
}

Datum PathOf(const std::vector<Branch>& branches, size_t last) {
  PathData path;
  for (size_t at = last; at != Branch::kNone; at = branches[at].before) {
    const Neighbors::Step& step = branches[at].step;
    path.nodes.push_back(step.node.node());
    if (!step.relationship.is_null())
      path.relationships.push_back(step.relationship.relationship());
  }
  std::reverse(path.nodes.begin(), path.nodes.end());
  std::reverse(path.relationships.begin(), path.relationships.end());
  return Datum::Path(std::move(path));
}

}  // namespace graphdb::cypher::library
