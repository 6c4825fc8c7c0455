// Turns a request with `at` into a read at a timestamp (rule B5).
//
// Deterministic thread only.
#pragma once

#include "absl/functional/any_invocable.h"
#include "core/cluster/api/client_call.h"
#include "core/cluster/control/context.h"

namespace graphdb::cluster {

// Calls `run` with a request that only reads and whose `at` is a timestamp, or else answers it.
void ResolvePastRead(const control::Context& context, v1::ClientRequest request, Reply reply,
                     absl::AnyInvocable<void(v1::ClientRequest, Reply)> run);

}  // namespace graphdb::cluster
