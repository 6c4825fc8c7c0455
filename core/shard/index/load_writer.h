// LoadWriter: makes the sorted load for an open part of a build, in slices (rule L8).
//
// Not synchronized. Continue may run on a worker.
#pragma once

#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "core/env/kv_engine.h"

namespace graphdb::shard {

class LoadWriter {
 public:
  virtual ~LoadWriter() = default;

  // Works until `should_pause` returns true. Returns whether the load is complete.
  virtual absl::StatusOr<bool> Continue(absl::FunctionRef<bool()> should_pause) = 0;
  // The last version that it has read for an index; empty if there is none.
  virtual std::string position() const { return ""; }

  // These require a complete load.
  virtual std::string end() const { return ""; }            // as in v1::IndexPart
  virtual std::unique_ptr<env::SortedLoad> TakeLoad() = 0;  // null if the part has no entries
};

}  // namespace graphdb::shard
