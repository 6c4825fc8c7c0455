// ImportTally: counts what one run of the importer sends, and checks its report against that.
//
// Plain values; not synchronized.
#pragma once

#include <cstdint>
#include <string>

#include "core/migrate/transfer/importer.h"
#include "sim/procedures/migration/migration_file.h"

namespace graphdb::sim {

struct ImportTally {
  // Call it for each request that has succeeded.
  void Add(const v1::ImportRequest& request, const v1::ImportProgress& answer);
  // Empty if the report is right for a complete import of `file` over the copy `earlier`.
  std::string WhyReportIsWrong(const migrate::ImportReport& report, const MigrationFile& file,
                               const MigrationFile& earlier) const;

  uint64_t through = 0;     // of the copy when the run began
  uint64_t resumed_at = 0;  // the records that the cluster had then
  uint64_t stored = 0;      // the records that it has acknowledged since, including those
  uint64_t sent = 0;
  uint64_t written = 0;   // of those sent: elements that are newer than the copy
  uint64_t deleted = 0;   // likewise tombstones
  uint64_t removed = 0;   // by the cluster's answers
  bool repeated = false;  // a request was sent twice, or an earlier run has left records behind
};

}  // namespace graphdb::sim
