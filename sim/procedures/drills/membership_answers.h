// Checks of the answers to the `node` commands, `shard move` and `shard balance`. Each returns what
// is wrong, or an empty string.
//
// Pure functions; thread-safe.
#pragma once

#include <string>

#include "proto/client.pb.h"

namespace graphdb::sim {

// Whether every node is active and every replica is in place.
bool IsSettled(const v1::MembershipState& state);
// Null if the node is not listed.
const v1::MemberInfo* FindMemberInfo(const v1::MembershipState& state, const std::string& name);

// Holds under any faults: the answer is consistent, and shows the goal of the request.
std::string FlawOfAnswer(const v1::MembershipRequest& request, const v1::MembershipState& state);
// Holds if nothing else has changed the members since `before`: `after` reports exactly the moves.
std::string FlawOfChange(const v1::MembershipState& before, const v1::MembershipState& after);

}  // namespace graphdb::sim
