// TemporaryFiles: the disk space to which the statements of a node spill.
//
// It belongs to the node's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "core/cluster/api/node_options.h"
#include "core/env/env.h"

namespace graphdb::cluster::statement {

class TemporaryFiles {
 public:
  TemporaryFiles(const NodeOptions& options, env::Env& env) : options_(options), env_(env) {}

  // These two are as in cypher::SpillSpace.
  absl::StatusOr<std::unique_ptr<env::Sorter>> NewSorter(size_t memory_bytes) const;
  absl::Status CheckDisk(uint64_t bytes) const;

 private:
  const NodeOptions& options_;
  env::Env& env_;
};

}  // namespace graphdb::cluster::statement
