// GrpcNetwork: env::Network over one long-lived gRPC stream per direction and
// pair of nodes, on raft.raft_addr. Urgent messages have a second stream on a
// connection of its own, and use the first while that is down. Between two nodes
// whose loops serve sockets, the batches of the first move to a direct connection.
//
//   auto network = GrpcNetwork::Start(options);   // listens, begins to connect
//   network->SetReceiver(...); network->Send(NodeId(1), bytes);
//
// A sender opens a stream and says who it is and whom it means; the receiver
// checks both names and then the sender's proof (peer_trust.h), so an address
// that leads to the wrong node is refused by name. A broken stream is opened again, first after
// kReconnectMin, then ever slower up to kReconnectMax. What was queued for a
// stream that broke is dropped: Raft sends again, and better things.
//
// A call for each message would add headers to every one. With one bidirectional stream for each
// pair, one node would depend on the other to connect.
//
// Invariants:
//   1. All work is done on the loop's thread. What one turn sends to a peer leaves in one frame.
//   2. At most kQueueBytesMax and kQueueMessagesMax wait per peer; what does not
//      fit is dropped and counted.
//   3. A stream is not read while kReceivedBytesMax of it wait for the event loop: a slow
//      loop slows its senders through gRPC's flow control, not its memory.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/env/event_log.h"
#include "core/env/network.h"
#include "prod/rpc/credentials.h"
#include "prod/rpc/queue_loop.h"

namespace graphdb::prod {

struct GrpcNetworkOptions {
  struct Peer {
    std::string name;
    std::string address;
  };
  NodeId self;
  std::vector<Peer> peers;     // in the order of raft.peers, this node included
  std::string listen_address;  // raft.raft_addr
  std::string source_host;     // bind_addr; empty: the system chooses
  std::optional<ServerTls> server_tls;
  std::optional<ChannelTls> channel_tls;
  std::function<ChannelTls()> reload_channel_tls;  // if set, it is called for each connection
  std::string join_secret;  // if set, a sender without the cluster key has to know it
  QueueLoop* loop = nullptr;
  env::EventLog* log = nullptr;  // thread-safe
};

class GrpcNetwork : public env::Network {
 public:
  static constexpr Duration kReconnectMin = Duration::Milliseconds(50);
  static constexpr Duration kReconnectMax = Duration::Milliseconds(500);
  static constexpr size_t kQueueBytesMax = 64u << 20;
  static constexpr size_t kQueueMessagesMax = 65536;
  static constexpr size_t kBatchBytes = 1u << 20;  // a batch is closed beyond it
  static constexpr size_t kReceivedBytesMax = 1u << 20;
  // A peer that answers no ping for that long is gone, whatever TCP believes.
  static constexpr int kKeepaliveMs = 2000;
  static constexpr uint32_t kProtocolVersion = 1;

  struct Counters {
    uint64_t sent = 0;
    uint64_t received = 0;
    uint64_t dropped = 0;
    uint64_t connected_peers = 0;
    uint64_t direct_peers = 0;
  };

  // kUnavailable where the address can't be listened on; the text says why.
  static absl::StatusOr<std::unique_ptr<GrpcNetwork>> Start(GrpcNetworkOptions options);
  ~GrpcNetwork() override;

  void Send(NodeId to, std::string message) override;
  void SendUrgent(NodeId to, std::string message) override;
  bool IsConnected(NodeId to) const override;
  void SetReceiver(Receiver receiver) override;
  void SetStrangerReceiver(Receiver receiver) override;
  void SetClusterKeys(const std::string& key, const std::string& next) override;
  void SetPeers(NodeId self, const std::vector<Peer>& peers) override;

  // Ends all streams; nothing is sent or received afterwards. The loop must have dropped its
  // events.
  void Stop();
  Counters counters() const;  // any thread

 private:
  struct Impl;
  explicit GrpcNetwork(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace graphdb::prod
