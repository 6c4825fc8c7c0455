// One pass of `graphdb-cli import --from`: makes a cluster a copy of a Neo4j database (rule M12,
// docs/internals/migration.md).
//
// An empty cluster gets the whole graph, and an earlier copy gets its differences. The work file
// only spares the next pass a scan of the cluster. Readers of the cluster see all of a pass or
// nothing of it.
//
// Neo4j's Community Edition has no change feed and no snapshots, so every pass reads the whole
// source and imports the differences as a delta. With transactions, readers would see half a pass,
// and the copy could not tell its own writes from a client's.
//
// Errors: kFailedPrecondition for a definition, an element or a cluster that does not fit; those of
// Source, the files and the cluster. The cluster is then as it was, unless `unfinished` is set.
// Calls block. Not synchronised.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/migrate/neo4j/source_pass.h"
#include "core/migrate/transfer/admin_call.h"

namespace graphdb::migrate::neo4j {

struct CopyReport {
  bool is_first = false;
  // The copy equals the source, which had no write from the start of the pass to its end.
  bool is_final = false;
  absl::Status last_check;  // why that could not be established at the end
  // After an error: the work file has pages with which the next command can continue.
  bool has_pages = false;
  // After an error: the cluster may refuse writes until the command is repeated or aborted.
  bool unfinished = false;
  PassTotals totals;
  uint64_t written = 0;  // elements
  uint64_t deleted = 0;
  std::vector<graph::IndexDefinition> definitions;
};

// `skipped` names the indexes and constraints that are not copied. The work file keeps the
// pages only if the next command can continue with them.
absl::Status CopyGraph(Source* source, const AdminCall& cluster,
                       const std::vector<std::string>& skipped, const PassOptions& options,
                       CopyReport* report);

}  // namespace graphdb::migrate::neo4j
