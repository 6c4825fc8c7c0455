// FaultyWorkFile: passes its calls on, unless a SingleFailure makes one fail.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/status_macros.h"
#include "core/env/work_file.h"
#include "sim/procedures/drills/part_trial.h"

namespace graphdb::sim {

class FaultyWorkFile final : public env::WorkFile {
 public:
  // Both outlive the object.
  FaultyWorkFile(env::WorkFile& file, SingleFailure& failure) : file_(file), failure_(failure) {}

  uint64_t size() const override { return file_.size(); }
  absl::Status Append(absl::string_view bytes) override {
    GRAPHDB_RETURN_IF_ERROR(failure_.Next());
    return file_.Append(bytes);
  }
  absl::StatusOr<std::string> Read(uint64_t offset, uint64_t bytes) override {
    GRAPHDB_RETURN_IF_ERROR(failure_.Next());
    return file_.Read(offset, bytes);
  }
  absl::Status Truncate(uint64_t size) override {
    GRAPHDB_RETURN_IF_ERROR(failure_.Next());
    return file_.Truncate(size);
  }

 private:
  env::WorkFile& file_;
  SingleFailure& failure_;
};

}  // namespace graphdb::sim
