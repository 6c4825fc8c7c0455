// ClientService: GraphService with health and reflection, for a node or the write proxy.
//
// Each call becomes one ClientRequest for the node, handed over on the event
// loop, and the node's responses become the call's. Nothing is decided here but
// what belongs to the wire: sizes, deadlines, cancellation, status details.
//
// Invariants:
//   1. The handler runs on the loop only. Each call ends exactly once, also
//      where the node drops the reply unanswered (UNAVAILABLE).
//   2. Named limits: kRequestBytesMax and kStreamBufferBytesMax are answered with
//      RESOURCE_EXHAUSTED and LIMIT; kRequestsInFlightMax, which says nothing of the
//      request, with UNAVAILABLE.
//   3. While logins are required, the size and the credentials of a request are checked before it
//      is parsed, and LoginGate bounds the memory of a connection that has not logged in.
//
// Each connection belongs to one of the service's loops, as do the replies and backlogs of its
// calls. A loop has at most one service. The service is started and destroyed while no loop runs.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/bolt/memory.h"
#include "core/env/event_log.h"
#include "core/env/time.h"
#include "core/env/workers.h"
#include "prod/rpc/credentials.h"
#include "prod/rpc/queue_loop.h"
#include "proto/client.pb.h"

namespace graphdb::prod {

class ClientService {
 public:
  static constexpr size_t kRequestBytesMax = 8u << 20;
  // Of an uncompressed statement, with Options::memory. It has room for a Bolt message of floats
  // or strings that the write proxy passes on.
  static constexpr size_t kStatementBytesMax = 384u << 20;
  // Of the open calls of a loop. Work that goes on when its call is over counts at the node
  // (Gateway).
  static constexpr size_t kRequestsInFlightMax = 4096;
  // What a client that reads slowly may keep waiting in this process.
  static constexpr size_t kStreamBufferBytesMax = 256u << 20;

  using Reply = absl::AnyInvocable<void(v1::ClientResponse)>;
  // Of a call that streams: the bytes that wait for its client; unset: it has gone.
  using Backlog = std::function<std::optional<size_t>()>;
  using Handler = std::function<void(v1::ClientRequest, Reply, Backlog)>;
  // What the connection says about a client. It is computed on demand.
  class Origin {
   public:
    virtual ~Origin() = default;
    virtual std::string Peer() const = 0;             // for example "ipv4:10.0.0.7:41822"
    virtual std::string CertificateName() const = 0;  // empty without a verified certificate
  };
  // The origin is valid during the call only.
  using OriginHandler = std::function<void(v1::ClientRequest, const Origin&, Reply, Backlog)>;
  // Called when a call has ended.
  using Observer = std::function<void(const char* method, int code, int64_t microseconds)>;
  // Also called for a statement or batch. A statement that succeeds without a change is a read.
  using OperationObserver = std::function<void(bool write, int code, int64_t microseconds)>;

  struct Options {
    std::string listen_address;
    std::string listen_key = "grpc.listen_addr";  // names the address in errors
    std::optional<ServerTls> tls;
    QueueLoop* loop = nullptr;
    Handler handler;
    OriginHandler origin_handler;          // if set, it is called in place of `handler`
    Observer observer;                     // may be empty
    OperationObserver operation_observer;  // may be empty
    // Whether requests need credentials at present. If it is empty, they never do.
    std::function<bool()> requires_login;
    // Gets a request for `raft_stats.for_login` with the credentials of a call, and answers without
    // an error if they are valid. If it is empty, `handler` is called in its place.
    OriginHandler login_handler;
    // With these two, a statement may exceed kRequestBytesMax. It is then parsed on a worker.
    std::shared_ptr<bolt::MemoryPool> memory;
    env::Workers* workers = nullptr;
    // If it is set and returns false, health checks fail. It is called on the loop.
    std::function<bool()> is_responsive;
  };

  // kUnavailable where the address can't be listened on.
  static absl::StatusOr<std::unique_ptr<ClientService>> Start(Options options);
  // For several loops, which take the connections in turn. The port is as in the first options.
  static absl::StatusOr<std::unique_ptr<ClientService>> StartOnAll(std::vector<Options> loops);
  // Cancels the open calls. The loop must have dropped its events.
  ~ClientService();

  // What the health service says; false at first. Any thread.
  void SetServing(bool serving);
  // Refuses new calls, waits at most `grace` for those in progress, cancels the rest, and then
  // posts `done`. Only for a service with one loop, and on that loop.
  void Drain(Duration grace, absl::AnyInvocable<void()> done);

 private:
  struct Impl;
  explicit ClientService(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace graphdb::prod
