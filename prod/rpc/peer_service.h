// PeerServiceImpl: the receiving half of the transport. Private to prod/rpc.
//
// The loop's thread only.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/env/event_log.h"
#include "core/env/network.h"
#include "prod/rpc/corked_socket.h"
#include "prod/rpc/peer_link.h"
#include "prod/rpc/queue_loop.h"
#include "proto/service.grpc.pb.h"

namespace graphdb::prod {

struct PeerServiceOptions {
  std::string self_name;
  std::vector<std::string> peer_names;  // in the order of raft.peers
  QueueLoop* loop = nullptr;
  env::EventLog* log = nullptr;
  TransportCounters* counters = nullptr;
  std::shared_ptr<env::Network::Receiver> receiver;  // used on the loop only
};

class PeerServiceImpl {
 public:
  explicit PeerServiceImpl(PeerServiceOptions options) : options_(std::move(options)) {}
  // Ends the streams. The loop must have dropped its events.
  ~PeerServiceImpl();

  // `builder` has the settings of the port. Returns false if the port cannot be opened.
  bool Start(grpc::ServerBuilder* builder, const std::string& address,
             std::shared_ptr<grpc::ServerCredentials> credentials);

 private:
  class Incoming;
  // The sender, or why it is refused.
  absl::StatusOr<NodeId> CheckHello(const v1::PeerHello& hello) const;
  void TakeNewStreams();
  void Tick();

  const PeerServiceOptions options_;
  v1::PeerService::AsyncService service_;
  // Announces new streams only; their reads and writes complete on the loop's queue. A thread that
  // waited on it would take over the sockets, so the loop looks into it from time to time.
  std::unique_ptr<grpc::ServerCompletionQueue> arrivals_;
  std::unique_ptr<grpc::Server> server_;
  int port_ = 0;
  std::set<const CorkedSocket*> corked_;
  size_t streams_ = 0;  // objects, also the one that waits for a peer
};

}  // namespace graphdb::prod
