// The password of the first user, from the environment of the process
// (docs/operating/security.md#the-first-user).
//
// Thread-safe (no state). Reads files.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "prod/config/config.h"

namespace graphdb::prod {

struct AdminPassword {
  bool requires_login = false;  // The node accepts no anonymous request, even without users.
  std::string hash;             // Empty if no password is given.
  std::vector<std::string> warnings;
};

// Fails with kInvalidArgument. The message names the variable, and never shows the password.
absl::StatusOr<AdminPassword> ReadAdminPassword(const config::Config& config);

}  // namespace graphdb::prod
