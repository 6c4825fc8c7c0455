// What makes a user valid, for the `user` commands and for the readers of backups.
//
// Errors are kInvalidArgument and never repeat a password hash.
// Pure functions; thread-safe.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/graph/backup_contents.h"

namespace graphdb::graph {

// Named limit "security.users_max".
inline constexpr size_t kUsersMax = 1000;

absl::string_view RoleName(UserRecord::Role role);
std::optional<UserRecord::Role> ParseRole(absl::string_view name);

absl::Status ValidateUserName(absl::string_view name);
// An empty hash is valid.
absl::Status ValidatePasswordHash(absl::string_view hash);
// Requires valid users that ascend by name, and an admin unless the list is empty.
absl::Status ValidateUsers(const std::vector<UserRecord>& users);

}  // namespace graphdb::graph
