// Network: messages between the nodes of one cluster.
//
// Contract:
//   1. A message arrives whole and unchanged, or not at all. It may arrive
//      twice, late (minutes), or out of order, and at a newer incarnation of
//      the node it was sent to.
//   2. Send never blocks and never fails visibly. Queues are bounded; what does
//      not fit is dropped.
//   3. A node may send to itself; the message takes the same road.
//   4. If there is a receiver for strangers, the other one gets only the messages
//      of senders that have proved to hold one of this node's cluster keys.
//
// Faults an implementation may show: everything rule 1 allows, one-way and
// partial partitions, any delay.
//
// Called on the node's deterministic thread only; so is the receiver.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/base/ids.h"

namespace graphdb::env {

// A longer message is a bug of the sender: whoever makes one bounds it.
inline constexpr size_t kNetworkMessageBytesMax = 16u << 20;

class Network {
 public:
  using Receiver = absl::AnyInvocable<void(NodeId from, std::string message)>;

  struct Peer {
    std::string name;
    std::string address;
    bool removed = false;  // a connection is opened only to answer it
    bool awaits_replacement = false;

    friend bool operator==(const Peer&, const Peer&) = default;
  };

  virtual ~Network() = default;
  virtual void Send(NodeId to, std::string message) = 0;
  // For heartbeats and votes: a small message that does not queue behind those of Send.
  virtual void SendUrgent(NodeId to, std::string message) { Send(to, std::move(message)); }
  // Whether the peer accepts this node's messages at present. Its answers may still not arrive.
  virtual bool IsConnected(NodeId to) const { return false; }
  virtual void SetReceiver(Receiver receiver) = 0;
  virtual void SetStrangerReceiver(Receiver receiver) {}
  // `next` is empty except while the key is being replaced.
  virtual void SetClusterKeys(const std::string& key, const std::string& next) {}
  // From now on, a NodeId is a position in `peers`.
  virtual void SetPeers(NodeId self, const std::vector<Peer>& peers) {}
};

}  // namespace graphdb::env
