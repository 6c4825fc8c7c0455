// Keeps the change log for the clients of the feed (rule B6).
//
// The first client takes the hold, so a database without such clients logs nothing. From then on,
// the leader of the meta group lets the hold drop what is older than history.changes_retention or
// beyond its budget. It releases the hold when no client has asked for that long. The follower of
// a live migration does the same with the hold that the driver has given it.
//
// Deterministic thread only.
#pragma once

#include <optional>

#include "core/cluster/control/context.h"
#include "core/cluster/control/shard_control.h"

namespace graphdb::cluster::feed {

// Takes the hold unless there is an intact one. `shards` receives the shards' last replies, if
// there are any, also after an error.
Task<absl::StatusOr<v1::MetaStateView>> EnsureHold(const control::Context& context,
                                                   v1::MetaStateView meta,
                                                   control::ControlReplies* shards);

class Keeper {
 public:
  explicit Keeper(const control::Context& context) : context_(context) {}

  // Called several times a second while this node leads the meta group.
  void Tick();

 private:
  const control::Context& context_;
  bool running_ = false;
  std::optional<Instant> last_round_;
};

}  // namespace graphdb::cluster::feed
