#include "core/graph/user_rules.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/password_hash.h"

namespace graphdb::graph {
namespace {

using Role = UserRecord::Role;

constexpr size_t kUserNameBytesMax = 64;

}  // namespace

absl::string_view RoleName(Role role) {
  if (role == Role::kAdmin) return "admin";
  return role == Role::kWriter ? "writer" : "reader";
}

std::optional<Role> ParseRole(absl::string_view name) {
  for (const Role role : {Role::kReader, Role::kWriter, Role::kAdmin}) {
    if (name == RoleName(role)) return role;
  }
  return std::nullopt;
}

absl::Status ValidateUserName(absl::string_view name) {
  const auto allowed = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || absl::StrContains("._-@", c);
  };
  const bool fits = !name.empty() && name.size() <= kUserNameBytesMax;
  if (fits && std::all_of(name.begin(), name.end(), allowed)) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "user name: got '", absl::Utf8SafeCHexEscape(name.substr(0, kUserNameBytesMax * 2)),
      "', expected 1 to 64 letters, digits, '.', '_', '-' and '@'"));
}

absl::Status ValidatePasswordHash(absl::string_view hash) {
  if (hash.empty() || ParsePasswordHash(hash).has_value()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "password_hash: expected $scrypt$ln=N,r=8,p=P$SALT$HASH with N from 14 to 17 and P from 1 to "
      "4");
}

absl::Status ValidateUsers(const std::vector<UserRecord>& users) {
  if (users.size() > kUsersMax) {
    return absl::InvalidArgumentError(absl::StrCat("there are ", users.size(),
                                                   " users; expected at most ", kUsersMax,
                                                   " (security.users_max)"));
  }
  for (size_t i = 0; i < users.size(); ++i) {
    absl::Status status = ValidateUserName(users[i].name);
    if (status.ok()) status = ValidatePasswordHash(users[i].password_hash);
    if (status.ok() && i > 0 && users[i].name <= users[i - 1].name) {
      status = absl::InvalidArgumentError(absl::StrCat("user name: got '", users[i].name,
                                                       "', expected one that sorts after '",
                                                       users[i - 1].name, "'"));
    }
    if (!status.ok()) {
      return absl::InvalidArgumentError(absl::StrCat("entry ", i + 1, ": ", status.message()));
    }
  }
  const auto is_admin = [](const UserRecord& user) { return user.role == Role::kAdmin; };
  if (users.empty() || std::any_of(users.begin(), users.end(), is_admin)) return absl::OkStatus();
  return absl::InvalidArgumentError("no user has the role admin");
}

}  // namespace graphdb::graph
