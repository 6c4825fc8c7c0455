// TableLoad: env::SortedLoad as RocksDB table files, which the engine adopts without copying them.
//
// Private to this package. One thread at a time.
#pragma once

#include <rocksdb/options.h>
#include <rocksdb/sst_file_writer.h>

#include <optional>
#include <string>
#include <vector>

#include "core/env/kv_engine.h"

namespace graphdb::prod {

// The options for a table file that is written outside the engine and begins with `first_key`.
rocksdb::Options OptionsOfLoad(rocksdb::Options engine, absl::string_view first_key);

class TableLoad final : public env::SortedLoad {
 public:
  // The names of the files begin with `prefix`.
  TableLoad(rocksdb::Options options, std::string prefix);
  // Removes the files that are still there.
  ~TableLoad() override;

  absl::Status Add(absl::string_view key, absl::string_view value) override;
  absl::Status EndRun() override;
  const std::vector<std::string>& files() const { return files_; }

 private:
  rocksdb::Options options_;
  const std::string prefix_;
  std::optional<rocksdb::SstFileWriter> writer_;
  std::vector<std::string> files_;
};

}  // namespace graphdb::prod
