// The changes of the topology that the cluster makes without an operator: it spreads replicas over
// zones (rule P5), and moves them off a node that stays down (rule P6).
//
// A repair drains the node instead of retiring its store, so that the node can return. Nothing is
// repaired while many nodes are missing: the network or a zone has then failed, and copying would
// add load to the survivors.
//
// Pure function.
#pragma once

#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "core/base/ids.h"
#include "core/env/time.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster {

// Named limit "repair.moves_max": shards that automatic repair has in motion at once.
inline constexpr int kRepairMovesMax = 2;

struct RepairStep {
  std::optional<v1::Topology> next;  // with the revision of the stored one
  std::string note;                  // what `next` does, or why a node that is down is left alone
};

// `silence` says for how long nothing has been heard from a node.
RepairStep NextRepairStep(const v1::MetaStateView& meta,
                          absl::FunctionRef<Duration(NodeId)> silence);

}  // namespace graphdb::cluster
