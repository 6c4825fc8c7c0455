// JoinedRecorder: passes the events of two worlds, which take turns, to one recorder as if they
// were one run. Times, message ids and operation ids continue across each change of world.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "sim/env/recorder.h"

namespace graphdb::sim {

class JoinedRecorder final : public Recorder {
 public:
  // `to` outlives it.
  explicit JoinedRecorder(Recorder& to) : to_(to) {}

  // The next events belong to `world`. The run has spent `elsewhere` in the other one.
  void SwitchTo(int world, Duration elsewhere) {
    world_ = world;
    elsewhere_ = elsewhere;
  }

  void On(const TraceEvent& event) override {
    using Kind = TraceEvent::Kind;
    TraceEvent joined = event;
    joined.at = event.at + elsewhere_;
    joined.until = event.until + elsewhere_;
    switch (event.kind) {
      case Kind::kSent:
      case Kind::kArrived:
      case Kind::kLost:
        joined.id = Joined(event.id, &messages_);
        break;
      case Kind::kInvoked:
      case Kind::kAttempt:
      case Kind::kCompleted:
        joined.id = Joined(event.id, &operations_);
        break;
      default:
        break;
    }
    to_.On(joined);
  }

 private:
  // By world and the id within that world.
  using Ids = std::map<std::pair<int, uint64_t>, uint64_t>;

  uint64_t Joined(uint64_t id, Ids* ids) const {
    return ids->try_emplace({world_, id}, ids->size() + 1).first->second;
  }

  Recorder& to_;
  int world_ = 0;
  Duration elsewhere_;
  Ids messages_;
  Ids operations_;
};

}  // namespace graphdb::sim
