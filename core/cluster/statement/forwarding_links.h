// ForwardingLinks: sends the forwarded writes of a node to the leaders of their shards, and keeps
// the tickets that those have issued (rule T14).
//
// It belongs to the node's loop.
#pragma once

#include <cstdint>
#include <vector>

#include "core/base/flat_map.h"
#include "core/cluster/control/context.h"
#include "proto/peer.pb.h"

namespace graphdb::cluster::statement {

class ForwardingLinks {
 public:
  explicit ForwardingLinks(const control::Context& cluster) : cluster_(cluster) {}

  // Numbers the write and sends it, if the leader is another node that can take it now. Otherwise
  // the answer says that it had no effect. An empty answer means that the outcome is unknown.
  Task<v1::ForwardedAnswer> Forward(ShardId shard, v1::ForwardedWrite write);
  // Call it several times a second.
  void Tick();
  // Whether the writes of each shard are worth forwarding, as of the last Tick. Empty if none are.
  const std::vector<bool>& targets() const { return targets_; }

 private:
  struct Peer {
    uint64_t ticket = 0;  // 0: none
    uint64_t last_number = 0;
    Instant next_ticket_at;
  };

  bool IsReachable(NodeId node) const;
  bool HasTicket(NodeId leader);
  void Pause(NodeId leader);
  Task<v1::ForwardedAnswer> Ask(NodeId leader, v1::ForwardedWrite write, Duration timeout);

  const control::Context& cluster_;
  FlatMap<NodeId, Peer> peers_;
  std::vector<bool> targets_;
};

}  // namespace graphdb::cluster::statement
