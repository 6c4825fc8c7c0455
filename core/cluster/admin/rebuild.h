// The rebuilding of a node in place: its store is retired, upon which the node sets its files aside
// and joins again under a new identity (rule D3).
//
// Replacing only the damaged replica would copy less, but a table file holds keys of several
// shards, and a replica that forgets its log must not vote under its old identity. The old files
// are kept because damage that was copied to a second replica outvotes the intact one.
//
// Deterministic thread only.
#pragma once

#include <string>
#include <vector>

#include "core/cluster/control/context.h"

namespace graphdb::cluster::admin {

// One entry for each member. That of a silent one has an error, and the damage last heard of.
// `request` is as in ScrubRecord.
Task<std::vector<v1::NodeScrub>> SurveyScrubs(const control::Context& context, uint64_t request);

// `meta` must be current. Returns the state after the change. Nothing happens if the node no longer
// has the store that `change` names.
Task<absl::StatusOr<v1::MetaStateView>> RebuildNode(const control::Context& context,
                                                    v1::MetaStateView meta, v1::NodeChange change,
                                                    bool automatic = false);

// Rebuilds the nodes that report damage while automatic repair is enabled.
class AutoRebuild {
 public:
  explicit AutoRebuild(const control::Context& context) : context_(context) {}

  // Called periodically on the leader of the meta group.
  void Tick();
  // Why a damaged node is left alone; empty if none is, or if another node decides.
  std::string note() const;

 private:
  Task<absl::Status> RebuildOne();

  const control::Context& context_;
  bool running_ = false;
  Instant not_before_;
  std::string note_;
};

}  // namespace graphdb::cluster::admin
