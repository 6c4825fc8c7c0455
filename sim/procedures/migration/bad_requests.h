// Admin requests of the migration commands that a database must refuse, each with its error.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "proto/client.pb.h"
#include "sim/check/history.h"
#include "sim/procedures/migration/migration_file.h"

namespace graphdb::sim {

struct BadRequest {
  v1::AdminRequest request;
  absl::StatusCode code = absl::StatusCode::kInvalidArgument;
  std::string words;  // that the message must contain
};

// They are invalid in every state.
std::vector<BadRequest> MalformedRequests();
// For a source outside a live migration, which has written `file`.
std::vector<BadRequest> ImpossibleFiles(const MigrationFile& file);
// For a cluster at which the import `run` of `file` has begun and is unfinished.
std::vector<BadRequest> BadImportSteps(uint64_t run, const MigrationFile& file);

MaybeViolation CheckRefused(const BadRequest& bad, const v1::ErrorInfo& error);

}  // namespace graphdb::sim
