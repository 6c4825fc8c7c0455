// Decides whether a principal may make a request (rule A3). The program verifies passwords and
// certificates; the users and their roles are state of the meta group.
//
// Deterministic thread only.
#pragma once

#include <optional>
#include <string>

#include "core/cluster/api/client_call.h"
#include "core/cluster/statement/gateway.h"
#include "proto/membership.pb.h"

namespace graphdb::cluster {

const char* RoleText(v1::Role role);
const v1::User* FindUser(const v1::Users& users, const std::string& name);

// Returns the role that `user` needs for an admin request.
using AdminRole = v1::Role (*)(const v1::AdminRequest& request, const std::string& user);

// Returns the response that refuses the request, if any. Without users everything is allowed.
// `admin_role` may be null for a request that has another body.
std::optional<v1::ClientResponse> CheckAccess(const v1::Users& users, const Principal& principal,
                                              const v1::ClientRequest& request, Gateway& gateway,
                                              AdminRole admin_role);

}  // namespace graphdb::cluster
