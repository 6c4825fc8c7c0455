// EventLoop: env::Scheduler on one thread: the deterministic thread of a node.
//
//   EventLoop loop(&clock);
//   loop.Post("main.start", [&] { node.Start(); });
//   loop.Run();  // until Stop()
//
// Post and Stop may be called on any thread: that is how completions of I/O,
// messages and client requests come in. After and Cancel belong to the loop's
// thread (or to the time before Run).
//
// Invariants:
//   1. Callbacks run one at a time, on the thread in Run, never inside a call
//      of this class.
//   2. Posted callbacks run in the order in which they were posted.
//   3. What is left when Run returns is destroyed without being run, by
//      DropAll or the destructor.
//   4. A post from an event of another loop wakes this one only after that
//      loop's other ready events, or soon if there are many. That loop must
//      have stopped before this one is destroyed.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "core/env/clock.h"
#include "core/env/scheduler.h"

namespace graphdb::prod {

class EventLoop : public env::Scheduler {
 public:
  explicit EventLoop(env::Clock* clock) : clock_(clock) {}
  ~EventLoop() override { DropAll(); }
  EventLoop(const EventLoop&) = delete;
  EventLoop& operator=(const EventLoop&) = delete;

  env::TimerId After(Duration delay, const char* kind, Callback callback) override;
  void Cancel(env::TimerId timer) override;
  void Post(const char* kind, Callback callback) override;
  // For heartbeats and votes: runs after the current event, before those of Post. Any thread.
  void PostUrgent(const char* kind, Callback callback);
  // Runs the callback when no event is ready, or after a few milliseconds of events. It lets
  // output be gathered. The loop's thread only.
  void AtEndOfTurn(Callback callback);

  // Runs events until Stop. The event in progress at Stop ends normally.
  void Run();
  void Stop();
  // After Run: destroys what was not run; later posts are destroyed at once.
  void DropAll();

  // Events run so far, their total duration and the longest of them; for the metrics.
  uint64_t events() const { return events_.load(std::memory_order_relaxed); }
  Duration busy() const { return busy_; }  // the loop's thread only
  int64_t longest_event_us() const { return longest_us_.load(std::memory_order_relaxed); }

 protected:
  // Waits for Wake, at most for `wait`; unset: without a limit. A subclass also does its I/O here.
  virtual void Poll(std::optional<Duration> wait);
  // Any thread.
  virtual void Wake() { wake_.notify_one(); }
  // Poll has stopped waiting, so posts need not call Wake.
  void NoteAwake();

 private:
  struct Event {
    const char* kind;
    Callback callback;
  };
  using TimerKey = std::pair<Instant, env::TimerId>;

  void RunOne(Event event);
  void RunDueTimers();
  void RunUrgent();
  // Returns whether there were any.
  bool RunPosted();
  void EndTurn();
  void WakeOthers();
  void Add(std::vector<Event>* queue, Event event);
  // Returns how long Poll may wait. From here on a post calls Wake, unless that is zero.
  std::optional<Duration> PrepareToWait();

  env::Clock* const clock_;
  std::map<TimerKey, Event> timers_;
  std::map<env::TimerId, Instant> due_;
  env::TimerId next_timer_{1};
  std::vector<Callback> at_end_of_turn_;
  std::vector<EventLoop*> to_wake_;  // other loops to which its events have posted
  Instant woke_others_;
  Instant polled_;
  Instant turn_began_;
  Duration busy_;

  std::mutex mutex_;
  std::condition_variable wake_;
  std::vector<Event> posted_;  // guarded by mutex_
  std::vector<Event> urgent_;  // guarded by mutex_
  bool dropped_ = false;       // guarded by mutex_
  bool waiting_ = false;       // guarded by mutex_
  std::atomic<bool> stop_{false};
  std::atomic<bool> has_urgent_{false};
  std::atomic<uint64_t> events_{0};
  std::atomic<int64_t> longest_us_{0};
};

}  // namespace graphdb::prod
