// A world that stands still, for tests of one actor of a node: time moves when the
// test moves it, what is due at once runs when the test says so and no other timer
// ever does, messages are noted and go nowhere. Timers is a scheduler that runs them.
//
// Deterministic thread only.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/cluster/peer/peer_link.h"
#include "core/env/env.h"
#include "core/raft/log/memory_disk_testing.h"
#include "core/storage/memory_kv.h"

namespace graphdb::cluster {

class StandingClock final : public env::Clock {
 public:
  Instant Monotonic() override { return now; }
  int64_t WallUnixMilliseconds() override { return 0; }
  Instant now = Instant::FromNanoseconds(1'000'000'000);
};

class StandingScheduler final : public env::Scheduler {
 public:
  env::TimerId After(Duration delay, const char* kind, Callback callback) override {
    if (delay == Duration()) Post(kind, std::move(callback));
    return env::kNoTimer;
  }
  void Cancel(env::TimerId) override {}
  void Post(const char*, Callback callback) override { due_.push_back(std::move(callback)); }
  // One event. False where none is due.
  bool RunOne() {
    if (due_.empty()) return false;
    Callback callback = std::move(due_.front());
    due_.pop_front();
    callback();
    return true;
  }

 private:
  std::deque<Callback> due_;
};

// For tests that wait: time moves from one timer to the next.
class Timers final : public env::Scheduler {
 public:
  explicit Timers(StandingClock* clock) : clock_(clock) {}

  env::TimerId After(Duration delay, const char*, Callback callback) override {
    const env::TimerId id(++last_);
    timers_.emplace(std::pair(clock_->now + delay, id), std::move(callback));
    return id;
  }
  void Cancel(env::TimerId timer) override {
    std::erase_if(timers_, [timer](const auto& entry) { return entry.first.second == timer; });
  }
  void Post(const char* kind, Callback callback) override {
    After(Duration(), kind, std::move(callback));
  }
  void RunFor(Duration time) {
    const Instant end = clock_->now + time;
    while (!timers_.empty() && timers_.begin()->first.first <= end) {
      auto due = timers_.extract(timers_.begin());
      clock_->now = due.key().first;
      due.mapped()();
    }
    clock_->now = end;
  }

 private:
  StandingClock* const clock_;
  uint64_t last_ = 0;
  std::map<std::pair<Instant, env::TimerId>, Callback> timers_;
};

class NotedNetwork final : public env::Network {
 public:
  void Send(NodeId, std::string message) override { sent.push_back(std::move(message)); }
  void SetReceiver(Receiver) override {}
  std::vector<std::string> sent;
};

class FixedRandom final : public env::RandomSource {
 public:
  Random Stream(absl::string_view, uint64_t id) override { return Random(id + 1); }
};

// All that a node asks for. A test inherits it, before what uses it.
class StandingEnv {
 protected:
  StandingClock clock_;
  StandingScheduler scheduler_;
  NotedNetwork network_;
  raft::MemoryDisk disk_;
  storage::MemoryKv kv_;
  FixedRandom random_;
  raft::NotedEvents events_;
  raft::NotedProcess process_;
  env::Env env_{clock_, scheduler_, network_, disk_, kv_, random_, events_, process_};
};

class NoPeers final : public PeerHandler {
 public:
  bool declines_leadership() const override { return false; }
  void OnDeclines(NodeId) override {}
  uint32_t newest_version() const override { return 1; }
  void OnNewest(NodeId, uint32_t) override {}
  void OnRaftMessage(NodeId, absl::string_view) override {}
  void OnHello(NodeId, const v1::PeerMessage&) override {}
  void OnSnapshotPiece(NodeId, v1::SnapshotPiece) override {}
  void OnSnapshotAck(NodeId, const v1::SnapshotAck&) override {}
  void OnRequest(NodeId, StoreId, RpcRequest) override {}
};

}  // namespace graphdb::cluster
