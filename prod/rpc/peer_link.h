// PeerLink: the sending half of the transport to one peer. Private to prod/rpc;
// the only user is grpc_network.cc.
//
// The loop's thread only, except for the counters.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "core/env/event_log.h"
#include "core/env/time.h"
#include "prod/rpc/peer_trust.h"
#include "prod/rpc/queue_loop.h"
#include "proto/service.grpc.pb.h"

namespace graphdb::prod {

struct TransportCounters {
  std::atomic<uint64_t> sent{0};
  std::atomic<uint64_t> received{0};
  std::atomic<uint64_t> dropped{0};
  std::atomic<uint64_t> connected{0};
};

struct PeerLinkOptions {
  const PeerTrust* trust = nullptr;
  std::string peer_name;
  std::function<std::shared_ptr<grpc::Channel>(const std::string& address)> make_channel;
  QueueLoop* loop = nullptr;
  env::EventLog* log = nullptr;
  TransportCounters* counters = nullptr;
  bool urgent = false;  // as in PeerHello
};

class PeerLink : public std::enable_shared_from_this<PeerLink> {
 public:
  explicit PeerLink(PeerLinkOptions options);

  // Connects, anew if the address has changed. A dormant link connects only when it has to send.
  void Direct(const std::string& address, bool dormant);
  // The cluster key has changed.
  void ProveAgain();
  // The messages of one turn of the loop leave in one frame. Those of an urgent link leave at once.
  void Send(std::string message);
  bool connected() const { return connected_; }
  // Ends the stream; returns when it has ended. The loop must have dropped its events.
  void Stop();

 private:
  class Attempt;

  // Takes what goes into the next write; false where nothing waits.
  bool TakeBatch(v1::PeerBatch* batch);
  void Connect();
  void Flush();
  void FlushAtEndOfTurn();
  void Welcomed();
  void Ended(const grpc::Status& status);
  void ClearQueue();

  const PeerLinkOptions options_;
  std::string address_;
  bool dormant_ = false;
  std::unique_ptr<v1::PeerService::Stub> stub_;  // the last attempt's
  std::deque<std::string> queue_;
  size_t queue_bytes_ = 0;
  Attempt* attempt_ = nullptr;  // kept alive by its operations, the last of which calls Ended
  bool flush_due_ = false;
  bool stopped_ = false;
  bool connected_ = false;
  bool refused_ = false;  // the last stream was, after its welcome
  Duration backoff_;
  std::string last_error_;  // said once, until it changes
};

}  // namespace graphdb::prod
