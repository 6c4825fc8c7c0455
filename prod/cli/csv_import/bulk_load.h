// The CSV import into an empty database: the rows are converted on several threads, sorted, and
// stored as table files (core/migrate/transfer/row_load.h).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/migrate/transfer/row_load.h"
#include "prod/cli/csv_import/file_set.h"
#include "prod/client/client.h"

namespace graphdb::cli::csv {

// Named limit "import.sorted_rows_min". Fewer rows take seconds as transactions.
inline constexpr uint64_t kSortedRowsMin = 100'000;

struct BulkLoadJob {
  FileSet& files;  // after Check
  const Summary& summary;
  uint64_t first_id = 0;
  std::string name;
  bool yields = false;  // to the writes of other clients, instead of refusing them
  client::Client* client = nullptr;
  std::function<void(uint64_t rows)> on_progress;  // the rows that the cluster has
};

// After kDeclined, whose status gives the reason, transactions can import the rows.
migrate::RowLoadResult BulkLoad(const BulkLoadJob& job);

// Removes the unfinished bulk load with this name, or with any name if it is empty. Returns its
// name, or nothing if there is none.
absl::StatusOr<std::optional<std::string>> AbortBulkLoad(client::Client* client,
                                                         const std::string& name);

}  // namespace graphdb::cli::csv
