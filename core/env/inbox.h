// Inbox: gives an actor its events one at a time. What an effect causes at once, an answer
// inside the call that asked for it, waits until the step under way is complete.
//
//   void Host::Post(Event event) {
//     inbox_.Post(std::move(event), [this](const Event& next) { Step(next); });
//   }
//
// Invariants:
//   1. Events are stepped in the order in which they were posted, none inside another.
//
// Deterministic thread only.
#pragma once

#include <utility>
#include <vector>

namespace graphdb {

template <typename Event>
class Inbox {
 public:
  // The `step` of the outermost call gets all events, before that call returns.
  template <typename Step>
  void Post(Event&& event, const Step& step) {
    if (std::exchange(stepping_, true)) return waiting_.push_back(std::move(event));
    step(event);
    while (!waiting_.empty()) {
      for (Event& next : std::exchange(waiting_, {})) step(next);
    }
    stepping_ = false;
  }

 private:
  std::vector<Event> waiting_;
  bool stepping_ = false;
};

}  // namespace graphdb
