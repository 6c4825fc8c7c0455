// JoinedRecorder: passes the events of two worlds to one recorder, and numbers their messages and
// operations in one sequence.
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

  // The next events belong to `world`.
  void SwitchTo(int world) { world_ = world; }

  void On(const TraceEvent& event) override {
    using Kind = TraceEvent::Kind;
    TraceEvent joined = event;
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
  Ids messages_;
  Ids operations_;
};

}  // namespace graphdb::sim
