// RemoteNetwork: the simulated env::Remote. It carries calls to the client ports of both sides and
// of the proxies, with every fault that core/env/remote.h allows.
//
// A call to a node ends in World::Call, so the oracle for unanswered requests covers it.
//
// Invariants:
//   1. A call's callbacks run on the caller's life and are destroyed with it.
//   2. After the faults have ended, only a stopped process makes a call fail.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/env/remote.h"
#include "sim/deployment/deployment.h"

namespace graphdb::sim {

// A process that makes or serves calls.
struct Host {
  enum class Kind : uint8_t { kSource, kCluster, kProxy, kClient };
  Kind kind = Kind::kClient;
  uint32_t number = 0;

  static Host Node(Side side, uint32_t number) {
    return {side == Side::kSource ? Kind::kSource : Kind::kCluster, number};
  }
  // As a recording shows it.
  ActorId actor() const;
  std::string address() const;
  friend auto operator<=>(const Host&, const Host&) = default;
};

// A migration's own clients come first, then the operator's two terminals, and later the clients of
// RunOptions::workloads.
inline constexpr uint32_t kFirstTerminal = 16;
inline constexpr uint32_t kClientHosts = kFirstTerminal + 2;
inline constexpr uint32_t kFirstWorkloadClient = 40;

class RemoteNetwork {
 public:
  struct Rates {
    uint32_t lost_percent = 0;  // each of: refused connections, lost requests, lost responses
    uint32_t late_percent = 0;
    uint32_t broken_percent = 0;  // as in LivePlan
    // Of the read-only results that a proxy receives in parts: an error follows some of the rows.
    uint32_t cut_short_percent = 0;
  };
  using ProxyHandler =
      std::function<void(uint32_t proxy, v1::ClientRequest, Program::Reply, Program::Backlog)>;

  RemoteNetwork(Deployment& deployment, Rates rates);
  ~RemoteNetwork();

  // Calls are made on the life that the host has at that time.
  env::Remote& RemoteOf(Host host);
  // Calls `done` once. It gets all responses merged, or an empty one if the status is not OK.
  using Done = absl::AnyInvocable<void(absl::Status status, bool sent, v1::ClientResponse)>;
  // `begun` is as in World::Call.
  void Ask(Host from, Host to, const v1::ClientRequest& request, Duration timeout, Done done,
           World::Done begun = nullptr);
  Deployment& deployment() { return deployment_; }
  bool IsUp(Host host);
  const ProxyHandler& proxy_handler() const { return proxy_handler_; }
  std::vector<Host> NodesOf(Side side);
  std::optional<Host> HostAt(absl::string_view address) const;

  void SetProxyHandler(ProxyHandler handler) { proxy_handler_ = std::move(handler); }
  // Breaks the calls that a proxy was serving when it crashed.
  void BreakCallsTo(uint32_t proxy);
  // Until then nothing that `from` sends reaches `to`.
  void Cut(Host from, Host to, Duration until);
  // While it is reliable, the rates do not apply.
  void SetReliable(bool reliable) { reliable_ = reliable; }
  // When the last delayed request arrives.
  Duration late_until() const { return late_until_; }
  // Is called when a request of the driver reaches the source, with null, and with its response.
  using LinkListener = std::function<void(const v1::ClientResponse*)>;
  void SetLinkListener(LinkListener listener) { link_listener_ = std::move(listener); }
  const std::map<std::string, uint64_t>& fault_counts() const { return fault_counts_; }

 private:
  class Port;
  struct Pending;
  // What the server's side knows of a call. The caller may be gone.
  struct Route {
    Host from;
    Host to;
    bool link = false;
    std::weak_ptr<Pending> pending;
    bool streams = false;  // a transaction, the feed, or a proxy's client with flow control
    bool proxy_reads = false;
  };

  void Call(Host from, env::RemoteCall call);
  void Send(const Route& route, v1::ClientRequest request, Random& random);
  void Arrive(const Route& route, v1::ClientRequest request);
  void ArriveAsStream(const Route& route, const v1::ClientRequest& request);
  void ArriveAtProxy(const Route& route, v1::ClientRequest request);
  void Respond(const Route& route, v1::ClientResponse response);
  void RespondWithPart(const Route& route, const v1::ClientResponse& response);
  void Break(const Route& route, Duration delay, bool sent);
  bool Happens(Random& random, uint32_t percent, const char* fault);
  bool IsCut(Host from, Host to);
  World& WorldOf(Host host);

  Deployment& deployment_;
  const Rates rates_;
  std::map<Host, std::unique_ptr<Port>> ports_;
  std::map<std::string, Host, std::less<>> servers_;
  std::map<std::pair<Host, Host>, Duration> cut_until_;
  std::map<uint32_t, std::vector<Route>> at_proxies_;
  ProxyHandler proxy_handler_;
  LinkListener link_listener_;
  Duration late_until_;
  bool reliable_ = false;
  std::map<std::string, uint64_t> fault_counts_;
};

}  // namespace graphdb::sim
