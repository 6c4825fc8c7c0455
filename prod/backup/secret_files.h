// The files with the keys and the S3 credentials of a backup. They are read for each object, so
// that they can be replaced while a node runs.
//
// Errors name the file and never show its content. Thread-safe (no state); calls block.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace graphdb::backup {

// One key of 32 bytes for each line with 64 hex digits; at least one.
absl::StatusOr<std::vector<std::string>> ReadKeys(const std::string& path);

struct S3Credentials {
  std::string key_id;
  std::string secret;
  std::string session_token;  // may be empty

  // Whether it has a key, and nothing that would break a header.
  bool IsUsable() const;
};

// Reads a file like ~/.aws/credentials, or the AWS_* environment variables if `path` is empty.
absl::StatusOr<S3Credentials> ReadCredentials(const std::string& path);

// The one word of the file, such as a JSON Web Token.
absl::StatusOr<std::string> ReadIdentityToken(const std::string& path);

// Empty if it is not set.
std::string EnvironmentVariable(const char* name);

}  // namespace graphdb::backup
