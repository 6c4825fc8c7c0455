// Imports a snapshot file with the shipped importer, as `graphdb-cli import` does.
//
// Deterministic thread only.
#pragma once

#include <string>

#include "sim/client/operator.h"

namespace graphdb::sim {

// Steps the deployment, and starts again if `call` gives up. Returns false if the run has ended.
bool ImportFile(Deployment& deployment, Operator& terminal, const migrate::AdminCall& call,
                const std::string& file);

}  // namespace graphdb::sim
