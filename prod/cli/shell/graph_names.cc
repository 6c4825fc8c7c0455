#include "prod/cli/shell/graph_names.h"

#include "absl/time/clock.h"

namespace graphdb::cli {

const std::vector<std::string>& GraphNames::Of(NameKind kind) {
  Known& known = known_[kind];
  if (absl::Now() < known.until) return known.names;
  const char* const statement = kind == NameKind::kLabel         ? "CALL db.labels()"
                                : kind == NameKind::kPropertyKey ? "CALL db.propertyKeys()"
                                                                 : "CALL db.relationshipTypes()";
  const absl::StatusOr<client::QueryResult> result = client_->Query(statement, {}, true);
  known.until = absl::Now() + absl::Minutes(1);
  if (!result.ok()) return known.names;
  known.names.clear();
  for (const v1::Row& row : result->rows) {
    if (row.values_size() == 1) known.names.push_back(row.values(0).string_value());
  }
  return known.names;
}

}  // namespace graphdb::cli
