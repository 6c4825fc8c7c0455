// LinkWatch: finds links that lose some kinds of messages, although their peer is heard (rule H4).
// A path may drop large frames, and a firewall may drop one of the two connections of a pair.
//
// A link is probed only while there is a doubt about this node's links, because a large frame
// blocks a connection that cannot carry it.
//
// Invariants:
//   1. A link is faulty only if its peer has been heard at every look since the last answer. A
//      silent peer is down, not gray.
//   2. A faulty link is probed until both kinds of probes are answered.
//
// It counts looks instead of reading a clock, so a stall of this node is no fault of a link.
// Deterministic thread only.
#pragma once

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "core/base/flat_map.h"
#include "core/cluster/api/node_options.h"
#include "core/cluster/peer/peer_link.h"

namespace graphdb::cluster {

class LinkWatch {
 public:
  LinkWatch(const NodeOptions& options, PeerLink& link) : options_(options), link_(link) {}

  // Something has not arrived that should have. All links are probed for a while.
  void Doubt();
  // Called four times a second. Requires that every member answers probes.
  void Look(absl::FunctionRef<bool(NodeId)> hears);
  void OnProbe(NodeId from, const v1::LinkProbe& probe);

  bool IsFaulty(NodeId node) const;
  // Whether most links of this node are faulty, so that it is to blame and not a peer.
  bool cut_off() const { return cut_off_; }
  // Whether that peer has said the same of itself in its last probe.
  bool IsCutOff(NodeId node) const;

 private:
  struct Peer {
    uint32_t large_unanswered = 0;  // looks
    uint32_t urgent_unanswered = 0;
    bool cut_off = false;
  };

  static bool IsFaulty(const Peer& peer);
  void Send(NodeId to, v1::LinkProbe probe);

  const NodeOptions& options_;
  PeerLink& link_;
  FlatMap<NodeId, Peer> peers_;
  uint32_t looks_ = 0;
  uint32_t doubting_looks_ = 0;  // that are left
  bool cut_off_ = false;
};

}  // namespace graphdb::cluster
