// What the shards' roles in a live migration mean for a stream of the change feed (rule B7).
//
// Pure functions.
#pragma once

#include <optional>

#include "core/base/ids.h"
#include "core/cluster/control/shard_control.h"
#include "proto/client.pb.h"

namespace graphdb::cluster::feed {

// The timestamp at which this database last turned from a follower into the primary; 0: never.
Timestamp PrimarySince(const control::ControlReplies& shards);

// The last response of a stream that cannot continue on this database. It is unset if every shard
// serves clients, and none has been a follower since `begun`, which is 0 for a new stream.
std::optional<v1::ClientResponse> RedirectOf(const control::ControlReplies& shards,
                                             Timestamp begun);

}  // namespace graphdb::cluster::feed
