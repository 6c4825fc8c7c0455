// FaultyCluster: a simulated cluster whose size and faults are drawn from a seed.
//
// Tests only.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "core/env/random.h"
#include "sim/cypher/test_cluster.h"

namespace graphdb::sim {

class FaultyCluster;

// Runs the seeds of `range` ("FIRST..LAST"), or 1 to `usual` if it is null. It stops at the first
// failure and prints that trace. Returns the number of runs.
uint64_t ForEachSeed(const char* range, uint64_t usual,
                     absl::FunctionRef<void(FaultyCluster&)> run);

v1::ClientRequest Statement(const std::string& text);
bool Succeeded(const CallResult& result);

class FaultyCluster {
 public:
  // Unset until the call has ended.
  using Pending = std::shared_ptr<std::optional<CallResult>>;

  static constexpr uint16_t kShards = 3;
  static constexpr Duration kPatience = Duration::Seconds(120);

  explicit FaultyCluster(uint64_t seed);

  World& world() { return cluster_.world(); }
  Random& rng() { return rng_; }
  uint32_t nodes() const { return nodes_; }
  NodeId DrawNode() { return NodeId(static_cast<uint32_t>(rng_.Below(nodes_))); }

  void RunFor(Duration time) { cluster_.RunFor(time); }
  // Crashes or restarts a node, or changes the network.
  void Disturb();
  void Crash(NodeId node);
  void Restart(NodeId node);
  void Cut(NodeId from, NodeId to);
  void HealNetwork();

  // Each request gets a session of its own.
  Pending Send(NodeId gateway, v1::ClientRequest request);
  CallResult Await(const Pending& call);
  CallResult Call(NodeId gateway, const v1::ClientRequest& request) {
    return Await(Send(gateway, request));
  }
  // Repeats the request until it succeeds, for at most kPatience. Returns the last result.
  CallResult Insist(const v1::ClientRequest& request, std::optional<NodeId> gateway = {});
  // Waits for at most kPatience until every node is active and every replica is in place.
  ::testing::AssertionResult AwaitSettled(const v1::Credentials& credentials = {});

 private:
  void Strike(FaultKind kind, NodeId node);

  Random rng_;
  const uint32_t nodes_;
  TestCluster cluster_;
  uint64_t sessions_ = 0;
};

}  // namespace graphdb::sim
