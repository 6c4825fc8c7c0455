// Console: an operator's terminal on a simulated cluster. Its calls block while the world runs, so
// that a drill reads like the procedure in the manual.
//
//   Console console(world, "users");
//   console.Insist(CypherCommand("CREATE ()"));
//   console.ExpectRefusal(request, v1::WRONG_STATE, "no user is named");
//   return console.violation();
//
// Invariants:
//   1. The first failed expectation is the violation. From then on the world stands still, and
//      every call returns at once with a broken connection.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>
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
  // Unset until the call has ended.
  using Pending = std::shared_ptr<std::optional<CallResult>>;

  // Bounds every wait.
  static constexpr Duration kPatience = Duration::Seconds(120);
  static constexpr Duration kPoll = Duration::Milliseconds(100);

  // `world` outlives the console.
  Console(World& world, std::string oracle);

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
  // The user of requests that have no credentials.
  void LogIn(std::string user) { user_ = std::move(user); }
  // Announces a step in the trace and the recording.
  void Note(const std::string& step);

  bool ok() const { return !violation_.has_value(); }
  const MaybeViolation& violation() const { return violation_; }
  // These return `holds`. `complaint` says what is wrong otherwise.
  bool Expect(bool holds, absl::string_view complaint, Clue clue = {});
  bool ExpectAnswer(bool holds, absl::string_view complaint, const CallResult& result);
  // The error must have this reason, and its message must contain `text`.
  bool ExpectError(const CallResult& result, v1::ErrorReason reason, absl::string_view text);
  void ExpectRefusal(const v1::ClientRequest& request, v1::ErrorReason reason,
                     absl::string_view text);

  // Tests the condition after every event. Returns false if the time is over first.
  bool RunUntil(Duration limit, absl::FunctionRef<bool()> condition);
  void RunFor(Duration time);
  // Polls until `flaw` returns nothing. The last flaw is the violation if that takes too long.
  void Eventually(absl::FunctionRef<MaybeViolation()> flaw);

  // Crashes or restarts a node, moves a leader, or changes the network.
  void Disturb();
  void Crash(NodeId node);
  void Restart(NodeId node);
  void Reboot(NodeId node);
  void Pause(NodeId node, Duration time);
  void Cut(NodeId from, NodeId to);
  void Isolate(NodeId node);
  void HealNetwork();
  // Heals the network and starts the nodes that are down.
  void Calm();

  // Adds the credentials and a session of its own.
  v1::ClientRequest Complete(v1::ClientRequest request);
  // Also adds a timeout, unless the request has one.
  Pending Send(NodeId gateway, const v1::ClientRequest& request);
  CallResult Await(const Pending& call);
  CallResult Call(NodeId gateway, const v1::ClientRequest& request);
  // Repeats the request until the result is not transient.
  CallResult Settle(const v1::ClientRequest& request, std::optional<NodeId> gateway = {});
  // Whether the last Settle needed several attempts, so that an earlier one may have had an effect.
  bool repeated() const { return repeated_; }
  // Like Settle, but the request must succeed.
  v1::ClientResponse Insist(const v1::ClientRequest& request, std::optional<NodeId> gateway = {});

 private:
  void Strike(FaultKind kind, NodeId node, Duration amount = Duration());

  World& world_;
  const std::string oracle_;
  const uint64_t last_event_;  // of the budget
  Random rng_;
  std::vector<NodeId> nodes_;
  std::vector<NodeId> gateways_;
  std::string user_;
  std::string step_;
  std::string last_request_;
  uint64_t sessions_ = 0;
  bool repeated_ = false;
  MaybeViolation violation_;
};

}  // namespace graphdb::sim
