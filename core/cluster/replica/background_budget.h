// BackgroundBudget: the time that all background jobs of a node may take together (rule W6,
// ADR 0128). A job works in steps, and each step waits for its admission here.
//
//   const absl::Status status = co_await budget.Step(ReadPage());
//
// While the cluster has no clients, there is no limit. Otherwise the steps get a share of the time,
// which falls when a timer of this loop is late and rises when it is punctual. A node uses the
// lowest share that it or a peer has found, because most steps also cause work on other nodes.
//
// Invariants:
//   1. The share is at least kPercentMin, and time that was not used soon expires.
//   2. Steps are admitted in the order in which they asked, and none waits for much more than
//      kWaitMax. A step that does not end delays no other, so steps may contain steps.
//
// It belongs to the node's loop.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "core/env/env.h"
#include "core/env/task.h"
#include "core/env/workers.h"

namespace graphdb::cluster {

class BackgroundBudget {
 public:
  // Named limits "background.share_min" and "background.wait_max". A share is in percent of one
  // processor.
  static constexpr uint32_t kPercentMin = 10;
  static constexpr Duration kWaitMax = Duration::Seconds(1);

  // What nodes tell each other.
  struct Load {
    bool has_clients = false;
    uint32_t percent = 0;  // that the node's own loop allows; 0 while it is not measured
  };

  explicit BackgroundBudget(env::Env& env) : env_(env) {}

  // Clients have begun so many requests on this node.
  void NoteRequests(uint64_t count);
  // Takes the lowest share of the peers that are heard. Call it regularly.
  void SetPeers(Load peers);
  Load own() const;

  bool limited() const { return limit_.has_value(); }
  // The share in force; 0 if there is no limit.
  uint32_t percent() const;
  Duration waited() const { return waited_; }  // by all steps so far
  // How many keys or elements a step should handle, if it would take `unlimited` without clients.
  uint32_t StepItems(uint32_t unlimited) const;

  // Resolves to the time at which the step may begin. Pass that to Charge when it has ended.
  Completion<Instant> Admit();
  void Charge(Instant begun);

  template <typename T>
  Task<T> Step(Task<T> step) {
    const Instant begun = co_await Admit();
    T result = co_await step;
    Charge(begun);
    co_return std::move(result);
  }

  // A step that consists of one job, as in env::OnWorker.
  template <typename Compute, typename T = std::invoke_result_t<Compute&>>
  Task<T> StepOnWorker(const char* kind, Compute compute) {
    const Instant begun = co_await Admit();
    Completion<T> job =
        env::OnWorker(env_.workers, env::Workers::Lane::kBackground, kind, std::move(compute));
    T result = co_await job;
    Charge(begun);
    co_return std::move(result);
  }

 private:
  struct Waiter {
    Instant asked;
    Completion<Instant> admitted;
  };
  // The state while there are clients.
  struct Limit {
    Instant since;
    Instant filled;
    Duration balance = {};  // negative while the steps have taken more than their share
    env::TimerId timer = env::kNoTimer;
    std::deque<Waiter> waiting = {};
  };

  bool HasOwnClients() const;
  void LimitIfNeeded();
  void ArmProbe();
  void Probe(Duration lateness);
  void Fill();
  void AdmitDue();
  void Release(Waiter waiter);

  env::Env& env_;
  // When the last two requests began.
  std::optional<Instant> last_request_;
  std::optional<Instant> earlier_request_;
  Load peers_;
  uint32_t own_permille_ = 500;
  std::optional<Limit> limit_;
  Duration waited_;
};

}  // namespace graphdb::cluster
