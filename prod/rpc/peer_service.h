// PeerServiceImpl: the receiving half of the transport. Private to prod/rpc.
//
// The loop's thread only.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/env/event_log.h"
#include "core/env/network.h"
#include "prod/rpc/corked_socket.h"
#include "prod/rpc/grpc_listener.h"
#include "prod/rpc/peer_link.h"
#include "prod/rpc/peer_trust.h"
#include "prod/rpc/queue_loop.h"
#include "proto/service.grpc.pb.h"

namespace graphdb::prod {

struct PeerServiceOptions {
  const PeerTrust* trust = nullptr;
  QueueLoop* loop = nullptr;
  env::EventLog* log = nullptr;
  TransportCounters* counters = nullptr;
  std::shared_ptr<env::Network::Receiver> receiver;   // used on the loop only
  std::shared_ptr<env::Network::Receiver> strangers;  // likewise; `receiver` stands in while empty
  // As PeerLink::NoteSource.
  std::function<void(const std::string& peer, std::weak_ptr<const std::string> host)> note_source;
  bool has_tls = false;
};

class PeerServiceImpl {
 public:
  explicit PeerServiceImpl(PeerServiceOptions options) : options_(std::move(options)) {}
  // Ends the streams. The loop must have dropped its events.
  ~PeerServiceImpl();

  // `builder` has the settings of the server. Fails if the port cannot be opened.
  absl::Status Start(grpc::ServerBuilder* builder,
                     std::shared_ptr<grpc::ServerCredentials> credentials,
                     GrpcListener::Options port);

 private:
  class Incoming;
  // Says each reason once in a row for each sender.
  void LogRefusal(const std::string& sender, const std::string& why);
  void TakeNewStreams();
  // Takes a direct connection over, on the listener's thread.
  bool Divert(int descriptor);
  // Gives more credit to a connection that has proved no secret, or closes it.
  void Review(ReadMeter& meter);
  void Tick();

  const PeerServiceOptions options_;
  v1::PeerService::AsyncService service_;
  // Announces new streams only; their reads and writes complete on the loop's queue. A thread that
  // waited on it would take over the sockets, so the loop looks into it from time to time.
  std::unique_ptr<grpc::ServerCompletionQueue> arrivals_;
  std::shared_ptr<grpc::ServerCredentials> credentials_;
  std::unique_ptr<grpc::Server> server_;
  std::unique_ptr<GrpcListener> listener_;
  std::map<std::string, std::string> last_refusals_;  // by sender
  std::map<std::string, Incoming*> tickets_;          // that have not been used, by id
  size_t strangers_ = 0;  // open streams that have not proved the cluster key
  std::set<CorkedSocket*> corked_;
  int quiet_ticks_ = 0;  // since a stream arrived or was busy
  size_t streams_ = 0;   // objects, also the one that waits for a peer
};

}  // namespace graphdb::prod
