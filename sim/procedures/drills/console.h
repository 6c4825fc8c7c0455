// Console: what a drill adds to the Operator: expectations, random gateways and faults. Its calls
// block while the deployment runs, so that a drill reads like the procedure in the manual.
//
//   Console console(deployment, "users");
//   console.Insist(CypherCommand("CREATE ()"));
//   console.ExpectRefusal(request, v1::WRONG_STATE, "no user is named");
//
// Invariants:
//   1. The first failed expectation ends the run. From then on the world stands still, and
//      every call returns at once with a broken connection.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "core/env/random.h"
#include "sim/check/history.h"
#include "sim/client/operator.h"
#include "sim/world/world.h"

namespace graphdb::sim {

class Console {
 public:
  using Pending = Operator::Pending;

  static constexpr uint32_t kClient = kReliableClient - 1;
  // Bounds every wait.
  static constexpr Duration kPatience = Duration::Seconds(120);
  static constexpr Duration kPoll = Duration::Milliseconds(100);

  Console(Deployment& deployment, std::string oracle);

  Deployment& deployment() { return deployment_; }
  World& world() { return world_; }
  Random& rng() { return rng_; }
  const std::vector<NodeId>& nodes() const { return nodes_; }
  uint32_t shards() const { return world_.options().shards; }
  NodeId DrawNode() { return Pick(nodes_); }
  NodeId DrawGateway() { return Pick(gateways_); }
  template <typename T>
  T Pick(const std::vector<T>& choices) {
    return choices[rng_.Below(choices.size())];
  }
  std::vector<NodeId> AllBut(NodeId node) const;
  // The nodes that receive requests unless a call names one; at first, all.
  void SetGateways(std::vector<NodeId> gateways) { gateways_ = std::move(gateways); }
  // Announces a step in the trace and the recording.
  void Note(const std::string& step);

  bool ok() const { return !deployment_.ended(); }
  // These return `holds`. `complaint` says what is wrong otherwise.
  bool Expect(bool holds, absl::string_view complaint, Clue clue = {});
  bool ExpectEqual(absl::string_view subject, uint64_t expected, uint64_t observed, Clue clue = {});
  // Without `expected`, `explain` shows the drill's rule as the expected value.
  bool ExpectAnswer(bool holds, absl::string_view complaint, const CallResult& result,
                    absl::string_view expected = {});
  // The error must have this reason, and its message must contain `text`.
  bool ExpectError(const CallResult& result, v1::ErrorReason reason, absl::string_view text);
  void ExpectRefusal(const v1::ClientRequest& request, v1::ErrorReason reason,
                     absl::string_view text);

  // Tests the condition after every event. Returns false if the time is over first.
  bool RunUntil(Duration limit, absl::FunctionRef<bool()> condition) {
    return operator_.RunUntil(limit, condition);
  }
  void RunFor(Duration time) { deployment_.For(time); }
  // Polls until `flaw` returns nothing. The last flaw is the violation if that takes too long.
  void Eventually(absl::FunctionRef<MaybeViolation()> flaw);

  // Crashes or restarts a node, moves a leader, or changes the network.
  void Disturb();
  void Strike(FaultKind kind, NodeId node, Duration amount = Duration());
  void Crash(NodeId node);
  void Restart(NodeId node);
  void Reboot(NodeId node);
  void Pause(NodeId node, Duration time);
  void Cut(NodeId from, NodeId to);
  void Isolate(NodeId node);
  void HealNetwork();
  // Heals the network and starts the nodes that are down.
  void Calm();

  // Adds a session of its own.
  v1::ClientRequest Complete(v1::ClientRequest request);
  // Also adds a timeout, unless the request has one.
  Pending Send(NodeId gateway, const v1::ClientRequest& request);
  // Closes the connection soon after sending. Sometimes the gateway then stalls or restarts.
  Pending Abandon(const v1::ClientRequest& request);
  CallResult Await(const Pending& call) { return operator_.Await(call); }
  CallResult Call(NodeId gateway, const v1::ClientRequest& request);
  // Repeats the request until the result is not transient.
  CallResult Settle(const v1::ClientRequest& request, std::optional<NodeId> gateway = {});
  // Whether the last Settle needed several attempts, so that an earlier one may have had an effect.
  bool repeated() const { return repeated_; }
  // Like Settle, but the request must succeed.
  v1::ClientResponse Insist(const v1::ClientRequest& request, std::optional<NodeId> gateway = {});

 private:
  v1::ClientRequest Prepare(v1::ClientRequest request);

  Deployment& deployment_;
  World& world_;
  Operator operator_{deployment_, kClient};
  const std::string oracle_;
  Random rng_;
  std::vector<NodeId> nodes_;
  std::vector<NodeId> gateways_;
  std::string step_;
  v1::ClientRequest last_request_;
  uint64_t sessions_ = 0;
  bool repeated_ = false;
};

}  // namespace graphdb::sim
