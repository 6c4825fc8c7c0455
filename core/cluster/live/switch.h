// The switch of a live migration's primary, for a cutover or a rollback (rule M3).
//
// Deterministic thread only.
#pragma once

#include <string>

#include "core/cluster/live/audit.h"
#include "core/cluster/live/state.h"
#include "core/cluster/live/stream.h"

namespace graphdb::cluster::live {

// "cutover" or "rollback": the switch that would follow from `state`.
std::string SwitchName(const v1::LiveState& state);

// Changes a state in the phase MIGRATION_SWITCHING so that the primary stays. The event's detail
// says why.
void CancelSwitch(AuditEvent event, v1::LiveState* state);

// Fences and drains the primary, compares the digests, and commits the decision or the
// cancellation. If `late`, it only cancels, and names `last_error`. After an error, call it again.
Task<absl::Status> TrySwitch(const Context& context, StateStore& store, Stream& stream,
                             v1::LiveState state, bool late, std::string last_error);

}  // namespace graphdb::cluster::live
