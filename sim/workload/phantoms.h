// The workload `phantoms`: all clients search and change the same few nodes and relationships with
// Cypher, while indexes on them are created and dropped. At the end the history is replayed on an
// independent model (sim/workload/phantom_replay.h). In addition, every acknowledged write must
// have exactly one receipt, and a failed write must have none.
//
// In the variant `transactions`, most operations are explicit transactions of several statements.
// In `rewrites`, each one alternates between writes of the same few elements and searches.
// In `visits`, a transaction reads around a pole on the read cache, while others write there.
//
// What it does not see: a wrong validation that no run turns into a wrong answer. The oracle
// `transactions` sees those, but only for the reads that a commit reports.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>

#include "sim/workload/workload.h"

namespace graphdb::sim {

// `name` is "phantoms", "transactions", "rewrites" or "visits".
std::unique_ptr<Workload> MakePhantomsWorkload(uint64_t first_id, absl::string_view name);

}  // namespace graphdb::sim
