// Drainer: the wait before a node shuts down, while it hands over its groups and finishes its
// requests.
//
// Deterministic thread only.
#pragma once

#include <functional>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "core/env/env.h"

namespace graphdb::cluster {

class Drainer {
 public:
  // `step` hands over what it can and returns true once nothing is left.
  Drainer(env::Env& env, std::function<bool()> step) : env_(env), step_(std::move(step)) {}

  // Calls `done` when nothing is left, or after `limit`.
  void Start(Duration limit, absl::AnyInvocable<void()> done) {
    started_ = true;
    done_ = std::move(done);
    deadline_ = env_.clock.Monotonic() + limit;
    env_.log.Log(env::LogLevel::kInfo, "cluster", "draining");
    Poll();
  }
  bool started() const { return started_; }

 private:
  static constexpr Duration kPoll = Duration::Milliseconds(50);

  void Poll() {
    if (step_() || env_.clock.Monotonic() >= deadline_) return done_();
    env_.scheduler.After(kPoll, "node.drain", [this] { Poll(); });
  }

  env::Env& env_;
  const std::function<bool()> step_;
  bool started_ = false;
  Instant deadline_;
  absl::AnyInvocable<void()> done_;
};

}  // namespace graphdb::cluster
