// SstBulkLoad: env::BulkLoad by SST ingestion. It sorts the entries on disk, writes them as RocksDB
// table files on several threads, and has the engine adopt those files without copying them.
//
//   SstBulkLoad load({.folder = staging, .ingest = [&](auto& files) { return kv.Ingest(files); }});
//
// The staging folder must exist and be empty, and should be on the engine's file system. At its
// peak it holds the uncompressed entries and the table files. The caller removes it.
//
// Methods on the deterministic thread only. RocksDB is not visible in this header.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/env/bulk_load.h"
#include "core/env/scheduler.h"
#include "prod/rocks/external_sorter.h"

namespace graphdb::prod {

class SstBulkLoad final : public env::BulkLoad {
 public:
  struct Options {
    std::string folder;
    // Adds table files with disjoint key ranges to the engine, as RocksKv::Ingest does.
    std::function<absl::Status(const std::vector<std::string>& files)> ingest;
    // Optional. Seal calls it on the calling thread with the number of entries written so far.
    std::function<void(uint64_t done, uint64_t total)> on_progress;
    ExternalSorter::Limits sort;
    uint64_t file_bytes = uint64_t{64} << 20;
    // Keys that differ in this many leading bytes get different files. The engine can later adopt
    // a file that lies between two others without rewriting any of them.
    size_t section_prefix_bytes = 0;
    size_t processors = 1;  // that the process may use
  };

  // `scheduler` outlives this object.
  SstBulkLoad(env::Scheduler& scheduler, Options options);
  ~SstBulkLoad() override;

  absl::Status Add(absl::string_view key, absl::string_view value) override;
  absl::StatusOr<const env::KvReader*> Seal() override;
  void Ingest(env::KvEngine::Done done) override;
  void RunInParallel(size_t count, absl::FunctionRef<void(size_t)> task) override;

 private:
  class Tables;

  absl::Status WriteTables();

  env::Scheduler& scheduler_;
  const Options options_;
  uint64_t entries_ = 0;
  std::unique_ptr<ExternalSorter> sorter_;  // from the first Add until Seal
  std::unique_ptr<Tables> tables_;          // from Seal until Ingest
};

}  // namespace graphdb::prod
