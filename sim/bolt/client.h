// BoltClient: a simulated driver with one pooled connection. It runs transactions on lists with
// every version of Bolt, and sometimes interrupts one or disconnects in the middle of it.
//
// Invariant: it has no timeout, so a session that never answers fails the run's liveness.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "absl/functional/any_invocable.h"
#include "core/bolt/framing.h"
#include "sim/bolt/exchange.h"
#include "sim/bolt/socket.h"
#include "sim/world/world.h"

namespace graphdb::sim {

class BoltClient {
 public:
  using Done = absl::AnyInvocable<void(BoltResult)>;

  BoltClient(const Gateways& gateways, uint32_t client);
  ~BoltClient();
  BoltClient(const BoltClient&) = delete;
  BoltClient& operator=(const BoltClient&) = delete;

  // One transaction at a time. `batch` is as for DrawBoltScript.
  void Run(NodeId gateway, const v1::BatchRequest& batch, bool write, Duration timeout, Done done);
  // The message that is waiting for an answer; null between transactions.
  const char* awaited() const { return exchange_ ? exchange_->awaited() : nullptr; }

 private:
  // Returns the messages of the login.
  BoltScript Connect(NodeId gateway);
  void Disconnect();
  void OnBytes(absl::string_view bytes);
  void WatchConnection();
  void Disturb();
  void Finish();
  // The step is taken only if the present transaction is still running.
  void After(Duration delay, void (BoltClient::*step)());

  const Gateways gateways_;
  World& world_ = gateways_.world();
  const uint32_t client_;
  Random random_;
  uint64_t transactions_ = 0;

  std::shared_ptr<BoltSocket> socket_;  // null without a connection
  std::string user_;                    // of the connection
  bool negotiated_ = false;
  bolt::Dechunker dechunker_;

  std::optional<BoltExchange> exchange_;
  Done done_;
};

}  // namespace graphdb::sim
