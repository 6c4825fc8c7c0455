// Operator: the terminal through which every procedure gives its commands. It sends a request to
// either side, repeats it after a transient error, waits for a goal, and abandons a request.
//
//   Operator admin(deployment);
//   admin.Require(AdminCommand("read_only { enable: true }"), {.side = Side::kSource});
//
// Invariants:
//   1. A blocking method steps the deployment, so it must not be called during an event. Once the
//      run has ended, it returns at once with a broken connection, false or an unset value.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "core/migrate/transfer/admin_call.h"
#include "sim/deployment/deployment.h"
#include "sim/deployment/remote_network.h"

namespace graphdb::sim {

// The admin of a database that has users (see World::LogIn). No drill locks this user out.
inline constexpr char kAdminUser[] = "root";

v1::ClientRequest CypherCommand(const std::string& text);
v1::ClientRequest AdminCommand(const v1::AdminRequest& admin);
// Parses an AdminRequest from protobuf's text format, which must be valid.
v1::ClientRequest AdminCommand(const std::string& text);
bool Answered(const CallResult& result);
bool Succeeded(const CallResult& result);
// Whether the result is an error that may pass if the request is repeated.
bool IsTransient(const CallResult& result);
std::string Describe(const CallResult& result);

// Where a request goes, and how it is repeated.
struct Attempts {
  Side side = Side::kCluster;
  // Chooses the node of each attempt. By default, the operator turns to the next after a failure.
  std::function<NodeId()> gateway = nullptr;
  std::function<bool(const CallResult&)> repeats = IsTransient;
  Duration pause = Duration::Milliseconds(100);
  // A request that fails for this long after the faults have ended is a failure of liveness.
  Duration limit = Deployment::kLimit;
  // Is called before each attempt, which count from 0. True ends the request without an answer.
  std::function<bool(uint32_t attempt)> gives_up = nullptr;
  // Is called after each event while a blocking method waits for an answer.
  std::function<void(uint32_t attempt, NodeId gateway)> after_event = nullptr;
};

class Operator {
 public:
  // Unset until the call has ended.
  using Pending = std::shared_ptr<std::optional<CallResult>>;
  using Done = std::function<void(CallResult)>;

  // With `network`, the requests meet its faults, and `client` must be below kClientHosts.
  explicit Operator(Deployment& deployment, uint32_t client = kReliableClient,
                    RemoteNetwork* network = nullptr)
      : deployment_(deployment), client_(client), network_(network) {}

  // These return at once. Send makes one attempt.
  void Send(Side side, NodeId gateway, const v1::ClientRequest& request, Done done);
  Pending Send(Side side, NodeId gateway, const v1::ClientRequest& request);
  void AskThen(const v1::ClientRequest& request, const Attempts& attempts, const Done& done);
  void After(Duration delay, EventLoop::Callback action);
  // Kills the program that is waiting in Ask. The operator runs it again after `down_for`.
  void Interrupt(Duration down_for) { interrupted_ = down_for; }
  void TurnTo(NodeId gateway) { turn_ = gateway.value(); }
  // The default node of the next attempt.
  NodeId gateway(Side side) { return NodeId(turn_ % deployment_.world(side).options().nodes); }
  // How often a request has been sent again.
  uint64_t repeats() const { return repeats_; }

  // The remaining methods block.
  CallResult Await(const Pending& call);
  // The final answer, which may be a refusal, or a broken connection if the operator has given up.
  CallResult Ask(const v1::ClientRequest& request, const Attempts& attempts = {});
  // Like Ask, but a refusal ends the run.
  std::optional<v1::ClientResponse> Require(const v1::ClientRequest& request,
                                            const Attempts& attempts = {});
  // Ask, for the shipped importer and comparison. Giving up is reported as kCancelled.
  migrate::AdminCall AdminCall(Attempts attempts = {});
  // Sends the request once, and closes the connection after so many events of its gateway. The
  // command may still be running. Only an oracle may look at the result.
  Pending Abandon(Side side, NodeId gateway, const v1::ClientRequest& request, uint64_t events);

  // Tests the condition after every event. Returns false if the time or the run ends first.
  bool RunUntil(Duration limit, absl::FunctionRef<bool()> condition);
  // Repeats `attempt`, which may block, until it succeeds. It is a failure of liveness if that
  // takes several minutes.
  bool Repeat(absl::string_view goal, absl::FunctionRef<bool()> attempt);
  // Waits until `cluster status` shows at least so many voters, and only healthy nodes.
  bool AwaitHealthy(uint32_t voters, const Attempts& attempts = {});

 private:
  struct Progress {
    uint32_t attempt = 0;
    Duration begun;
    Duration calm_since = begun;
  };

  void Continue(const v1::ClientRequest& request, const Attempts& attempts, const Done& done,
                Progress progress);
  // Unset if there is no further attempt.
  std::optional<NodeId> NextGateway(const Attempts& attempts, uint32_t attempt);
  void NoteFailure(const v1::ClientRequest& request, const Attempts& attempts,
                   const CallResult& result, Progress* progress);
  bool AwaitAnswer(absl::FunctionRef<bool()> answered);

  Deployment& deployment_;
  const uint32_t client_;
  RemoteNetwork* const network_;
  uint32_t turn_ = 0;
  uint64_t repeats_ = 0;
  std::optional<Duration> interrupted_;
};

}  // namespace graphdb::sim
