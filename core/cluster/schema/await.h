// Waits for indexes that this or another node is building.
//
// Deterministic thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "core/cluster/control/context.h"
#include "core/cluster/control/shard_control.h"
#include "core/txn/client/transaction_manager.h"

namespace graphdb::cluster::schema {

// The mean over the shards. The name of the label index is empty here.
double PercentBuilt(const control::ControlReplies& replies, const std::string& name);

// The next pause of a poll for a build. It grows slowly, so that a short build is not awaited for
// much longer than it takes.
Duration LongerPause(Duration pause, Duration most);

// As cypher::SchemaCommands::Await. `control` may be null; otherwise its stop ends the wait.
Task<absl::Status> AwaitIndexes(const control::Context& context, std::optional<std::string> name,
                                Duration timeout, std::shared_ptr<txn::RunControl> control);

}  // namespace graphdb::cluster::schema
