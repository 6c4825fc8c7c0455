// The receiving side of forwarded writes (rule T14). The sender has checked the client's rights.
#pragma once

#include <optional>

#include "core/cluster/api/node_options.h"
#include "core/cluster/statement/forwarding_tickets.h"
#include "core/cluster/statement/gateway.h"
#include "core/env/task.h"
#include "proto/peer.pb.h"

namespace graphdb::cluster::statement {

// Returns the answer to a message that must not run. It is called on the node's loop.
std::optional<v1::ForwardedAnswer> AnswerWithoutRunning(const v1::ForwardedWrite& write,
                                                        const NodeOptions& options, bool is_ready,
                                                        ForwardingTickets* tickets);
// It is called on the loop of `gateway`.
Task<v1::ForwardedAnswer> RunForwardedWrite(Gateway& gateway, v1::ForwardedWrite write);

}  // namespace graphdb::cluster::statement
