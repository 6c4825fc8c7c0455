#include "core/cluster/statement/access.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/txn/client/batch_executor.h"

namespace graphdb::cluster {
namespace {

v1::Role RequiredRole(const v1::User& user, const v1::ClientRequest& request, Gateway& gateway,
                      AdminRole admin_role) {
  if (request.has_batch())
    return txn::OnlyReads(request.batch()) ? v1::ROLE_READER : v1::ROLE_WRITER;
  if (request.has_query()) return gateway.RequiredRole(request.query());
  if (request.has_begin() || request.has_rollback() || request.has_discard())
    return v1::ROLE_READER;
  // A retry fences the session that it names.
  if (request.has_commit()) return request.retry() ? v1::ROLE_WRITER : v1::ROLE_READER;
  return admin_role != nullptr ? admin_role(request.admin(), user.name()) : v1::ROLE_ADMIN;
}

// A refusal settles nothing about the earlier attempts of a retried write.
v1::ClientResponse Refusal(absl::StatusCode code, v1::ErrorReason reason,
                           const v1::ClientRequest& request, std::string message) {
  return ErrorResponse(code, request.retry() ? v1::OUTCOME_UNKNOWN : reason, std::move(message));
}

}  // namespace

const char* RoleText(v1::Role role) {
  if (role == v1::ROLE_ADMIN) return "admin";
  return role == v1::ROLE_WRITER ? "writer" : "reader";
}

const v1::User* FindUser(const v1::Users& users, const std::string& name) {
  const auto before = [](const v1::User& user, const std::string& key) {
    return user.name() < key;
  };
  const auto found = std::lower_bound(users.users().begin(), users.users().end(), name, before);
  return found != users.users().end() && found->name() == name ? &*found : nullptr;
}

std::optional<v1::ClientResponse> CheckAccess(const v1::Users& users, const Principal& principal,
                                              const v1::ClientRequest& request, Gateway& gateway,
                                              AdminRole admin_role) {
  if (users.users().empty() || principal.trusted) return std::nullopt;
  const v1::User* const user = FindUser(users, principal.user);
  if (user == nullptr) {
    return Refusal(absl::StatusCode::kUnauthenticated, v1::NOT_LOGGED_IN, request,
                   "this database requires a user name and password, or a client certificate");
  }
  if (user->role() == v1::ROLE_ADMIN) return std::nullopt;
  const v1::Role required = RequiredRole(*user, request, gateway, admin_role);
  if (user->role() >= required) return std::nullopt;
  return Refusal(absl::StatusCode::kPermissionDenied, v1::NOT_PERMITTED, request,
                 absl::StrCat("user ", user->name(), " has the role ", RoleText(user->role()),
                              ", but this request needs the role ", RoleText(required)));
}

}  // namespace graphdb::cluster
