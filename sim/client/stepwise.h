// Stepwise: one batch or statement, made as a transaction of several steps.
//
// The transaction has the same effect and the same result as the request, so every oracle applies.
// It takes longer, pauses between its steps, and is sometimes rolled back or deserted.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "core/env/random.h"
#include "sim/deployment/gateways.h"

namespace graphdb::sim {

class Stepwise : public std::enable_shared_from_this<Stepwise> {
 public:
  // False for the statements that cannot be part of a transaction.
  static bool Suits(const v1::ClientRequest& request);

  Stepwise(const Gateways& gateways, uint32_t client, NodeId gateway, Random rng);

  // Adds statements that run before the request. Must precede Start.
  void Prepend(const std::vector<v1::QueryRequest>& statements);
  // As in PlannedOp. Must precede Start.
  void SetPauseBeforeCommit(std::optional<Duration> pause) { pause_before_commit_ = pause; }
  // `done` receives the result of the commit, or that of the first request that failed.
  void Start(const v1::ClientRequest& request, bool write, World::Done done);
  // Nothing more is sent, and `done` is not called.
  void Abandon() { done_ = nullptr; }
  // Until then the transaction cannot have an effect.
  bool commit_sent() const { return commit_sent_; }
  // The rows or element results of all steps, with the commit timestamp of `commit`.
  v1::ClientResponse Result(const v1::ClientResponse& commit) const;

 private:
  void Split(const v1::ClientRequest& request);
  void OnStep(CallResult result);
  Duration NextPause();
  void SendNext();
  void Finish(CallResult result);

  const Gateways gateways_;
  World& world_ = gateways_.world();
  const uint32_t client_;
  const NodeId gateway_;
  Random rng_;
  bool write_ = false;
  std::vector<v1::ClientRequest> steps_;  // the last one commits
  Duration long_pause_ = Duration::Milliseconds(400);
  std::optional<Duration> pause_before_commit_;
  size_t sent_ = 0;
  bool commit_sent_ = false;
  v1::ClientResponse merged_;
  World::Done done_;
};

}  // namespace graphdb::sim
