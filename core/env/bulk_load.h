// BulkLoad: collects many entries outside an engine, sorts them, and adds them to the engine in
// one operation (SST ingestion in production). An object serves one load.
//
//   load.Add(key, value);                          // in any order
//   GRAPHDB_ASSIGN_OR_RETURN(auto* staged, load.Seal());
//   ... check *staged ...
//   load.Ingest(done);                             // then engine.RequestFlush(...)
//
// Contract:
//   1. The engine does not change before Ingest. Destroying the object, or a crash, discards
//      whatever was not ingested.
//   2. Memory use does not grow in proportion to the number of entries.
//   3. Of several entries with the same key, the one with the greatest value is kept.
//   4. The reader that Seal returns reads the bytes that Ingest will add.
//   5. After Ingest has succeeded, reads of the engine see every entry. An entry replaces one
//      with the same key in the engine.
//   6. The entries are durable once a later flush of the engine has succeeded. Until then a crash
//      may keep any subset of them, whatever it keeps of the engine's unflushed batches.
//
// Faults an implementation may show: any call may fail; a full disk is kResourceExhausted. After a
// failed Ingest the engine may hold any subset of the entries.
//
// Called on the deterministic thread only; so is the completion.
#pragma once

#include <cstddef>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/env/kv_engine.h"

namespace graphdb::env {

class BulkLoad {
 public:
  virtual ~BulkLoad() = default;

  // Before Seal only.
  virtual absl::Status Add(absl::string_view key, absl::string_view value) = 0;
  // Sorts the entries. The reader is valid until Ingest, and its iterators must end before that.
  virtual absl::StatusOr<const KvReader*> Seal() = 0;
  // After Seal only.
  virtual void Ingest(KvEngine::Done done) = 0;

  // Calls task(0) to task(count - 1), possibly in parallel, and returns when all have returned.
  // The tasks may read the sealed entries or the engine. They must share no mutable state, so
  // that the result does not depend on their order.
  virtual void RunInParallel(size_t count, absl::FunctionRef<void(size_t)> task) = 0;
};

}  // namespace graphdb::env
