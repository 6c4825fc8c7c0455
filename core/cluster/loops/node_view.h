// NodeView: what a gateway loop knows of its node.
//
// Immutable once it has been sent.
#pragma once

#include <cstdint>
#include <memory>

#include "core/cluster/statement/node_services.h"
#include "core/shard/cluster_version.h"
#include "core/shard/shard_map.h"
#include "proto/membership.pb.h"

namespace graphdb::cluster::loops {

struct NodeView {
  // A change of any of these is sent at once.
  struct State {
    // The node would admit every query and batch that the sender's role allows, and `facts` has the
    // present schema.
    bool is_open = false;
    bool knows_users = false;
    uint64_t users_revision = 0;
    uint64_t schema_revision = 0;
    Epoch map_epoch;
    uint32_t cluster_version = shard::kFirstClusterVersion;
    bool holds_version = false;
    bool is_only_node = false;
    bool import_yields = false;  // rule M10

    friend bool operator==(const State&, const State&) = default;
  };

  State state;
  std::shared_ptr<const v1::Users> users = std::make_shared<const v1::Users>();
  std::shared_ptr<const shard::ShardMap> map = std::make_shared<const shard::ShardMap>();
  std::shared_ptr<const statement::NodeFacts> facts;  // null until the node has first been open
};

}  // namespace graphdb::cluster::loops
