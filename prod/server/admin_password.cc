#include "prod/server/admin_password.h"

#include <cstdlib>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "prod/security/secrets.h"
#include "prod/server/warnings.h"

namespace graphdb::prod {
namespace {

constexpr char kPasswordVariable[] = "GRAPHDB_ADMIN_PASSWORD";
constexpr char kPasswordFileVariable[] = "GRAPHDB_ADMIN_PASSWORD_FILE";
constexpr char kRequiredVariable[] = "GRAPHDB_ADMIN_PASSWORD_REQUIRED";

std::string ValueOfVariable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// Empty if neither variable has a value.
absl::StatusOr<std::string> GivenPassword() {
  const std::string text = ValueOfVariable(kPasswordVariable);
  const std::string file = ValueOfVariable(kPasswordFileVariable);
  if (file.empty()) return text.empty() ? text : security::ParseSecret(text, kPasswordVariable);
  if (!text.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("set only one of ", kPasswordVariable, " and ", kPasswordFileVariable));
  }
  absl::StatusOr<std::string> password = security::ReadSecretFile(file);
  if (password.ok()) return password;
  return absl::InvalidArgumentError(absl::StrCat(
      kPasswordFileVariable, ": ", absl::Utf8SafeCHexEscape(password.status().message())));
}

}  // namespace

absl::StatusOr<AdminPassword> ReadAdminPassword(const config::Config& config) {
  const std::string required = ValueOfVariable(kRequiredVariable);
  if (!required.empty() && required != "true" && required != "false") {
    // The value is not shown, because it may be a password in the wrong variable.
    return absl::InvalidArgumentError(absl::StrCat(kRequiredVariable, ": expected true or false"));
  }
  GRAPHDB_ASSIGN_OR_RETURN(const std::string password, GivenPassword());
  AdminPassword out;
  out.requires_login = !password.empty() || required == "true";
  if (!password.empty()) out.hash = security::HashPassword(password);
  if (!password.empty() || HasNotedUsers(config)) return out;
  if (out.requires_login) {
    return absl::InvalidArgumentError(
        absl::StrCat("this node has no users yet, and ", kRequiredVariable, " is true; set ",
                     kPasswordVariable, " or ", kPasswordFileVariable));
  }
  for (const char* const name : {kPasswordVariable, kPasswordFileVariable}) {
    if (std::getenv(name) == nullptr) continue;
    out.warnings.push_back(absl::StrCat(name, " is empty, so no user is added"));
  }
  return out;
}

}  // namespace graphdb::prod
