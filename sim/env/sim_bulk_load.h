// SimBulkLoad: env::BulkLoad in memory, on top of any engine.
//
// Ingest writes a few entries per event, as a group of its own. A crash can therefore fall inside
// it, and the simulated engine can lose its entries while it keeps the caller's batches.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "core/env/bulk_load.h"
#include "core/env/kv_engine.h"
#include "core/env/scheduler.h"

namespace graphdb::sim {

class SimBulkLoad final : public env::BulkLoad, private env::KvReader {
 public:
  using Entries = std::map<std::string, std::string, std::less<>>;

  // `engine` and `scheduler` outlive this object, and it outlives a running Ingest.
  SimBulkLoad(env::KvEngine& engine, env::Scheduler& scheduler, size_t batch_entries)
      : engine_(engine), scheduler_(scheduler), batch_entries_(batch_entries) {}

  absl::Status Add(absl::string_view key, absl::string_view value) override;
  absl::StatusOr<const env::KvReader*> Seal() override;
  void Ingest(env::KvEngine::Done done) override;
  void RunInParallel(size_t count, absl::FunctionRef<void(size_t)> task) override;

 private:
  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override;
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override;

  env::KvEngine& engine_;
  env::Scheduler& scheduler_;
  const size_t batch_entries_;
  Entries entries_;
  bool sealed_ = false;
};

}  // namespace graphdb::sim
