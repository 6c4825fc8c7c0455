// Combines the section backup.s3 with the environment variables that the AWS tools read.
//
// Pure functions.
#pragma once

#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "prod/config/config.h"

namespace graphdb::backup {

// Returns an empty string if the variable is not set.
using Variables = std::function<std::string(const char* name)>;

// The config comes before the variables, and among these, keys come before a web identity.
// The result has a region. It has a role exactly if a web identity is to be used, and then also a
// token file, a session name and an STS endpoint.
absl::StatusOr<config::BackupConfig> CompleteS3Settings(config::BackupConfig settings,
                                                        const Variables& variables);

// Whether it can be a region, a bucket or a part of a prefix.
bool IsPlainName(absl::string_view name);

}  // namespace graphdb::backup
