#include "core/cluster/statement/plans.h"

#include "core/cypher/value/error.h"

namespace graphdb::cluster::statement {

PlanOr Plans::Of(const v1::QueryRequest& query) {
  cypher::PrepareOptions options;
  options.procedures = options_.procedures;
  options.catalog = Catalog();
  PlanOr plan = for_shards_.Get(query.text(), options);
  if (!plan.ok() || !query.administrative_only() || !(*plan)->uses_graph()) return plan;
  return cypher::RuntimeError(
      "SemanticError", "NotOnSystemDatabase",
      "the database `system` accepts only administrative commands, such as SHOW DATABASES; run "
      "statements on the graph and its indexes in the database `neo4j`");
}

PlanOr Plans::ForImage(absl::string_view text, const image::GraphImage& image) {
  const graph::Catalog& current = *Catalog();
  const bool differs = std::exchange(compared_version_, current.version) != current.version &&
                       of_image_.indexes != current.indexes;
  if (differs) of_image_.indexes = current.indexes;
  if (of_image_.of_image != image.statistics || differs) {
    ++of_image_.version;
    of_image_.of_image = image.statistics;
  }
  cypher::PrepareOptions options;
  options.procedures = options_.procedures;
  options.limits.task_rows = options_.tuning.task_rows;
  options.catalog = &of_image_;
  return for_images_.Get(text, options);
}

}  // namespace graphdb::cluster::statement
