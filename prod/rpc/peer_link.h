// PeerLink: the sending half of the transport to one peer. Private to prod/rpc;
// the only user is grpc_network.cc.
//
// A peer's host name may lead to its old IP address for some time after a restart. While the name
// fails, every second attempt therefore goes to the IP address from which the peer is connected.
// Nothing is sent there before the receiver has proved the cluster key.
//
// If the receiver offers a ticket, the batches move to a direct connection (direct_socket.h). If
// that cannot be opened they stay on the stream, and if it breaks the stream is ended too.
//
// The loop's thread only, except for the counters.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <set>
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
  std::atomic<uint64_t> direct{0};  // links that send on a direct connection
};

struct PeerLinkOptions {
  const PeerTrust* trust = nullptr;
  std::string peer_name;
  // The certificate must be valid for `tls_host`, or if that is empty, for the host of `address`.
  std::function<std::shared_ptr<grpc::Channel>(const std::string& address,
                                               const std::string& tls_host)>
      make_channel;
  QueueLoop* loop = nullptr;
  env::EventLog* log = nullptr;
  TransportCounters* counters = nullptr;
  bool urgent = false;  // as in PeerHello
  // For a direct connection.
  bool has_tls = false;
  std::string source_host = {};
};

class PeerLink : public std::enable_shared_from_this<PeerLink> {
 public:
  explicit PeerLink(PeerLinkOptions options);

  // Connects, anew if the address has changed. A dormant link connects only when it has to send.
  void Direct(const std::string& address, bool dormant);
  // The peer has proved the key on a stream from this IP address, which has brackets if it is of
  // IPv6. The pointer expires with that stream.
  void NoteSource(std::weak_ptr<const std::string> host);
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
  void LimitWaitForName();
  void Flush();
  void FlushAtEndOfTurn();
  void Welcomed();
  void Ended(const grpc::Status& status);
  void LogFailure(const grpc::Status& status, bool was_connected);
  void ClearQueue();

  const PeerLinkOptions options_;
  std::string address_;
  std::weak_ptr<const std::string> source_;
  std::string learned_address_;  // of the last attempt; empty if that went to `address_`
  bool name_failed_ = false;     // The last attempt went to `address_`, and was not welcomed.
  bool source_is_new_ = false;   // No attempt has gone to `source_` yet.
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
  // What has been logged since the last connection.
  std::set<std::string> logged_errors_;
  std::string logged_refusal_;
};

}  // namespace graphdb::prod
