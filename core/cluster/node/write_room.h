// Refuses client writes while some shard has too few replicas with free disk space (rule L7).
//
// All writes are refused, because the shards of a write are not known before it runs.
//
// Deterministic thread only.
#pragma once

#include <optional>

#include "core/cluster/control/context.h"
#include "core/cluster/members/presence.h"
#include "core/cluster/statement/gateway.h"

namespace graphdb::cluster {

bool LacksRoom(const control::Context& context, const Presence& presence);

// Returns the response that refuses the request, if any. A retry is let through, because only
// running it settles its earlier attempts.
std::optional<v1::ClientResponse> CheckRoom(const control::Context& context,
                                            const Presence& presence,
                                            const v1::ClientRequest& request, Gateway& gateway);

}  // namespace graphdb::cluster
