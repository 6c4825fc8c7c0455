// MemoryImportTarget: a model of an empty cluster that takes a sorted import (rule M9).
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "core/migrate/transfer/admin_call.h"
#include "sim/procedures/drills/part_trial.h"

namespace graphdb::sim {

class MemoryImportTarget {
 public:
  static constexpr uint64_t kRowsTimestamp = 7;

  // The target outlives the call.
  migrate::AdminCall call();

  // A request that fails has no effect.
  SingleFailure failure;
  bool refuses_abort = false;
  bool forgets_batches = false;

  bool begun = false;
  bool aborted = false;
  std::optional<v1::ImportFinish> finish;
  std::map<std::string, std::string> versions;  // by their logical keys

 private:
  absl::StatusOr<v1::ImportProgress> Answer(const v1::ImportRequest& request);
};

}  // namespace graphdb::sim
