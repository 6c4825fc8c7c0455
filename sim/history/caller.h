// What the clients of this package share: calls to random gateways, and the timestamps that they
// have learned.
//
// Deterministic thread only.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "core/env/task.h"
#include "sim/check/history.h"
#include "sim/world/world.h"

namespace graphdb::sim {

class Caller {
 public:
  explicit Caller(World& world)
      : world_(world), rng_(StreamSeed(world.options().seed, "history", 0)) {}

  World& world() { return world_; }
  Random& rng() { return rng_; }

  // Under a dense load, runs are short, so the intervals of these clients follow the think time.
  bool dense() const { return world_.options().think_mean < Duration::Milliseconds(100); }
  int64_t PacedMs(int64_t ms) const {
    return dense() ? ms * std::max<int64_t>(world_.options().think_mean.milliseconds(), 10) / 200
                   : ms;
  }

  // With `reader`, the responses before the last one go there.
  Completion<CallResult> Call(v1::ClientRequest request, World::Reader reader = {}) {
    // With small pages on slow links, a request takes long.
    if (request.timeout_ms() == 0)
      request.set_timeout_ms(
          static_cast<uint32_t>(finishing ? 20'000 : rng_.Between(2'000, 6'000)));
    Completion<CallResult> answer;
    world_.Stream(kReliableClient, DrawGateway(), request, std::move(reader),
                  [answer](CallResult result) mutable { answer.Resolve(std::move(result)); });
    return answer;
  }

  Completion<void> Pause(Duration most) {
    Completion<void> over;
    most = Duration::Milliseconds(PacedMs(most.milliseconds()));
    const Duration time = finishing ? Duration::Milliseconds(100) : rng_.UniformDuration(most);
    world_.loop().After(time, world_.ClientLife(kReliableClient), "history.wait",
                        [over]() mutable { over.Resolve(); });
    return over;
  }

  // Whether the request has succeeded. A refusal that a repetition cannot cure is a violation.
  bool Accept(const CallResult& result, const char* oracle) {
    if (result.kind != CallResult::Kind::kAnswered) return false;
    const v1::ErrorInfo& error = result.response.error();
    const bool final = error.reason() == v1::WRONG_STATE || error.reason() == v1::SEMANTIC;
    // The version waits for nodes that join late, and `backup start` tries the faulty target.
    if (final && !absl::StrContains(error.message(), "needs cluster version") &&
        !absl::StrContains(error.message(), "(injected)")) {
      Fail(Violation{oracle, "a valid request was refused: " + error.message()});
    }
    if (error.code() != 0) last_error = error.message();
    return error.code() == 0;
  }

  void Fail(Violation found) {
    if (!violation) violation = std::move(found);
  }

  // The lowest known timestamp that has certainly been issued in the last `period`; 0: none.
  Timestamp IssuedWithin(Duration period) const {
    const auto first = issued.lower_bound(world_.now() - period);
    return first == issued.end() ? Timestamp() : first->second;
  }

  Term MetaTerm() const {
    Term newest;
    for (uint32_t node = 0; node < world_.options().nodes; ++node) {
      world_.VisitReplicas(NodeId(node), [&newest](const ReplicaView& view) {
        if (view.group == kMetaGroup) newest = std::max(newest, view.term);
      });
    }
    return newest;
  }
  bool ClockWasSet() const {
    return world_.fault_counts().contains(FaultKindName(FaultKind::kStepWall));
  }

  std::map<Duration, Timestamp> issued;  // each not before that time; both ascend
  bool finishing = false;                // the load and the faults have ended
  std::string last_error;
  MaybeViolation violation;

 private:
  // In the end, no time is spent on the nodes that stay down or cut off.
  NodeId DrawGateway() {
    const uint32_t nodes = world_.options().nodes;
    auto node = static_cast<uint32_t>(rng_.Below(nodes));
    for (uint32_t i = 0; finishing && i < nodes && world_.Faulty(NodeId(node)); ++i)
      node = (node + 1) % nodes;
    return NodeId(node);
  }

  World& world_;
  Random rng_;
};

}  // namespace graphdb::sim
