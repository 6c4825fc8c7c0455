// TryNeo4jCopy: `import --from` and `diff` move a model of Neo4j into a new cluster (rule M12).
//
// The source has writers and broken connections, commands are interrupted or have rivals, their
// work file is damaged, and nodes restart. The cluster is read with Cypher after every command:
//   1. It shows a valid graph, each of whose elements the source has had.
//   2. A command that failed before its last request has changed nothing.
//   3. A pass that calls itself final has made both sides equal, and one on a quiet source is
//   final.
//   4. A pass writes exactly the elements that change, and `diff` counts exactly those that differ.
//
// The trials of Neo4j in part_trials.h come first.
//
// Deterministic thread only.
#pragma once

#include "sim/deployment/deployment.h"

namespace graphdb::sim {

// Returns false if the run has ended.
bool TryNeo4jCopy(Deployment& deployment, const ProgramFactory& factory);

}  // namespace graphdb::sim
