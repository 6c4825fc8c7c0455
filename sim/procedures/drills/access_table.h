// The role that each kind of request needs, as docs/operating/security.md states it.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <string>

#include "sim/procedures/drills/console.h"

namespace graphdb::sim {

v1::ClientRequest As(const std::string& user, v1::ClientRequest request);
const char* RoleName(v1::Role role);
// REASON_NONE if the request is allowed. ROLE_NONE stands for somebody who is not a user.
v1::ErrorReason DenialOf(v1::Role role, v1::Role needed);

// Sends every kind of request in the name of each user. Every node must know these users. The
// allowed requests change neither the users nor the members.
void CheckAccessTable(Console& console, const std::map<std::string, v1::Role>& users);

}  // namespace graphdb::sim
